// A member's in-memory log: the entries after a base index, where the base is the end of a snapshot
// or of the compacted prefix. Entries up to `stableIndex` are known to be durable. Invariants
// reject gaps and the truncation of committed entries.
import { invariant } from './errors.js';
import type { Entry, Index, SnapshotMeta, Term } from './messages.js';

export class Log {
  #entries: Entry[];
  /** Index and term of the entry just before the first one in `#entries`. */
  #baseIndex: Index;
  #baseTerm: Term;
  #snapshot: SnapshotMeta | undefined;
  #stableIndex: Index;
  /** The highest index that a Ready has passed to the host to persist. */
  #submittedIndex: Index;
  #lastSlice: { lo: Index; maxBytes: number; entries: readonly Entry[] } | undefined;

  constructor(snapshot: SnapshotMeta | undefined, entries: readonly Entry[]) {
    const first = entries[0];
    this.#snapshot = snapshot;
    this.#baseIndex = first === undefined ? 0 : first.index - 1;
    this.#baseTerm = snapshot?.index === this.#baseIndex ? snapshot.term : 0;
    this.#entries = [...entries];
    for (const [i, entry] of this.#entries.entries()) {
      invariant(entry.index === this.#baseIndex + 1 + i, 'the recovered log has a gap');
    }
    invariant(
      this.#baseIndex <= (snapshot?.index ?? 0),
      'the recovered log starts after what the snapshot holds',
    );
    this.#stableIndex = this.lastIndex;
    this.#submittedIndex = this.lastIndex;
    if (snapshot !== undefined && snapshot.index > this.lastIndex) this.restore(snapshot);
  }

  get firstIndex(): Index {
    return this.#baseIndex + 1;
  }

  get lastIndex(): Index {
    return this.#baseIndex + this.#entries.length;
  }

  get lastTerm(): Term {
    return this.#entries.at(-1)?.term ?? this.#baseTerm;
  }

  get stableIndex(): Index {
    return this.#stableIndex;
  }

  get submittedIndex(): Index {
    return this.#submittedIndex;
  }

  /** The newest durable snapshot. */
  get snapshot(): SnapshotMeta | undefined {
    return this.#snapshot;
  }

  /**
   * Returns the term of the entry at `index`, or undefined if it is compacted or past the end of
   * the log. Index 0 has term 0.
   */
  term(index: Index): Term | undefined {
    if (index === this.#baseIndex) {
      return index === 0 || this.#baseTerm > 0 ? this.#baseTerm : undefined;
    }
    return this.#entries[index - this.#baseIndex - 1]?.term;
  }

  at(index: Index): Entry | undefined {
    return this.#entries[index - this.#baseIndex - 1];
  }

  /**
   * Returns as many entries from `lo` as fit in `maxBytes`, but at least one. Repeated calls with
   * the same arguments return the same array, so the host can encode it once for several followers.
   */
  slice(lo: Index, maxBytes: number): readonly Entry[] {
    const cached = this.#lastSlice;
    if (cached?.lo === lo && cached.maxBytes === maxBytes) return cached.entries;
    const from = lo - this.#baseIndex - 1;
    let end = from;
    let bytes = 0;
    while (end < this.#entries.length) {
      bytes += entryBytes(this.#entries[end]);
      if (bytes > maxBytes && end > from) break;
      end += 1;
    }
    const entries = this.#entries.slice(from, end);
    this.#lastSlice = { lo, maxBytes, entries };
    return entries;
  }

  push(entry: Entry): void {
    invariant(entry.index === this.lastIndex + 1, 'an entry does not follow the last one');
    this.#entries.push(entry);
    this.#lastSlice = undefined;
  }

  /** Removes the entry at `index` and all later entries. `index` must be above `commit`. */
  truncateFrom(index: Index, commit: Index): void {
    invariant(index > commit, `entry ${index} is committed and cannot be replaced`);
    this.#entries.length = index - this.#baseIndex - 1;
    this.#stableIndex = Math.min(this.#stableIndex, index - 1);
    this.#submittedIndex = Math.min(this.#submittedIndex, index - 1);
    this.#lastSlice = undefined;
  }

  /** Returns the entries not yet passed to the host to persist, and marks them as submitted. */
  takeUnsubmitted(): readonly Entry[] {
    const entries = this.#entries.slice(this.#submittedIndex - this.#baseIndex);
    this.#submittedIndex = this.lastIndex;
    return entries;
  }

  /**
   * Marks the entries up to `index` as durable. Never advances past `#submittedIndex`, because
   * entries that were replaced during the write have not been saved yet.
   */
  markStable(index: Index): void {
    this.#stableIndex = Math.max(this.#stableIndex, Math.min(index, this.#submittedIndex));
  }

  /**
   * Records `meta` as the latest durable snapshot and discards the entries that it covers, except
   * those from `keepFrom` on.
   */
  compact(meta: SnapshotMeta, keepFrom: Index): void {
    if (this.#snapshot !== undefined && meta.index <= this.#snapshot.index) return;
    this.#snapshot = meta;
    const base = Math.min(keepFrom - 1, meta.index);
    if (base <= this.#baseIndex) return;
    const baseTerm = this.term(base);
    invariant(baseTerm !== undefined, `entry ${base} is not held and cannot become the base`);
    this.#entries = this.#entries.slice(base - this.#baseIndex);
    this.#baseIndex = base;
    this.#baseTerm = baseTerm;
  }

  /**
   * Returns the start index of the longest range of entries that ends at `index` and stays within
   * `entriesMax` and `bytesMax`.
   */
  tailStart(index: Index, entriesMax: number, bytesMax: number): Index {
    let start = index + 1;
    let bytes = 0;
    while (start > this.firstIndex && index - start + 1 < entriesMax) {
      bytes += entryBytes(this.at(start - 1));
      if (bytes > bytesMax) break;
      start -= 1;
    }
    return start;
  }

  restore(meta: SnapshotMeta): void {
    this.#snapshot = meta;
    this.#entries = [];
    this.#baseIndex = meta.index;
    this.#baseTerm = meta.term;
    this.#stableIndex = meta.index;
    this.#submittedIndex = meta.index;
    this.#lastSlice = undefined;
  }

  /** True if a log that ends at (`index`, `term`) is at least as up to date as this one (5.4.1). */
  isUpToDate(index: Index, term: Term): boolean {
    return term > this.lastTerm || (term === this.lastTerm && index >= this.lastIndex);
  }

  /**
   * Returns the highest index at or below `index` whose term is at most `term`, or the index before
   * the first held entry if there is none. Used to backtrack quickly after a conflict (5.3).
   */
  lastIndexWithTermAtMost(index: Index, term: Term): Index {
    let candidate = Math.min(index, this.lastIndex);
    while ((this.at(candidate)?.term ?? 0) > term) candidate -= 1;
    return candidate;
  }
}

/** The size of an entry for the purpose of limits: its data plus a fixed overhead. */
export function entryBytes(entry: Entry | undefined): number {
  if (entry === undefined) return 0;
  return 16 + (entry.change === undefined ? entry.data.length : 64 + entry.change.context.length);
}
