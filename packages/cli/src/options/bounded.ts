// Applies `--timeout` to a whole command. On timeout the work is aborted, and the error names the
// slow node and includes the end of its log. Ctrl-C also aborts the work.
import { storeUnit } from '@corral/cluster';
import type { Cluster, NodeStatus } from '@corral/cluster';
import { ClusterError, systemClock } from '@corral/kit';
import type { Context } from '../context/context.js';
import { duration } from './options.js';

const logLinesMax = 10;
const lookMs = 2_000;

export type Bounds = {
  readonly context: Context;
  /** The value of `--timeout`. Undefined means no limit. */
  readonly timeout: string | undefined;
  /** The command to name in the error message, such as `corral up`. */
  readonly what: string;
  /** A sentence that tells the user what happens to the unfinished work. */
  readonly undoing: string;
  /** Returns the cluster, or undefined if it does not exist yet. */
  readonly cluster: () => Cluster | undefined;
};

/**
 * Runs `work` with a signal that aborts on timeout or Ctrl-C. On timeout, throws ClusterError
 * E_TIMEOUT after `work` has cleaned up.
 */
export async function bounded<T>(
  bounds: Bounds,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const result = await withinTime(bounds, work);
  // The work is complete, so a later Ctrl-C has nothing to undo.
  bounds.context.onLeave(undefined);
  return result;
}

async function withinTime<T>(
  bounds: Bounds,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const { context, timeout } = bounds;
  if (timeout === undefined) return work(context.signal);
  const limitMs = duration('--timeout', timeout);
  const over = new AbortController();
  let late: ClusterError | undefined;
  const timer = systemClock.setTimer(limitMs, () => {
    void describeSlowness(bounds).then((error) => {
      late = error;
      over.abort(error);
    });
  });
  try {
    return await work(AbortSignal.any([context.signal, over.signal]));
  } catch (error) {
    throw late ?? error;
  } finally {
    timer.cancel();
  }
}

async function describeSlowness(bounds: Bounds): Promise<ClusterError> {
  const { what, timeout = '', undoing } = bounds;
  const seen = await Promise.race([
    findSlow(bounds.cluster(), bounds.context).catch(() => undefined),
    systemClock.sleep(lookMs).then(() => undefined),
  ]);
  const why = seen === undefined ? '' : `; ${seen.why}`;
  return new ClusterError('E_TIMEOUT', `${what} timed out after ${timeout}${why}. ${undoing}`, {
    details: seen === undefined ? {} : { node: seen.node, log: seen.log },
    remedies: ['increase the timeout: --timeout 2m'],
  });
}

async function findSlow(
  cluster: Cluster | undefined,
  context: Context,
): Promise<
  { readonly node: string; readonly why: string; readonly log: readonly string[] } | undefined
> {
  if (cluster === undefined) return undefined;
  const { nodes, leader } = await cluster.status();
  const late = nodes.filter((node) => !serves(node));
  // Prefer a node without faults, because the command does not wait for a node that was broken on
  // purpose.
  const slow = late.find((node) => node.faults.length === 0) ?? late[0] ?? nodes.at(-1);
  if (slow === undefined) return undefined;
  const why = whyLate(slow, leader);
  const log = await cluster.access(slow, context.environment).lastLines(storeUnit, logLinesMax);
  return { node: slow.name, why, log };
}

function whyLate(node: NodeStatus, leader: string | null): string {
  if (node.slowToAnswer === true) return `${node.name} is running, but is slow to respond`;
  if (node.waitsForQuorum === true) return `${node.name} is waiting for a quorum`;
  if (!serves(node)) return notReady(node);
  return leader === null
    ? 'no leader has been elected yet'
    : `${node.name} serves requests, but the test write has not been confirmed yet`;
}

/** Prefers the reason that the store's unit reports, because the unit knows what it is waiting for. */
export function notReady({
  name,
  state,
  units,
}: Pick<NodeStatus, 'name' | 'state' | 'units'>): string {
  const store = units.find((unit) => unit.name === storeUnit);
  const why = state === 'running' ? store?.reason : undefined;
  return `the store on ${name} is not ready (${why ?? `the node is ${state}`})`;
}

function serves({ role, state, raft, slowToAnswer, waitsForQuorum, units }: NodeStatus): boolean {
  if (state !== 'running' || slowToAnswer === true || waitsForQuorum === true) return false;
  const store = units.find((unit) => unit.name === storeUnit);
  return store?.state === 'active' && (role === 'worker' || raft !== null);
}
