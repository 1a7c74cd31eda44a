// The public API of @corral/trials/check: runs workloads on a cluster under seeded faults, and
// evaluates the history. It can also check external clusters.
export { validateCheckOptions } from '../check/options.js';
export { assertEmptyDir, readResults, writeResults, writeReport } from '../check/results-dir.js';
export { createNemesisPlan } from '../check/nemesis.js';
export type { CheckOptions } from '../check/options.js';
export { runCheck } from '../check/run.js';
export type { CheckRun } from '../check/run.js';
export { runDefaultCheck } from '../check/default-check.js';
export type { DefaultCheckRun } from '../check/default-check.js';
export { runFaultCycle } from '../check/fault-cycle.js';
export type { FaultOutcome } from '../check/fault-cycle.js';
export {
  generateRandomFaults,
  planInitialFaults,
  checkLinkFaultKinds,
  checkFaultKinds,
  durationForAllKindsMs,
} from '../check/fault-schedule.js';
export type { PlannedFault, CheckFaultKind } from '../check/fault-schedule.js';
export { shiftToZero } from '../check/histories.js';
export { listEvidence } from '../check/evidence.js';
export { evaluateHistory, explainFailure, mergeResults } from '../check/verdict.js';
export type { CheckResult } from '../check/verdict.js';
export { defaultWorkloads, v3Workloads, workloadNames } from '../check/workloads.js';
export type { WorkloadName } from '../check/workloads.js';
// Aimed sequences
export { readFromDeposedLeader } from '../check/sequences/deposed-leader.js';
export { writeToIsolatedLeader } from '../check/sequences/isolated-leader.js';
export { readFromLaggingFollower } from '../check/sequences/lagging-follower.js';
export { loseResponseToWorker } from '../check/sequences/lost-response.js';
export { runSequence } from '../check/sequences/sequence.js';
export type { Sequence, SequenceResult } from '../check/sequences/sequence.js';
// External clusters
export { checkEndpoints, externalClusterRate } from '../external/check-endpoints.js';
export type {
  ExternalCheckOptions,
  ExternalCheckInfo,
  ExternalCheckRun,
} from '../external/check-endpoints.js';
export type { CommandOptions } from '../external/command.js';
export { parseEndpoints } from '../external/endpoints.js';
export type { ExternalClusterOptions } from '../external/external-cluster.js';
export * from './check.deprecated.js';
