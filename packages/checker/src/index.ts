// The public API of this package.

// Histories of client operations
export type {
  Action,
  Change,
  IndexCleared,
  History,
  LockHold,
  Mark,
  Operation,
  Outcome,
  Precondition,
  Version,
  Watcher,
} from './history/history.js';

// Checkers
export { checkHistory } from './judges/check.js';
export type { CheckOptions, Linearizable, Undecided, Verdict, Violation } from './judges/check.js';
export type { Committed } from './judges/compile.js';
export { acknowledgedChanges, lostWrites, writeGaps } from './history/writes.js';
export type { WriteGap } from './history/writes.js';
export { checkWatch } from './judges/watch.js';
export type { WatchOptions, WatchVerdict } from './judges/watch.js';
export { checkLocks } from './judges/locks.js';
export type { LockVerdict } from './judges/locks.js';

// History file formats
export { HistoryFormatError, HistoryReader, readHistory, writeHistory } from './files/ndjson.js';
export type { HistoryFile, HistoryMetadata } from './files/ndjson.js';
export { jepsenRegister, readJepsen, writeJepsen } from './files/jepsen.js';

// HTML visualization
export { escapeHtml } from './picture/escape.js';
export { htmlPage } from './picture/html.js';
export { renderHistory } from './picture/page.js';

// Deprecated aliases for names that earlier releases exported.
export type {
  /** @deprecated Use `IndexCleared`. */
  IndexCleared as Cleared,
  /** @deprecated Use `LockHold`. */
  LockHold as Hold,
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
} from './files/ndjson.js';
