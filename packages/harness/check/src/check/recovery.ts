// Decides whether the service recovered from its last outage before the history ended. If it did not, the
// length of that outage is unknown and may exceed any limit.
import type { Operation } from '@corral/history-checker';

/**
 * Failed writes at the end of a history count as an outage once they reach this number or this duration.
 * Shorter runs of failures also occur while a service is available.
 */
const outageMin = { writes: 10, ms: 1_000 };

/**
 * Returns whether `operations` show that the service was available again at their end. `faultAt` is the time
 * of the last fault. In a history of etcd, a linearizable read after the last acknowledged write also shows a
 * recovery, because the read needs a leader and a quorum.
 */
export function hasRecovered(
  operations: readonly Operation[],
  faultAt: number | undefined,
  limitMs: number,
): boolean {
  const writes = operations.filter(({ action }) => action.kind !== 'get');
  const lastAcknowledgedAt = writes
    .filter(({ outcome }) => outcome.kind === 'ok')
    .reduce((latest, write) => Math.max(latest, endTime(write)), -Infinity);
  if (endsInOutage(writes, lastAcknowledgedAt)) return false;
  const readAt = findFirstRead(operations, Math.max(lastAcknowledgedAt, faultAt ?? -Infinity));
  // If a write timed out after the last acknowledged one, require a successful read within the limit. Such a
  // write has no end time, so only a later read can show when the outage ended.
  const endsInTimeout = writes.some(
    ({ invokedAt, returnedAt }) => returnedAt === undefined && invokedAt >= lastAcknowledgedAt,
  );
  if (endsInTimeout) return readAt - lastAcknowledgedAt < limitMs;
  return faultAt === undefined || readAt < Infinity || hasResumed(writes, faultAt);
}

/**
 * Returns whether the failures after the last acknowledged write amount to an outage. The time of the last
 * fault is not considered, because a service can also fail long after a fault, or without any fault.
 */
function endsInOutage(writes: readonly Operation[], lastAcknowledgedAt: number): boolean {
  const failures = writes.filter(hasFailed);
  return (
    failures.filter(({ invokedAt }) => invokedAt > lastAcknowledgedAt).length >= outageMin.writes ||
    failures.some((write) => endTime(write) - lastAcknowledgedAt >= outageMin.ms)
  );
}

/** Returns when the first linearizable read that was sent after `time` got its response, or Infinity. */
function findFirstRead(operations: readonly Operation[], time: number): number {
  return operations
    .filter(({ action, invokedAt }) => action.kind === 'get' && action.quorum && invokedAt > time)
    .filter((read) => !hasFailed(read))
    .reduce((first, read) => Math.min(first, endTime(read)), Infinity);
}

/**
 * Returns whether writes succeeded again after the fault at `faultAt`. That time is recorded before the fault
 * takes effect, so if a write failed after it, only a success after that failure counts.
 */
function hasResumed(writes: readonly Operation[], faultAt: number): boolean {
  const laterWrites = writes.filter(({ invokedAt }) => invokedAt > faultAt);
  const failedAt = laterWrites.find(hasFailed)?.invokedAt ?? faultAt;
  return laterWrites.some(
    ({ outcome, invokedAt }) => outcome.kind === 'ok' && invokedAt > failedAt,
  );
}

function endTime({ invokedAt, returnedAt = invokedAt }: Operation): number {
  return returnedAt;
}

function hasFailed({ outcome }: Operation): boolean {
  return outcome.kind === 'unknown' || outcome.kind === 'not-taken';
}
