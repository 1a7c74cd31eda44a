// Names that earlier releases of `@corral/kit/page` exported.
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
