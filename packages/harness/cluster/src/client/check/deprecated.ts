// Names that earlier releases of `@corral/cluster/check` exported.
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
} from '@corral/check/check';
