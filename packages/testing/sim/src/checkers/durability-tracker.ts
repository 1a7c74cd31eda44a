// Tracks what a member's storage has confirmed as durable, and which writes are still in flight.
// The checkers compare this with every message that the member sends, and with the state that it
// recovers after a crash.
import { findPublisher } from '@corral/kv-raft/parts';
import type { Entry, HardState, NodeId, Recovered, SnapshotMeta } from '@corral/raft';
import type { DurableLog, CheckResults } from '@corral/raft/testing';
import type { RecoveredState, SaveBatch, Storage } from '@corral/kv-raft/parts';

/**
 * A member's term, vote and last log entry. By the Log Matching property, an equal last index and
 * term imply an equal log.
 */
export type LogTail = {
  readonly term: number;
  readonly vote: string | undefined;
  readonly lastIndex: number;
  readonly lastTerm: number;
};

const tailKeys = ['term', 'vote', 'lastIndex', 'lastTerm'] as const;

export class DurabilityTracker implements DurableLog {
  hardState: HardState = { term: 0, vote: undefined, commit: 0 };
  lastIndex = 0;
  /** For each member, the log entry in which it published its URLs. */
  readonly publications = new Map<NodeId, Pick<Entry, 'index' | 'term'>>();
  #terms: number[] = [];
  /** The highest index that a snapshot covers. */
  #snapshotIndex = 0;
  #inFlight: SaveBatch[] = [];

  reset({ hardState, entries, snapshot }: RecoveredState): void {
    this.hardState = hardState;
    this.#terms = [];
    this.#snapshotIndex = snapshot?.meta.index ?? 0;
    this.#inFlight = [];
    this.lastIndex = this.#snapshotIndex;
    if (snapshot !== undefined) this.#terms[this.#snapshotIndex] = snapshot.meta.term;
    for (const { index, term } of entries) {
      this.#terms[index] = term;
      this.lastIndex = Math.max(this.lastIndex, index);
    }
  }

  holds(index: number, term: number): boolean {
    if (index <= this.#snapshotIndex) return true;
    return index <= this.lastIndex && this.#terms[index] === term;
  }

  /**
   * Returns every log tail that a crash could leave behind now: the durable tail, plus the tail
   * after each batch that is still being saved.
   */
  possibleTails(): readonly LogTail[] {
    const { term, vote } = this.hardState;
    const lastTerm = this.#terms[this.lastIndex] ?? 0;
    let tail: LogTail = { term, vote, lastIndex: this.lastIndex, lastTerm };
    const tails = [tail];
    for (const batch of this.#inFlight) {
      tail = applyBatch(tail, batch);
      tails.push(tail);
    }
    return tails;
  }

  wrap(storage: Storage): Storage {
    return {
      save: async (batch) => {
        this.#inFlight.push(batch);
        await storage.save(batch);
        this.#inFlight.shift();
        this.#recordSaved(batch);
      },
      createSnapshot: (meta) => storage.createSnapshot(meta),
      commitSnapshot: async (meta) => {
        await storage.commitSnapshot(meta);
        this.#snapshotIndex = Math.max(this.#snapshotIndex, meta.index);
      },
      readSnapshot: (meta) => storage.readSnapshot(meta),
      onSpace: (listener) => storage.onSpace(listener),
      onFailure: (listener) => storage.onFailure(listener),
      isSyncing: () => storage.isSyncing?.() === true,
      get stats() {
        return storage.stats;
      },
      close: () => storage.close(),
    };
  }

  #recordSaved(batch: SaveBatch): void {
    const { hardState, installed, runs } = batch;
    if (hardState !== undefined) this.hardState = hardState;
    if (installed !== undefined) this.#install(installed);
    for (const run of runs) {
      for (const entry of run) {
        const { index, term } = entry;
        const publisher = findPublisher(entry);
        if (publisher !== undefined) this.publications.set(publisher, { index, term });
        this.#terms[index] = term;
        this.lastIndex = index;
      }
    }
  }

  #install({ index, term }: SnapshotMeta): void {
    this.#snapshotIndex = Math.max(this.#snapshotIndex, index);
    this.#terms[index] = term;
    this.lastIndex = index;
  }
}

/** Checks that a member recovered its durable state, possibly with some of its in-flight writes. */
export function checkRecoveredTail(
  verdicts: CheckResults,
  id: string,
  { hardState: { term, vote }, entries, snapshot }: Recovered,
  tails: readonly LogTail[],
): void {
  const last = entries.at(-1) ?? snapshot;
  const lastIndex = Math.max(last?.index ?? 0, snapshot?.index ?? 0);
  const actual: LogTail = { term, vote, lastIndex, lastTerm: last?.term ?? 0 };
  const isExpected = tails.some((tail) => tailKeys.every((key) => tail[key] === actual[key]));
  verdicts.expect(isExpected, 'what was durable survives a crash', () => {
    return `${id} recovered ${JSON.stringify(actual)}; expected one of ${JSON.stringify(tails)}`;
  });
}

function applyBatch(previous: LogTail, { hardState, installed, runs }: SaveBatch): LogTail {
  const last = runs.findLast((run) => run.length > 0)?.at(-1) ?? installed;
  return {
    term: hardState?.term ?? previous.term,
    vote: hardState === undefined ? previous.vote : hardState.vote,
    lastIndex: last?.index ?? previous.lastIndex,
    lastTerm: last?.term ?? previous.lastTerm,
  };
}
