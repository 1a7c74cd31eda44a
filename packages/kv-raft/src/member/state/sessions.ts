// Detects commands that were proposed more than once. A member proposes a command again when its
// outcome is unknown, because the leader died or changed. The log may then contain two copies, and
// only the first is applied. (Raft thesis 6.3, linearizable semantics through client sessions)
//
// Sessions are part of the replicated state: they depend only on the log, and are included in
// snapshots.
import type { RequestId } from '../../disk/request-codec.js';
import type { SessionsData } from '../../disk/state-snapshot.js';

/**
 * The deduplication state of one session. Sequence numbers below `low` are finished, and commands
 * that carry them are ignored. `applied` holds the applied sequence numbers from `low` up.
 */
type Session = { low: number; readonly applied: Set<number>; lastIndex: number };

/**
 * Above this number of sessions, the least recently used one is evicted. Age is measured by log
 * index, which is deterministic.
 */
export const sessionsMax = 256;

export class Sessions {
  #sessions = new Map<number, Session>();

  /** Returns true the first time a request is seen. `index` is the log index of its entry. */
  admit(id: RequestId, index: number): boolean {
    let session = this.#sessions.get(id.session);
    if (session === undefined) {
      session = { low: id.low, applied: new Set(), lastIndex: index };
      this.#sessions.set(id.session, session);
      if (this.#sessions.size > sessionsMax) this.#dropOldest();
    } else {
      session.lastIndex = index;
    }
    if (id.sequence < session.low || session.applied.has(id.sequence)) return false;
    session.applied.add(id.sequence);
    forgetBelow(session, id.low);
    return true;
  }

  /** Returns the state as plain data, in a deterministic order. */
  toData(): SessionsData {
    return [...this.#sessions]
      .sort(([a], [b]) => a - b)
      .map(([id, session]) => [
        id,
        session.low,
        session.lastIndex,
        [...session.applied].sort((a, b) => a - b),
      ]);
  }

  restore(data: SessionsData): void {
    this.#sessions = new Map(
      data.map(([id, low, lastIndex, applied]) => [
        id,
        { low, lastIndex, applied: new Set(applied) },
      ]),
    );
  }

  #dropOldest(): void {
    const byAge = [...this.#sessions].sort(([, a], [, b]) => a.lastIndex - b.lastIndex);
    for (const [id] of byAge.slice(0, 1)) this.#sessions.delete(id);
  }
}

/**
 * Forgets the sequence numbers below `low`. Iterates over the range or the set, whichever is
 * smaller, because a peer can send an arbitrarily large `low`.
 */
function forgetBelow(session: Session, low: number): void {
  if (low <= session.low) return;
  if (low - session.low < session.applied.size) {
    for (let sequence = session.low; sequence < low; sequence += 1)
      session.applied.delete(sequence);
  } else {
    for (const sequence of session.applied) if (sequence < low) session.applied.delete(sequence);
  }
  session.low = low;
}
