// The part of `@corral/check/check` that only Corral's other packages use. It may change in any release.
export { runDefaultCheck } from '../check/default-check.js';
export type { DefaultCheckRun } from '../check/default-check.js';
export { shiftToZero } from '../check/histories.js';
export { listEvidence } from '../check/evidence.js';
export { getCheckStatuses, mergeResults } from '../check/verdict.js';
export type { CheckStatus } from '../check/verdict.js';
export { readFromDeposedLeader } from '../check/sequences/deposed-leader.js';
export { writeToIsolatedLeader } from '../check/sequences/isolated-leader.js';
export { readFromLaggingFollower } from '../check/sequences/lagging-follower.js';
export { loseResponseToWorker } from '../check/sequences/lost-response.js';
export { runSequence } from '../check/sequences/sequence.js';
export type { Sequence, SequenceResult } from '../check/sequences/sequence.js';
export { commonCheckKeys } from '../check/options.js';
