// The exports for Corral's other packages.

// Histories of client operations
export type {
  Action,
  Change,
  IndexCleared,
  History,
  LockAttempt,
  NodeCopy,
  TimelineEvent,
  Operation,
  Outcome,
  KeyVersion,
  Watcher,
} from './history/history.js';

// Checkers
export { checkHistory } from './checkers/check.js';
export type { CheckOptions, Verdict, Violation } from './checkers/check.js';
export { acknowledgedChanges, findLostWrites, findWriteGaps } from './history/writes.js';
export type { WriteGap } from './history/writes.js';
export { checkWatch, eventHistorySize, isWatched } from './checkers/watch.js';
export type { WatchVerdict } from './checkers/watch.js';
export { checkLocks } from './checkers/locks.js';
export type { LockVerdict } from './checkers/locks.js';

// History file formats
export { HistoryFormatError, HistoryReader, readHistory, writeHistory } from './formats/ndjson.js';
export type { HistoryFile, HistoryMetadata } from './formats/ndjson.js';

// HTML visualization
export { escapeHtml } from './visualization/escape.js';
export { htmlPage } from './visualization/html.js';
export { renderHistory } from './visualization/page.js';
export { describeAction, describeOutcome, writtenIndex } from './history/describe.js';
export { checkDurability } from './checkers/durability.js';
export { checkSet } from './checkers/set.js';
export type { SetVerdict } from './checkers/set.js';
export { findLargestLoss } from './history/losses.js';
