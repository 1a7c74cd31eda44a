// Implements `corral fleetctl`. It reads unit files from the host and unit state from etcd.
// Commands that must run on a fleet machine run on that machine's node.
import { nameFlag } from '@corral/cluster';
import type { Cluster, ClusterStatus, NodeAccess } from '@corral/cluster';
import { fleetKeyPrefix, withoutFleetctlVariables } from '@corral/cluster/fleet';
import {
  readCommandLine,
  runFleetctl as runProgram,
  helpOrVersionText,
} from '@corral/fleet/client';
import type { MachineRunner } from '@corral/fleet/client';
import { ClusterError, hasErrorCode, systemClock } from '@corral/kit';
import type { Context } from '../context/context.js';
import { UsageError, errorExitCode, reportError } from '../render/error.js';
import type { CommonOptions } from '../options/output-format.js';
import { findNode } from '../options/options.js';
import { openCluster } from '../options/select-cluster.js';
import {
  centralUrls,
  explainQuorumLoss,
  loadMemberView,
  requireRunning,
} from './etcdctl/etcdctl.js';

/** fleetctl flags that would select a different fleet. */
const connectionFlags = ['endpoint', 'driver', 'tunnel', 'etcd-key-prefix', 'experimental-api'];

export async function runFleetctl(
  args: readonly string[],
  flags: CommonOptions,
  context: Context,
): Promise<number> {
  const forbiddenFlag = findConnectionFlag(args);
  if (forbiddenFlag !== undefined) {
    throw new UsageError(
      `--${forbiddenFlag} is not allowed: corral fleetctl always connects to the cluster's own fleet`,
    );
  }
  const helpText = await findHelpText(args);
  if (helpText !== undefined) {
    context.ends.stdout.write(helpText);
    return 0;
  }
  const cluster = await openCluster(undefined, flags, context, 'ambiguous');
  const view = await loadMemberView(cluster);
  requireRunning(view.status);
  await requireFleet(cluster, view.status);
  const { stdout, stderr, stdin } = context.ends;
  const code = await runProgram(args, {
    stdout: (text) => void stdout.write(text),
    stderr: (text) => void stderr.write(text),
    input: stdin ?? process.stdin,
    output: stdout,
    environment: {
      ...withoutFleetctlVariables(context.environment),
      FLEETCTL_DRIVER: 'etcd',
      FLEETCTL_ENDPOINT: centralUrls(view).join(','),
      FLEETCTL_ETCD_KEY_PREFIX: fleetKeyPrefix(cluster.plan),
    },
    clock: systemClock,
    signal: context.signal,
    reach: createMachineRunner(cluster, context),
    machineId: () => undefined,
    runProgram: rejectHostProgram,
    startProgram: rejectHostProgram,
  });
  if (code !== 0) await explainQuorumLoss(cluster, context);
  return code;
}

/** Programs on the host know nothing about the cluster, so fleetctl must not run them. */
function rejectHostProgram([name = '']: readonly string[]): never {
  throw new Error(`corral fleetctl does not run ${name} on this machine`);
}

/**
 * Returns the first of `connectionFlags` that the user passed. Uses fleetctl's parser, because the arguments
 * after `ssh NODE` belong to another program.
 */
function findConnectionFlag(args: readonly string[]): string | undefined {
  try {
    const { flags } = readCommandLine(args, {});
    return connectionFlags.find((name) => flags.given(name) !== undefined);
  } catch {
    // fleetctl reports the parse error itself.
    return undefined;
  }
}

async function findHelpText(args: readonly string[]): Promise<string | undefined> {
  try {
    return await helpOrVersionText(readCommandLine(args, {}));
  } catch {
    // fleetctl reports the parse error itself.
    return undefined;
  }
}

/**
 * Throws ClusterError E_NODE_LACKS if no node runs fleet. A fleetd that has just started is not
 * registered in etcd yet, so this also looks for an active `fleet.service`.
 */
export async function requireFleet(cluster: Cluster, { name }: ClusterStatus): Promise<void> {
  // If the store does not respond, let fleetctl report that.
  const fleetStatus = await cluster
    .fleet()
    .status()
    .catch(() => undefined);
  if (fleetStatus === undefined || fleetStatus.nodes.length > 0) return;
  const { nodes, notes = [] } = await cluster.status({ fresh: true });
  const fleetUnits = nodes.flatMap(({ name: node, units }) =>
    units.filter((unit) => unit.name === 'fleet.service').map((unit) => ({ ...unit, node })),
  );
  if (fleetUnits.some(({ state }) => state === 'active')) return;
  const [unit] = fleetUnits;
  const unitState = unit === undefined ? '' : `. On ${unit.node}, fleet.service is ${unit.state}`;
  // Prefer the status notes as the reason, because they name a host setting that prevents fleet from
  // running on any node.
  const reason = notes.length > 0 ? notes.join('; ') : unit?.reason;
  const cause = reason === undefined ? unitState : `${unitState}: ${reason}`;
  const runningNodes = nodes
    .flatMap((node) => (node.state === 'running' ? [node.name] : []))
    .join(' ');
  const startCommand =
    `corral exec $node${nameFlag(name)} -- systemctl start fleet.service` as const;
  throw new ClusterError('E_NODE_LACKS', `no node of "${name}" runs fleet${cause}`, {
    // Do not suggest starting the unit if the host prevents it from running.
    remedies:
      notes.length > 0
        ? [
            'change that setting of this machine, and restart the cluster',
            'corral up OTHER-NAME --runtime docker  # boots container nodes',
          ]
        : [
            `for node in ${runningNodes}; do ${startCommand}; done  # lasts until the nodes restart`,
            'start fleet.service in the cloud-configs',
          ],
  });
}

function createMachineRunner(cluster: Cluster, context: Context): MachineRunner {
  const accessMachine = async (machineId: string): Promise<NodeAccess> => {
    const node = cluster.plan.nodes.find((candidate) => candidate.machineId === machineId);
    if (node === undefined) throw new Error(`machine ${machineId} is not a node of this cluster`);
    return cluster.access(await findNode(cluster, node.name), context.environment);
  };
  return {
    run: async (machineId, args) =>
      (await accessMachine(machineId)).run(args, { ...context.ends, stdin: undefined }),
    shell: async (machineId, line) => {
      const node = await accessMachine(machineId);
      try {
        const { ends } = context;
        return await (line === '' ? node.shell(ends) : node.run(['sh', '-c', line], ends));
      } catch (error) {
        if (!hasErrorCode(error, 'E_HOST_FILES')) throw error;
        // Report the error here, because fleetctl would print the message without the suggested remedies.
        await reportError(error, context, {});
        return errorExitCode(error);
      }
    },
  };
}
