// Utilities shared by all Raft simulations, regardless of the host.
export { RaftChecker } from './raft-checker.js';
export type { DurableLog, MemberView } from './raft-checker.js';
export { CheckResults, Violation } from './check-results.js';
export { extendLogHash, mixHash } from './hash.js';
export { EventHeap } from './event-heap.js';
export type { TimedEvent } from './event-heap.js';

// Deprecated aliases for names that earlier releases exported.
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
