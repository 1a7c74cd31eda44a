// Names that earlier releases of `@corral/trials/check` exported.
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
  /** @deprecated Use `runFaultCycle`. */
  runFaultCycle as strikeOnce,
  /** @deprecated Use `FaultOutcome`. */
  type FaultOutcome as Struck,
} from '../check/released-plans.js';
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
