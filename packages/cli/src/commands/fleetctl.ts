// fleetctl against the cluster: unit files are those of this machine, units are asked for in the store, and
// what only a machine of fleet can tell is run on its node.
import { nameFlag } from '@corral/cluster';
import type { Cluster, ClusterStatus, NodeAccess } from '@corral/cluster';
import { fleetKeyPrefix, withoutFleetctl } from '@corral/cluster/fleet';
import {
  readCommandLine,
  runFleetctl as runProgram,
  helpOrVersionText,
} from '@corral/fleet/client';
import type { MachineRunner } from '@corral/fleet/client';
import { ClusterError, systemClock } from '@corral/kit';
import type { Context } from '../context/context.js';
import { UsageError } from '../render/error.js';
import type { CommonOptions } from '../options/forms.js';
import { findNode, openCluster } from '../options/options.js';
import { centralUrls, explainFailure, requireRunning } from './etcdctl/etcdctl.js';
import { viewOf } from '../view/report.js';

/** Flags that would lead to another fleet. */
const elsewhere = ['endpoint', 'driver', 'tunnel', 'etcd-key-prefix', 'experimental-api'];

/** fleetctl's own output and exit codes. */
export async function runFleetctl(
  words: readonly string[],
  flags: CommonOptions,
  context: Context,
): Promise<number> {
  const foreign = foreignFlag(words);
  if (foreign !== undefined) {
    throw new UsageError(
      `--${foreign} is not allowed: corral fleetctl always connects to the cluster's own fleet`,
    );
  }
  const told = await helpOf(words);
  if (told !== undefined) {
    context.ends.stdout.write(told);
    return 0;
  }
  const cluster = await openCluster(undefined, flags, context, 'ambiguous');
  const view = await viewOf(cluster, await cluster.status({ units: false }));
  requireRunning(view.status);
  await requireFleet(cluster, view.status);
  const { stdout, stderr, stdin } = context.ends;
  const code = await runProgram(words, {
    stdout: (text) => void stdout.write(text),
    stderr: (text) => void stderr.write(text),
    input: stdin ?? process.stdin,
    output: stdout,
    environment: {
      ...withoutFleetctl(context.environment),
      FLEETCTL_DRIVER: 'etcd',
      FLEETCTL_ENDPOINT: centralUrls(view).join(','),
      FLEETCTL_ETCD_KEY_PREFIX: fleetKeyPrefix(cluster.plan),
    },
    clock: systemClock,
    signal: context.signal,
    reach: reachOf(cluster, context),
    machineId: () => undefined,
    runProgram: refuse,
    startProgram: refuse,
  });
  if (code !== 0) await explainFailure(cluster, context);
  return code;
}

/** Programs of this machine know nothing of the cluster. */
function refuse([name = '']: readonly string[]): never {
  throw new Error(`corral fleetctl does not run ${name} on this machine`);
}

/** Words behind `ssh NODE` are another program's. */
function foreignFlag(words: readonly string[]): string | undefined {
  try {
    const { flags } = readCommandLine(words, {});
    return elsewhere.find((name) => flags.given(name) !== undefined);
  } catch {
    // fleetctl tells of it.
    return undefined;
  }
}

async function helpOf(words: readonly string[]): Promise<string | undefined> {
  try {
    return await helpOrVersionText(readCommandLine(words, {}));
  } catch {
    // fleetctl tells of the mistake.
    return undefined;
  }
}

/** Throws ClusterError E_NODE_LACKS. A node whose fleetd has just begun is not in the store yet. */
async function requireFleet(cluster: Cluster, { name }: ClusterStatus): Promise<void> {
  // fleetctl tells of a store that does not answer.
  const found = await cluster
    .fleet()
    .status()
    .catch(() => undefined);
  if (found === undefined || found.nodes.length > 0) return;
  const { nodes } = await cluster.status({ fresh: true });
  const starts = ({ units }: (typeof nodes)[number]): boolean =>
    units.some((unit) => unit.name === 'fleet.service' && unit.state === 'active');
  if (nodes.some(starts)) return;
  const all = nodes.flatMap((node) => (node.state === 'running' ? [node.name] : [])).join(' ');
  const start = `corral exec $node${nameFlag(name)} -- systemctl start fleet.service` as const;
  throw new ClusterError('E_NODE_LACKS', `no node of "${name}" runs fleet`, {
    remedies: [
      `for node in ${all}; do ${start}; done  # lasts until the nodes restart`,
      'start fleet.service in the cloud-configs',
    ],
  });
}

/** Programs for the machine of a unit go to its node, whatever that is made of. */
function reachOf(cluster: Cluster, context: Context): MachineRunner {
  const access = async (machineId: string): Promise<NodeAccess> => {
    const node = cluster.plan.nodes.find((one) => one.machineId === machineId);
    if (node === undefined) throw new Error(`machine ${machineId} is not a node of this cluster`);
    return cluster.access(await findNode(cluster, node.name), context.environment);
  };
  return {
    run: async (machineId, words) =>
      (await access(machineId)).run(words, { ...context.ends, stdin: undefined }),
    shell: async (machineId, line) => {
      const node = await access(machineId);
      return line === '' ? node.shell(context.ends) : node.run(['sh', '-c', line], context.ends);
    },
  };
}
