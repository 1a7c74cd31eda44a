// Checks that lease-based locks are mutually exclusive. Two clients may briefly both believe that
// they hold a lock, because a client cannot know exactly when its lease expires on the server.
// Mutual exclusion is therefore checked by revision and not by time. Revisions decide whether the
// store accepts a write that is conditional on holding the lock.
import type { History, LockAttempt, TimelineEvent } from '../history/history.js';

export type LockVerdict =
  | { readonly kind: 'exclusive'; readonly locks: number; readonly holds: number }
  | {
      readonly kind: 'violation';
      readonly lock: string;
      readonly client: number;
      readonly reason: string;
    };

/**
 * How long a lease may outlive its TTL. This allows for a leader election, and for the interval at
 * which a member looks for expired leases. It is generous, because other processes may slow the
 * machine down.
 */
const leaseExpiryGraceMs = 10_000;

/**
 * Checks mutual exclusion and lease expiry. `marks` are the cluster events, such as faults. A lease
 * may expire late if a cluster event was in progress.
 */
export function checkLocks({ holds = [], marks }: Pick<History, 'holds' | 'marks'>): LockVerdict {
  for (const attempt of holds) {
    const reason = checkLeaseExpiry(attempt, marks);
    if (reason !== undefined) return createViolation(attempt, reason);
  }
  const attemptsByLock = Map.groupBy(holds, ({ lock }) => lock);
  for (const attempts of attemptsByLock.values()) {
    const verdict = checkMutualExclusion(attempts);
    if (verdict !== undefined) return verdict;
  }
  const acquired = holds.filter(({ heldFrom }) => heldFrom !== undefined);
  return { kind: 'exclusive', locks: attemptsByLock.size, holds: acquired.length };
}

/**
 * Checks mutual exclusion for one lock. Once a client has acquired it, the store must reject
 * guarded writes from all earlier holders.
 */
function checkMutualExclusion(attempts: readonly LockAttempt[]): LockVerdict | undefined {
  let previousWriter: LockAttempt | undefined;
  for (const attempt of [...attempts].sort((a, b) => a.createRevision - b.createRevision)) {
    const { heldFrom: acquiredRevision = Infinity, client } = attempt;
    const { lastWrite = 0 } = previousWriter ?? {};
    if (previousWriter !== undefined && lastWrite > acquiredRevision) {
      const reason = `wrote at revision ${lastWrite}, but client ${client} had held the lock since revision ${acquiredRevision}`;
      return createViolation(previousWriter, reason);
    }
    if ((attempt.lastWrite ?? 0) > lastWrite) previousWriter = attempt;
  }
  return undefined;
}

function checkLeaseExpiry(
  attempt: LockAttempt,
  marks: readonly TimelineEvent[],
): string | undefined {
  const {
    ttl,
    lastWrite = 0,
    goneFrom: deletedByRevision = Infinity,
    renewedAt,
    leftAt: lastRenewalEndedAt,
    seenAt: keyLastSeenAt,
    goneAt: keyLossNoticedAt,
  } = attempt;
  if (lastWrite > deletedByRevision) {
    return `wrote at revision ${lastWrite}, but its lock key was already deleted at revision ${deletedByRevision}`;
  }
  if (keyLossNoticedAt !== undefined && keyLossNoticedAt < renewedAt + ttl) {
    const elapsedMs = Math.round(keyLossNoticedAt - renewedAt);
    return `lost its lease ${elapsedMs} ms after a renewal that was granted for ${ttl} ms`;
  }
  // Cluster events can only extend the expiry deadline, so skip searching them if the lease ended
  // in time.
  if (keyLastSeenAt - lastRenewalEndedAt - ttl <= leaseExpiryGraceMs) return undefined;
  const overdueMs =
    keyLastSeenAt - findLastClusterEventTime(lastRenewalEndedAt, keyLastSeenAt, marks) - ttl;
  if (overdueMs <= leaseExpiryGraceMs) return undefined;
  return `stopped renewing its lease, but its lock key still existed ${Math.round(overdueMs)} ms after the lease should have expired`;
}

/**
 * Returns the last time between `from` and `to` at which a cluster event was in progress, or `from`
 * if there was none.
 */
function findLastClusterEventTime(
  from: number,
  to: number,
  marks: readonly TimelineEvent[],
): number {
  return marks.reduce((since, { at: startedAt, until = startedAt }) => {
    return startedAt > to ? since : Math.max(since, Math.min(until, to));
  }, from);
}

function createViolation({ lock, client }: LockAttempt, reason: string): LockVerdict {
  return { kind: 'violation', lock, client, reason: `client ${client} ${reason}` };
}
