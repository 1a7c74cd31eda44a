// The public API of this package.

// Histories of client operations
export type {
  Action,
  Change,
  IndexCleared,
  History,
  LockAttempt,
  TimelineEvent,
  Operation,
  Outcome,
  Precondition,
  KeyVersion,
  Watcher,
} from './history/history.js';

// Checkers
export { checkHistory } from './checkers/check.js';
export type {
  CheckOptions,
  Linearizable,
  Undecided,
  Verdict,
  Violation,
} from './checkers/check.js';
export type { CommitLookup } from './checkers/search-problem.js';
export { acknowledgedChanges, findLostWrites, findWriteGaps } from './history/writes.js';
export { describeAction, describeOutcome } from './history/describe.js';
export type { WriteGap } from './history/writes.js';
export { checkWatch } from './checkers/watch.js';
export type { WatchOptions, WatchVerdict } from './checkers/watch.js';
export { checkLocks } from './checkers/locks.js';
export type { LockVerdict } from './checkers/locks.js';

// History file formats
export { HistoryFormatError, HistoryReader, readHistory, writeHistory } from './formats/ndjson.js';
export type { HistoryFile, HistoryMetadata } from './formats/ndjson.js';
export { jepsenRegister, readJepsen, writeJepsen } from './formats/jepsen.js';

// HTML visualization
export { escapeHtml } from './visualization/escape.js';
export { htmlPage } from './visualization/html.js';
export { renderHistory } from './visualization/page.js';

// Deprecated aliases for names that earlier releases exported.
export type {
  /** @deprecated Use `IndexCleared`. */
  IndexCleared as Cleared,
  /** @deprecated Use `LockAttempt`. */
  LockAttempt as Hold,
  /** @deprecated Use `Precondition`. */
  Precondition as Previous,
} from './history/history.js';
export {
  /** @deprecated Use `acknowledgedChanges`. */
  acknowledgedChanges as changesOf,
} from './history/writes.js';
export type {
  /** @deprecated Use `HistoryMetadata`. */
  HistoryMetadata as Meta,
} from './formats/ndjson.js';
export type {
  /** @deprecated Use `CommitLookup`. */
  CommitLookup as Committed,
} from './checkers/search-problem.js';
export type {
  /** @deprecated Use `TimelineEvent`. */
  TimelineEvent as Mark,
  /** @deprecated Use `KeyVersion`. */
  KeyVersion as Version,
} from './history/history.js';
export {
  /** @deprecated Use `findLostWrites`. */
  findLostWrites as lostWrites,
  /** @deprecated Use `findWriteGaps`. */
  findWriteGaps as writeGaps,
} from './history/writes.js';
