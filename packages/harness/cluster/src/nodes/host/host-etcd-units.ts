// Keeps the user's units on process nodes from starting while they could reach the user's own etcd on localhost.
import type { Remedy } from '@corral/kit';
import type { ExecLine } from '@corral/units';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import { findUserProgramUnit, runsUserProgram } from '../../model/planner/unit-programs.js';
import { isUserService } from '../../model/reach/user-programs.js';
import { capabilitiesOf } from '../../model/runtime/capabilities.js';
import { findHostEtcd, hostEtcdError } from './host-etcd.js';

/**
 * Throws ClusterError E_PORT_TAKEN if a cloud-config of `nodes` runs a user's program that could reach the host's
 * etcd. The default `remedies` are those for an existing cluster.
 */
export function requireNoHostEtcd(
  plan: ClusterPlan,
  nodes: readonly NodePlan[] = plan.nodes,
  remedies: readonly Remedy[] = [formatAllowCommand(plan)],
): void {
  if (!isGuarded(plan)) return;
  const [unit] = nodes.flatMap((node) => {
    const name = findUserProgramUnit(plan, node);
    return name === undefined ? [] : `${name} on ${node.name}`;
  });
  if (unit === undefined) return;
  const server = findHostEtcd(listHostPorts(plan));
  if (server !== undefined) throw hostEtcdError(server, unit, remedies);
}

/**
 * Returns why a unit must not start now, or undefined if it may. This also covers the units that no cloud-config
 * shows, such as fleet's, and a server that has appeared since the boot.
 */
export function findHostEtcdRefusal(
  plan: ClusterPlan,
  unit: string,
  lines: readonly ExecLine[],
): string | undefined {
  if (!isGuarded(plan) || !isUserService(unit)) return undefined;
  if (!lines.some(({ path, words }) => runsUserProgram(plan, [path, ...words]))) return undefined;
  // The daemon's own published ports do not count either, because this is the daemon's process.
  const server = findHostEtcd(plan.ports ?? []);
  if (server === undefined) return undefined;
  const { message } = hostEtcdError(server, 'this unit', []);
  return `${message}. Stop that server, or run: ${formatAllowCommand(plan)}`;
}

/** Lists the ports on which the cluster's daemon listens on localhost at the user's request. */
export function listHostPorts({ ports = [], publishedPorts = [] }: ClusterPlan): readonly number[] {
  return [...ports, ...publishedPorts.map(({ hostPort }) => hostPort)];
}

function isGuarded(plan: ClusterPlan): boolean {
  return !capabilitiesOf(plan).hasOwnNetwork && plan.allowHostEtcd !== true;
}

function formatAllowCommand({ name }: ClusterPlan): Remedy {
  return `corral stop ${name} && corral up ${name} --allow-host-etcd  # if no unit uses that port`;
}
