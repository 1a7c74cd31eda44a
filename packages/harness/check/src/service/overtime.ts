// Extends a wait for the service until its clients have had a fair chance. A low rate, a long request timeout or
// the slow start of a client can use up any time limit, so only failed requests count against the service.
import { hasErrorCode, systemClock } from '@corral/kit';
import { probe } from '../workload/service-workload.js';
import type { RunningWorkload } from '../workload/service-workload.js';
import { hasSucceeded, isProgress, listSentSince } from '../workload/traffic.js';
import { eventually, hold } from '../workload/waits.js';

const pollIntervalMs = 100;
/** A workload of etcd gets the time for this many requests per write, because it also reads. */
const requestsPerWrite = 5;
const streakLength = 10;

/** Like `workload.progress`, but continues after `withinMs` until requests keep failing on every node. */
export async function waitForWrites(
  workload: RunningWorkload,
  count: number,
  withinMs: number,
  signal: AbortSignal,
): Promise<void> {
  const since = systemClock.now();
  const operationsBefore = workload.history.operations.length;
  const { clients, nodes = [undefined], requestIntervalMs = 0 } = workload[probe];
  try {
    await workload.progress(
      count,
      Math.max(withinMs, count * requestsPerWrite * requestIntervalMs),
      signal,
    );
  } catch (error) {
    if (!hasErrorCode(error, 'E_TIMEOUT') || clients === undefined) throw error;
    const deadline = systemClock.now();
    for (;;) {
      const writes = workload.history.operations.slice(operationsBefore).filter(isProgress);
      if (writes.length >= count) return;
      // A halted workload rejects with the reason for the halt.
      if (workload.isHalted) return workload.progress(count, 0, signal);
      const lastWriteAt = writes.at(-1)?.returnedAt ?? since;
      if (nodes.every((node) => keepsFailing(workload, node, lastWriteAt, deadline))) throw error;
      await systemClock.sleep(pollIntervalMs, { signal });
    }
  }
}

/**
 * Waits until the clients' last requests have all succeeded, because a gateway may still send some to a broken replica.
 * Describes the errors if several requests fail even after `withinMs`.
 */
export async function waitForStreak(
  workloads: readonly RunningWorkload[],
  withinMs: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  const since = systemClock.now();
  for (;;) {
    const requests = listSentSince(workloads, since);
    const isStreak =
      requests.length >= streakLength && requests.slice(-streakLength).every(hasSucceeded);
    if (isStreak || workloads.some(({ isHalted }) => isHalted)) return undefined;
    const failures = requests.filter((request) => !hasSucceeded(request));
    if (
      failures.length >= streakLength &&
      failures.some(({ invokedAt }) => invokedAt >= since + withinMs)
    )
      return `${failures.length} of ${requests.length} requests have failed since the healing, and they keep failing; ${describeLastError(workloads)}`;
    await systemClock.sleep(pollIntervalMs, { signal });
  }
}

/**
 * Polls `isReady`, and returns false once `withinMs` has passed and the node's requests keep failing. `isReady`
 * must be true after the node has acknowledged a write.
 */
export async function waitForNode(
  workloads: readonly RunningWorkload[],
  node: string,
  isReady: () => boolean | Promise<boolean>,
  withinMs: number,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  const since = systemClock.now();
  if (await eventually(isReady, withinMs, signal)) return true;
  const deadline = systemClock.now();
  const users = workloads.filter((workload) => workload[probe].nodes?.includes(node));
  while (signal?.aborted !== true) {
    const isLastCheck = users.every((workload) => keepsFailing(workload, node, since, deadline));
    if (await isReady()) return true;
    if (isLastCheck) break;
    await hold(pollIntervalMs, signal);
  }
  return false;
}

/**
 * Whether a request that was sent after `deadline` has failed, and more have failed after `since` than stale
 * connections explain. Each client may have two of those. It is also true if no more requests can be expected.
 */
function keepsFailing(
  workload: RunningWorkload,
  node: string | undefined,
  since: number,
  deadline: number,
): boolean {
  const { clients, nodes } = workload[probe];
  if (clients === undefined || workload.isHalted) return true;
  // A service recovers without compare-and-swap, which may never have worked.
  const failures = listSentSince([workload], since).filter(
    (request) =>
      request.node === node && request.action.kind !== 'compareAndSwap' && !hasSucceeded(request),
  );
  return (
    failures.length > (2 * clients) / (nodes?.length ?? 1) &&
    failures.some(({ invokedAt }) => invokedAt >= deadline)
  );
}

export function describeLastError(workloads: readonly RunningWorkload[]): string {
  return `last error: ${workloads.flatMap(({ failures }) => failures).at(-1) ?? 'none'}`;
}
