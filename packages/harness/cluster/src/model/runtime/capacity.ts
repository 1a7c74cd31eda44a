// Estimates what a cluster needs, and warns if the machine that runs its nodes is clearly too small.
import type { Hint } from '@corral/kit';
import type { ClusterPlan, PlanWarning } from '../plan/cluster-plan.js';

/**
 * The resources of the machine that runs the nodes. A kernel limit is undefined if it is unknown, or does not
 * apply to the runtime.
 */
export type Capacity = {
  readonly cores: number;
  readonly memoryBytes: number;
  readonly openFiles?: number | undefined;
  readonly inotifyInstances?: number | undefined;
  readonly neighborEntries?: number | undefined;
};

/** The number of nodes that may start concurrently even on a small machine. The default cluster has this many. */
export const concurrentStartsMin = 5;

/** The resources that one idle node uses, by runtime. A node that runs fleet also uses the amounts in `fleet`. */
const nodeCosts = {
  process: { memoryMiB: 15, cores: 0.003, openFiles: 25 },
  docker: { memoryMiB: 30, cores: 0.003, inotifyInstances: 4, neighborEntries: 10 },
  // fleet needs more ARP entries, because in an etcd outage, its machines also contact the machines that
  // coordinate their outage votes.
  fleet: { memoryMiB: 15, cores: 0.009, inotifyInstances: 0, neighborEntries: 10 },
} as const;
/** A cluster that idles at more than this share of the cores has too little left for a failover. */
const idleLoadMax = 0.5;

/** The kernel's limits that all containers share. */
export const containerSysctls = [
  {
    resource: 'inotifyInstances',
    label: 'inotify instances',
    name: 'fs.inotify.max_user_instances',
  },
  {
    resource: 'neighborEntries',
    label: 'ARP table entries',
    name: 'net.ipv4.neigh.default.gc_thresh3',
  },
] as const;

type SizedPlan = Pick<ClusterPlan, 'runtime' | 'nodes' | 'isEngineInVm'>;

export function countFleetNodes(nodes: ClusterPlan['nodes']): number {
  return nodes.filter(({ cloudConfig }) =>
    /^[^#\n]*name: *["']?fleet\.service/m.test(cloudConfig.text),
  ).length;
}

export function listCapacityWarnings(plan: SizedPlan, capacity: Capacity): readonly PlanWarning[] {
  const { runtime, nodes, isEngineInVm = false } = plan;
  const count = nodes.length;
  const fleetCount = countFleetNodes(nodes);
  const sum = (resource: 'memoryMiB' | 'cores'): number =>
    count * nodeCosts[runtime][resource] + fleetCount * nodeCosts.fleet[resource];
  const machine = isEngineInVm ? "Docker's virtual machine" : 'this machine';
  const resizeAdvice = `use fewer workers, or ${isEngineInVm ? "raise the limit in Docker's settings" : 'a larger machine'}`;
  const needs: string[] = [];

  const memoryMiB = Math.floor(capacity.memoryBytes / 2 ** 20);
  if (sum('memoryMiB') > memoryMiB)
    needs.push(
      `${sum('memoryMiB')} MiB of memory, but ${machine} allows ${memoryMiB} MiB; ${resizeAdvice}`,
    );
  const cores = Math.floor((sum('cores') / idleLoadMax) * 10) / 10;
  if (cores > capacity.cores)
    needs.push(`${cores} CPU cores, but ${machine} allows ${capacity.cores}; ${resizeAdvice}`);
  // Count the open files of the nodes, plus the daemon's listening sockets. The daemon has one socket for the
  // relay from each node to each other node's fleetd.
  const openFiles = count * nodeCosts.process.openFiles + fleetCount * (count - 1);
  if (openFiles > (capacity.openFiles ?? Infinity))
    needs.push(
      `${openFiles} open files, but the hard limit is ${capacity.openFiles}; use fewer workers, or raise "ulimit -Hn" before the cluster starts`,
    );
  for (const { resource, label, name } of containerSysctls) {
    const needed = count * nodeCosts.docker[resource] + fleetCount * nodeCosts.fleet[resource];
    const limit = capacity[resource] ?? Infinity;
    if (needed > limit)
      needs.push(
        `${needed} ${label}, but the kernel allows ${limit}: sudo sysctl -w ${name}=${2 * needed}` satisfies Hint,
      );
  }
  return needs.map((need) => ({ text: `the cluster needs about ${need}` }));
}
