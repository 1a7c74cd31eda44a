// Applies `--timeout` to a whole command. On timeout the work is aborted, and the error names the
// slow node and includes the end of its log. Ctrl-C also aborts the work.
import { UnresponsiveDaemonError, isCentral, reportDisks, storeUnit } from '@corral/cluster';
import type { Cluster, NodeStatus } from '@corral/cluster';
import { ClusterError, systemClock } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import { formatServiceState, summarizeServices } from '@corral/cluster/status';
import type { Context } from '../context/context.js';
import { readDuration } from './options.js';

const logLinesMax = 10;
const diagnosisTimeoutMs = 2_000;

export type TimeoutOptions = {
  readonly context: Context;
  /** The value of `--timeout`. Undefined means no limit. */
  readonly timeout: string | undefined;
  /** The part of the timeout that the command has already used. */
  readonly elapsedMs?: number;
  /** The command to name in the error message, such as `corral up`. */
  readonly commandName: string;
  /** A sentence that tells the user what happens to the unfinished work. */
  readonly cleanupMessage: string;
  /** Returns undefined if the cluster does not exist yet. */
  readonly cluster: () => Cluster | undefined;
};

/**
 * Runs `work` with a signal that aborts on timeout or Ctrl-C. On timeout, throws ClusterError
 * E_TIMEOUT after `work` has cleaned up.
 */
export async function withTimeout<T>(
  options: TimeoutOptions,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const result = await runWithDeadline(options, work);
  // The work is complete, so a later Ctrl-C has nothing to undo.
  options.context.onLeave(undefined);
  return result;
}

async function runWithDeadline<T>(
  options: TimeoutOptions,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const { context, timeout, elapsedMs = 0 } = options;
  if (timeout === undefined) return work(context.signal);
  const timeoutMs = Math.max(0, readDuration('--timeout', timeout) - elapsedMs);
  const deadline = new AbortController();
  let timeoutError: ClusterError | undefined;
  const timer = systemClock.setTimer(timeoutMs, () => {
    void createTimeoutError(options).then((error) => {
      timeoutError = error;
      deadline.abort(error);
      context.abandonStalledWaits?.();
    });
  });
  try {
    return await work(AbortSignal.any([context.signal, deadline.signal]));
  } catch (error) {
    // Do not replace this error with `timeoutError`. That error says that the work was cleaned up, which is
    // not true if the daemon does not respond.
    if (error instanceof UnresponsiveDaemonError) throw error;
    throw timeoutError ?? error;
  } finally {
    timer.cancel();
  }
}

async function createTimeoutError(options: TimeoutOptions): Promise<ClusterError> {
  const { commandName, timeout = '', cleanupMessage } = options;
  const diagnosis = await Promise.race([
    findSlowNode(options.cluster(), options.context).catch(() => undefined),
    systemClock.sleep(diagnosisTimeoutMs).then(() => undefined),
  ]);
  const reasonSuffix = diagnosis === undefined ? '' : `; ${diagnosis.reason}`;
  return new ClusterError(
    'E_TIMEOUT',
    `${commandName} timed out after ${timeout}${reasonSuffix}. ${cleanupMessage}`,
    {
      details: diagnosis === undefined ? {} : { node: diagnosis.node, log: diagnosis.log },
      remedies: [diagnosis?.remedy ?? 'increase the timeout: --timeout 2m'],
    },
  );
}

type Diagnosis = {
  readonly node: string;
  readonly reason: string;
  readonly log: readonly string[];
  /** The fix to suggest instead of a longer timeout. Set only if more time would not help. */
  readonly remedy?: Remedy;
};

async function findSlowNode(
  cluster: Cluster | undefined,
  context: Context,
): Promise<Diagnosis | undefined> {
  if (cluster === undefined) return undefined;
  const { nodes: allNodes, leader } = await cluster.status();
  const nodes = allNodes.filter(({ removed }) => removed !== true);
  const diskNode = nodes.find(({ disk }) => disk !== undefined);
  const [report] = reportDisks(nodes);
  if (diskNode !== undefined && report !== undefined) {
    const { summary, location, remedy } = report;
    return { node: diskNode.name, reason: `${summary} (${location})`, log: [], remedy };
  }
  const services = nodes.filter(({ service }) => service !== undefined);
  const slowService =
    services.find((node) => formatServiceState(node) === 'starting') ??
    services.find((node) => formatServiceState(node) === 'running') ??
    services[0];
  if (slowService?.service !== undefined) {
    const log = await cluster
      .access(slowService, context.environment)
      .lastLines(slowService.service.unit, logLinesMax);
    return { node: slowService.name, reason: summarizeServices({ nodes }).text, log };
  }
  const notServing = nodes.filter((node) => !isServing(node));
  // Prefer a node without faults, because the command does not wait for a node that was broken on
  // purpose.
  const slowNode =
    notServing.find((node) => node.faults.length === 0) ?? notServing[0] ?? nodes.at(-1);
  if (slowNode === undefined) return undefined;
  const reason = describeDelay(slowNode, leader);
  const log = await cluster.access(slowNode, context.environment).lastLines(storeUnit, logLinesMax);
  return { node: slowNode.name, reason, log };
}

function describeDelay(node: NodeStatus, leader: string | null): string {
  if (node.unreachable !== undefined)
    return `Corral cannot reach ${node.name}, which ${node.unreachable}`;
  if (node.slowToAnswer === true) return `${node.name} is running, but is slow to respond`;
  if (node.waitsForQuorum === true) return `${node.name} is waiting for a quorum`;
  if (!isServing(node)) return describeNotReady(node);
  return leader === null
    ? 'no leader has been elected yet'
    : `${node.name} serves requests, but the test write has not been confirmed yet`;
}

/**
 * Explains why etcd on a node is not ready. Prefers the reason that the etcd unit reports, which is the most
 * specific.
 */
export function describeNotReady({
  name,
  state,
  units,
}: Pick<NodeStatus, 'name' | 'state' | 'units'>): string {
  const store = units.find((unit) => unit.name === storeUnit);
  const reason = state === 'running' ? store?.reason : undefined;
  return `the store on ${name} is not ready (${reason ?? `the node is ${state}`})`;
}

function isServing(node: NodeStatus): boolean {
  const { state, raft, slowToAnswer, waitsForQuorum, units } = node;
  if (state !== 'running' || slowToAnswer === true || waitsForQuorum === true) return false;
  const store = units.find((unit) => unit.name === storeUnit);
  return store?.state === 'active' && (!isCentral(node) || raft !== null);
}
