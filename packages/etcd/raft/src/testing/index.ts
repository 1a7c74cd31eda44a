// Utilities shared by all Raft simulations, regardless of the host.
export { RaftChecker } from './raft-checker.js';
export type { DurableLog, MemberView } from './raft-checker.js';
export { CheckResults, Violation } from './check-results.js';
export { guarantees } from './guarantees.js';
export { mixHash } from './hash.js';
export { EventHeap } from './event-heap.js';
export type { TimedEvent } from './event-heap.js';
