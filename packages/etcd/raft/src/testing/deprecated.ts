// Names that earlier releases of `@corral/raft/testing` exported.
export {
  /** @deprecated Use `RaftChecker`. */
  RaftChecker as RaftJudge,
  /** @deprecated Use `MemberView`. */
  type MemberView as View,
} from './raft-checker.js';
export {
  /** @deprecated Use `extendLogHash`. */
  extendLogHash as extend,
  /** @deprecated Use `mixHash`. */
  mixHash as mix,
} from './hash.js';
export type {
  /** @deprecated Use `TimedEvent`. */
  TimedEvent as Timed,
} from './event-heap.js';
export {
  /** @deprecated Use `CheckResults`. */
  CheckResults as Verdicts,
} from './check-results.js';
