// Utilities shared by all Raft simulations, regardless of the host.
export { RaftJudge } from './judge.js';
export type { DurableLog, View } from './judge.js';
export { Verdicts, Violation } from './verdicts.js';
export { extend, mix } from './hash.js';
export { EventHeap } from './event-heap.js';
export type { Timed } from './event-heap.js';
