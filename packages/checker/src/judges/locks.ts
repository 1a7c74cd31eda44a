// Locks by lease, judged by what the store promises. Two clients may both believe for a while that they hold a
// lock: a clock tells nobody that its lease has ended elsewhere. The order of revisions decides, by which the store
// accepts or refuses guarded writes.
import type { History, Hold, Mark } from '../history/history.js';

export type LockVerdict =
  | { readonly kind: 'exclusive'; readonly locks: number; readonly holds: number }
  | {
      readonly kind: 'violation';
      readonly lock: string;
      readonly client: number;
      /** One sentence. */
      readonly reason: string;
    };

/**
 * For an election, and for the member that looks for leases that have ended. It is generous: others may use the
 * machine, too.
 */
const graceMs = 10_000;

/** `marks` tell when the cluster was whole: only then a lease has to end in time. */
export function checkLocks({ holds = [], marks }: Pick<History, 'holds' | 'marks'>): LockVerdict {
  const locks = new Map<string, Hold[]>();
  for (const hold of holds) {
    const reason = judgeAlone(hold, marks);
    if (reason !== undefined) return violation(hold, reason);
    const queue = locks.get(hold.lock);
    if (queue === undefined) locks.set(hold.lock, [hold]);
    else queue.push(hold);
  }
  for (const queue of locks.values()) {
    const verdict = judgeQueue(queue);
    if (verdict !== undefined) return verdict;
  }
  const held = holds.filter(({ heldFrom }) => heldFrom !== undefined);
  return { kind: 'exclusive', locks: locks.size, holds: held.length };
}

/** The store accepts nothing from a client whose key was older than that of the one who holds the lock now. */
function judgeQueue(queue: readonly Hold[]): LockVerdict | undefined {
  let former: Hold | undefined;
  for (const hold of [...queue].sort((a, b) => a.createRevision - b.createRevision)) {
    const { heldFrom = Infinity, client } = hold;
    const { lastWrite = 0 } = former ?? {};
    if (former !== undefined && lastWrite > heldFrom) {
      const reason = `wrote at revision ${lastWrite}, but client ${client} had held the lock since revision ${heldFrom}`;
      return violation(former, reason);
    }
    if ((hold.lastWrite ?? 0) > lastWrite) former = hold;
  }
  return undefined;
}

function judgeAlone(hold: Hold, marks: readonly Mark[]): string | undefined {
  const { ttl, lastWrite = 0, goneFrom = Infinity, renewedAt, leftAt, seenAt, goneAt } = hold;
  if (lastWrite > goneFrom) {
    return `wrote at revision ${lastWrite}, but its lock key was already deleted at revision ${goneFrom}`;
  }
  if (goneAt !== undefined && goneAt < renewedAt + ttl) {
    const after = Math.round(goneAt - renewedAt);
    return `lost its lease ${after} ms after a renewal that was granted for ${ttl} ms`;
  }
  // Marks can only extend the deadline, so a lease that ended in time needs no pass over them.
  if (seenAt - leftAt - ttl <= graceMs) return undefined;
  const late = seenAt - calmSince(leftAt, seenAt, marks) - ttl;
  if (late <= graceMs) return undefined;
  return `stopped renewing its lease, but its lock key still existed ${Math.round(late)} ms after the lease should have expired`;
}

/** The latest moment from `from` to `to` at which something happened to the cluster. */
function calmSince(from: number, to: number, marks: readonly Mark[]): number {
  return marks.reduce((since, { at, until = at }) => {
    return at > to ? since : Math.max(since, Math.min(until, to));
  }, from);
}

function violation({ lock, client }: Hold, reason: string): LockVerdict {
  return { kind: 'violation', lock, client, reason: `client ${client} ${reason}` };
}
