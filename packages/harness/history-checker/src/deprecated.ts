// Names that earlier releases of `@corral/checker` exported.
export type {
  /** @deprecated Use `IndexCleared`. */
  IndexCleared as Cleared,
  /** @deprecated Use `LockAttempt`. */
  LockAttempt as Hold,
  /** @deprecated Use `Precondition`. */
  Precondition as Previous,
  /** @deprecated Use `TimelineEvent`. */
  TimelineEvent as Mark,
  /** @deprecated Use `KeyVersion`. */
  KeyVersion as Version,
} from './history/history.js';
export {
  /** @deprecated Use `acknowledgedChanges`. */
  acknowledgedChanges as changesOf,
  /** @deprecated Use `findLostWrites`. */
  findLostWrites as lostWrites,
  /** @deprecated Use `findWriteGaps`. */
  findWriteGaps as writeGaps,
} from './history/writes.js';
export type {
  /** @deprecated Use `HistoryMetadata`. */
  HistoryMetadata as Meta,
} from './formats/ndjson.js';
export type {
  /** @deprecated Use `CommitLookup`. */
  CommitLookup as Committed,
} from './checkers/search-problem.js';
