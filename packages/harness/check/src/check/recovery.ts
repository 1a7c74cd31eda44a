// Decides whether a history shows the end of its last outage. An outage that lasts until the end of
// the history may be longer than any limit.
import type { Operation } from '@corral/history-checker';

/** Shorter runs of failed writes at the end of a history also occur while a service is available. */
const outageMin = { writes: 10, ms: 1_000 };

/**
 * `faultAt` is the time of the last fault. In a history of etcd, a linearizable read after the last
 * acknowledged write also shows a recovery, because the read needs a leader and a quorum.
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
  // A write that timed out has no end time, so only the read bounds the outage.
  const endsInTimeout = writes.some(
    ({ invokedAt, returnedAt }) => returnedAt === undefined && invokedAt >= lastAcknowledgedAt,
  );
  if (endsInTimeout) return readAt - lastAcknowledgedAt < limitMs;
  return faultAt === undefined || readAt < Infinity || hasResumed(writes, faultAt);
}

/** A service can also fail long after a fault, or without one. */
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

/** A fault is marked before it takes effect, so writes can still succeed after its mark. */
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
