// Infers a takeover from the clients' writes alone: those that a fault has stopped succeed again elsewhere. A wrong
// guess would end the fault before the failover that loses writes, so every doubtful pattern counts as no takeover.
import type { Operation } from '@corral/history-checker';
import type { Isolation } from '../engine/target.js';
import { isProgress, isWork, listEndedSince } from '../workload/traffic.js';
import type { Clients } from '../workload/traffic.js';

/** The writes in this time before the fault show which nodes reject writes anyway. */
const baselineMs = 5_000;
/** Fewer, shorter or rarer failures may be a reset connection or noise. */
const outage = { failuresMin: 2, msMin: 1_000, shareMin: 0.05 };
/**
 * The writes have resumed after this time without a failure, and after so many acknowledgments that this many
 * would have failed during the outage. Only some of them may need the shard that has lost its primary.
 */
const resumption = { msMin: 3_000, expectedFailures: 20 };
/** How much later than the others a client may notice that the same outage has ended. */
const lagMsMax = 1_000;

export function haveWritesMoved(clients: Clients, { nodes, since, areDown }: Isolation): boolean {
  // A compare-and-swap may never have worked.
  const recentWrites = listEndedSince(clients, since - baselineMs).filter(
    (request) => isWork(request) && request.action.kind !== 'compareAndSwap',
  );
  // Without `nodes`, a workload does not record where its writes go.
  if (!areDown && !recentWrites.some(({ node = '' }) => nodes.includes(node))) return false;
  const baseline = recentWrites.filter((write) => getEnd(write) < since);
  const writes = recentWrites.filter((write) => getEnd(write) >= since);
  const isInside = ({ node = '' }: Operation): boolean => nodes.includes(node);
  const wasWriter = (node: string | undefined): boolean => {
    const earlier = baseline.filter((write) => write.node === node);
    return earlier.length === 0 || earlier.some(isProgress);
  };
  const outside = writes.filter((write) => !isInside(write));
  // A replica's rejections count only once it has taken over the writes of the isolated nodes.
  const successors = nodes.some(wasWriter) ? listNodes(outside.filter(isProgress)) : [];
  const writers = listNodes(recentWrites.filter((write) => !isInside(write))).filter(
    (node) => wasWriter(node) || successors.includes(node),
  );
  const resumedAt = findResumption(
    outside.filter(({ node }) => writers.includes(node)),
    writers,
  );
  if (resumedAt === undefined) return false;
  return areDown || !hasResumedToo(writes.filter(isInside), resumedAt);
}

/** Returns when `writes` resumed after an outage, if they have succeeded on all of `nodes` ever since. */
function findResumption(
  writes: readonly Operation[],
  nodes: readonly (string | undefined)[],
): number | undefined {
  const failures = writes.filter((write) => !isProgress(write));
  const from = failures.reduce((min, { invokedAt }) => Math.min(min, invokedAt), Infinity);
  const to = failures.reduce((max, write) => Math.max(max, getEnd(write)), -Infinity);
  if (failures.length < outage.failuresMin || to - from < outage.msMin) return undefined;
  const share =
    failures.length /
    writes.filter((write) => write.invokedAt >= from && getEnd(write) <= to).length;
  const later = writes.filter((write) => getEnd(write) > to);
  const hasResumed =
    share >= outage.shareMin &&
    later.length * share >= resumption.expectedFailures &&
    nodes.every((node) =>
      later.some((write) => write.node === node && write.invokedAt >= to + resumption.msMin),
    );
  return hasResumed
    ? later.reduce((min, write) => Math.min(min, getEnd(write)), Infinity)
    : undefined;
}

/**
 * Whether the writes via the isolated nodes have stopped and resumed like the others. The clients may then all be
 * writing to an isolated primary that has given up waiting for its replicas.
 */
function hasResumedToo(writes: readonly Operation[], resumedAt: number): boolean {
  const failures = writes.filter((write) => !isProgress(write));
  return (
    failures.length > 0 &&
    failures.every(({ invokedAt }) => invokedAt < resumedAt + lagMsMax) &&
    writes.some((write) => isProgress(write) && getEnd(write) >= resumedAt)
  );
}

function listNodes(writes: readonly Operation[]): readonly (string | undefined)[] {
  return [...new Set(writes.map(({ node }) => node))];
}

function getEnd({ returnedAt = Infinity }: Operation): number {
  return returnedAt;
}
