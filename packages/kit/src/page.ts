// The browser-safe part of the API. Nothing exported here depends on Node.
export { joinRemedies } from './errors/remedies.js';
export type { NameFlag, Remedy } from './errors/remedies.js';
export { splitLogLine } from './text/log-line.js';
export type { LogLineParts } from './text/log-line.js';
export { parseDuration } from './text/duration.js';
export { escapeControls, shellQuote } from './text/format.js';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `joinRemedies`. */
  joinRemedies as joined,
} from './errors/remedies.js';
export {
  /** @deprecated Use `splitLogLine`. */
  splitLogLine as lineParts,
  /** @deprecated Use `LogLineParts`. */
  type LogLineParts as LineParts,
} from './text/log-line.js';
export {
  /** @deprecated Use `shellQuote`. */
  shellQuote as shellWord,
} from './text/format.js';
