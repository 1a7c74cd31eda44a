// Checks that lease-based locks are mutually exclusive. Two clients may briefly both believe that
// they hold a lock, because a client cannot know exactly when its lease expires on the server.
// Mutual exclusion is therefore checked by revision and not by time. Revisions decide whether the
// store accepts a write that is conditional on holding the lock.
import type { History, LockHold, Mark } from '../history/history.js';

export type LockVerdict =
  | { readonly kind: 'exclusive'; readonly locks: number; readonly holds: number }
  | {
      readonly kind: 'violation';
      readonly lock: string;
      readonly client: number;
      /** A one-sentence explanation. */
      readonly reason: string;
    };

/**
 * How long a lease may outlive its TTL. This allows for a leader election, and for the interval at
 * which a member looks for expired leases. It is generous, because other processes may slow the
 * machine down.
 */
const graceMs = 10_000;

/**
 * Checks mutual exclusion and lease expiry. `marks` are the cluster events, such as faults. A lease
 * may expire late if a cluster event was in progress.
 */
export function checkLocks({ holds = [], marks }: Pick<History, 'holds' | 'marks'>): LockVerdict {
  const queuesByLock = new Map<string, LockHold[]>();
  for (const hold of holds) {
    const reason = checkHold(hold, marks);
    if (reason !== undefined) return createViolation(hold, reason);
    const queue = queuesByLock.get(hold.lock);
    if (queue === undefined) queuesByLock.set(hold.lock, [hold]);
    else queue.push(hold);
  }
  for (const queue of queuesByLock.values()) {
    const verdict = checkQueue(queue);
    if (verdict !== undefined) return verdict;
  }
  const acquired = holds.filter(({ heldFrom }) => heldFrom !== undefined);
  return { kind: 'exclusive', locks: queuesByLock.size, holds: acquired.length };
}

/**
 * Checks mutual exclusion for one lock. Once a client has acquired it, the store must reject
 * guarded writes from all earlier holders.
 */
function checkQueue(queue: readonly LockHold[]): LockVerdict | undefined {
  let previousWriter: LockHold | undefined;
  for (const hold of [...queue].sort((a, b) => a.createRevision - b.createRevision)) {
    const { heldFrom = Infinity, client } = hold;
    const { lastWrite = 0 } = previousWriter ?? {};
    if (previousWriter !== undefined && lastWrite > heldFrom) {
      const reason = `wrote at revision ${lastWrite}, but client ${client} had held the lock since revision ${heldFrom}`;
      return createViolation(previousWriter, reason);
    }
    if ((hold.lastWrite ?? 0) > lastWrite) previousWriter = hold;
  }
  return undefined;
}

function checkHold(hold: LockHold, marks: readonly Mark[]): string | undefined {
  const { ttl, lastWrite = 0, goneFrom = Infinity, renewedAt, leftAt, seenAt, goneAt } = hold;
  if (lastWrite > goneFrom) {
    return `wrote at revision ${lastWrite}, but its lock key was already deleted at revision ${goneFrom}`;
  }
  if (goneAt !== undefined && goneAt < renewedAt + ttl) {
    const elapsedMs = Math.round(goneAt - renewedAt);
    return `lost its lease ${elapsedMs} ms after a renewal that was granted for ${ttl} ms`;
  }
  // Cluster events can only extend the expiry deadline, so skip searching them if the lease ended
  // in time.
  if (seenAt - leftAt - ttl <= graceMs) return undefined;
  const overdueMs = seenAt - findLastDisturbance(leftAt, seenAt, marks) - ttl;
  if (overdueMs <= graceMs) return undefined;
  return `stopped renewing its lease, but its lock key still existed ${Math.round(overdueMs)} ms after the lease should have expired`;
}

/**
 * Returns the last time between `from` and `to` at which a cluster event was in progress, or `from`
 * if there was none.
 */
function findLastDisturbance(from: number, to: number, marks: readonly Mark[]): number {
  return marks.reduce((since, { at: startedAt, until = startedAt }) => {
    return startedAt > to ? since : Math.max(since, Math.min(until, to));
  }, from);
}

function createViolation({ lock, client }: LockHold, reason: string): LockVerdict {
  return { kind: 'violation', lock, client, reason: `client ${client} ${reason}` };
}
