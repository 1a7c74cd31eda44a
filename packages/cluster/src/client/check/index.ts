// The public API for checking a live cluster.
export { identifyCodeUnderTest, requireFreshBuild } from './code-under-test.js';
export { runDefaultCheck } from './default-check.js';
export type { DefaultCheckOptions } from './default-check.js';
export { checkBeforeBoot, describeCrashes, runCheck, writeLogs } from './run.js';
export {
  assertEmptyDir,
  checkEndpoints,
  defaultWorkloads,
  generateRandomFaults,
  planInitialFaults,
  externalClusterRate,
  evaluateHistory,
  mergeResults,
  parseEndpoints,
  readResults,
  explainFailure,
  checkFaultKinds,
  runFaultCycle,
  durationForAllKindsMs,
  v3Workloads,
  workloadNames,
  writeResults,
  writeReport,
} from '@corral/trials/check';
export type {
  CheckOptions,
  CheckRun,
  CommandOptions,
  DefaultCheckRun,
  ExternalClusterOptions,
  ExternalCheckOptions,
  ExternalCheckInfo,
  ExternalCheckRun,
  CheckResult,
  PlannedFault,
  CheckFaultKind,
  FaultOutcome,
  WorkloadName,
} from '@corral/trials/check';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `identifyCodeUnderTest`. */
  identifyCodeUnderTest as judgedCode,
  /** @deprecated Use `requireFreshBuild`. */
  requireFreshBuild as requireNewBuild,
} from './code-under-test.js';
export {
  /** @deprecated Use `assertEmptyDir`. */
  assertEmptyDir as checkEmpty,
  /** @deprecated Use `generateRandomFaults`. */
  generateRandomFaults as drawStrikes,
  /** @deprecated Use `planInitialFaults`. */
  planInitialFaults as firstStrikes,
  /** @deprecated Use `externalClusterRate`. */
  externalClusterRate as guestRate,
  /** @deprecated Use `evaluateHistory`. */
  evaluateHistory as judge,
  /** @deprecated Use `parseEndpoints`. */
  parseEndpoints as readEndpoints,
  /** @deprecated Use `readResults`. */
  readResults as readFolder,
  /** @deprecated Use `explainFailure`. */
  explainFailure as reasonOf,
  /** @deprecated Use `checkFaultKinds`. */
  checkFaultKinds as strikeKinds,
  /** @deprecated Use `runFaultCycle`. */
  runFaultCycle as strikeOnce,
  /** @deprecated Use `durationForAllKindsMs`. */
  durationForAllKindsMs as timeForAllMs,
  /** @deprecated Use `writeResults`. */
  writeResults as writeFolder,
  /** @deprecated Use `writeReport`. */
  writeReport as writePage,
  /** @deprecated Use `ExternalClusterOptions`. */
  type ExternalClusterOptions as GuestAccess,
  /** @deprecated Use `ExternalCheckOptions`. */
  type ExternalCheckOptions as GuestCheckOptions,
  /** @deprecated Use `ExternalCheckInfo`. */
  type ExternalCheckInfo as GuestFacts,
  /** @deprecated Use `ExternalCheckRun`. */
  type ExternalCheckRun as GuestRun,
  /** @deprecated Use `CheckResult`. */
  type CheckResult as Judgement,
  /** @deprecated Use `PlannedFault`. */
  type PlannedFault as Strike,
  /** @deprecated Use `CheckFaultKind`. */
  type CheckFaultKind as StrikeKind,
  /** @deprecated Use `FaultOutcome`. */
  type FaultOutcome as Struck,
} from '@corral/trials/check';
