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

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `validateCheckOptions`. */
  validateCheckOptions as checkNumbers,
} from '../check/options.js';
export {
  /** @deprecated Use `assertEmptyDir`. */
  assertEmptyDir as checkEmpty,
  /** @deprecated Use `readResults`. */
  readResults as readFolder,
  /** @deprecated Use `writeResults`. */
  writeResults as writeFolder,
  /** @deprecated Use `writeReport`. */
  writeReport as writePage,
} from '../check/results-dir.js';
export {
  /** @deprecated Use `createNemesisPlan`. */
  createNemesisPlan as faultsOn,
} from '../check/nemesis.js';
export {
  /** @deprecated Use `runFaultCycle`. */
  runFaultCycle as strikeOnce,
  /** @deprecated Use `FaultOutcome`. */
  type FaultOutcome as Struck,
} from '../check/fault-cycle.js';
export {
  /** @deprecated Use `generateRandomFaults`. */
  generateRandomFaults as drawStrikes,
  /** @deprecated Use `planInitialFaults`. */
  planInitialFaults as firstStrikes,
  /** @deprecated Use `checkLinkFaultKinds`. */
  checkLinkFaultKinds as linkKinds,
  /** @deprecated Use `checkFaultKinds`. */
  checkFaultKinds as strikeKinds,
  /** @deprecated Use `durationForAllKindsMs`. */
  durationForAllKindsMs as timeForAllMs,
  /** @deprecated Use `PlannedFault`. */
  type PlannedFault as Strike,
  /** @deprecated Use `CheckFaultKind`. */
  type CheckFaultKind as StrikeKind,
} from '../check/fault-schedule.js';
export {
  /** @deprecated Use `evaluateHistory`. */
  evaluateHistory as judge,
  /** @deprecated Use `explainFailure`. */
  explainFailure as reasonOf,
  /** @deprecated Use `CheckResult`. */
  type CheckResult as Judgement,
} from '../check/verdict.js';
export {
  /** @deprecated Use `externalClusterRate`. */
  externalClusterRate as guestRate,
  /** @deprecated Use `ExternalCheckOptions`. */
  type ExternalCheckOptions as GuestCheckOptions,
  /** @deprecated Use `ExternalCheckInfo`. */
  type ExternalCheckInfo as GuestFacts,
  /** @deprecated Use `ExternalCheckRun`. */
  type ExternalCheckRun as GuestRun,
} from '../external/check-endpoints.js';
export {
  /** @deprecated Use `parseEndpoints`. */
  parseEndpoints as readEndpoints,
} from '../external/endpoints.js';
export type {
  /** @deprecated Use `ExternalClusterOptions`. */
  ExternalClusterOptions as GuestAccess,
} from '../external/external-cluster.js';
