// The public API of @corral/trials/check: runs workloads on a cluster under seeded faults, and
// evaluates the history. It can also check external clusters.
export { validateCheckOptions } from '../check/options.js';
export { assertEmptyDir, readResults, writeResults, writeReport } from '../check/folder.js';
export { createNemesisPlan } from '../check/nemesis.js';
export type { CheckOptions } from '../check/options.js';
export { runCheck } from '../check/run.js';
export type { CheckRun } from '../check/run.js';
export { runFaultCycle } from '../check/strike-once.js';
export type { FaultOutcome } from '../check/strike-once.js';
export {
  generateRandomFaults,
  planInitialFaults,
  checkLinkFaultKinds,
  checkFaultKinds,
  durationForAllKindsMs,
} from '../check/strikes.js';
export type { PlannedFault, CheckFaultKind } from '../check/strikes.js';
export { evaluateHistory, explainFailure } from '../check/verdict.js';
export type { CheckResult } from '../check/verdict.js';
export { defaultWorkloads, v3Workloads, workloadNames } from '../check/workloads.js';
export type { WorkloadName } from '../check/workloads.js';
// External clusters
export { checkEndpoints, externalClusterRate } from '../guest/check-guest.js';
export type {
  ExternalCheckOptions,
  ExternalCheckInfo,
  ExternalCheckRun,
} from '../guest/check-guest.js';
export type { CommandOptions } from '../guest/command.js';
export { parseEndpoints } from '../guest/endpoints.js';
export type { ExternalClusterOptions } from '../guest/guest-cluster.js';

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
} from '../check/folder.js';
export {
  /** @deprecated Use `createNemesisPlan`. */
  createNemesisPlan as faultsOn,
} from '../check/nemesis.js';
export {
  /** @deprecated Use `runFaultCycle`. */
  runFaultCycle as strikeOnce,
  /** @deprecated Use `FaultOutcome`. */
  type FaultOutcome as Struck,
} from '../check/strike-once.js';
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
} from '../check/strikes.js';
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
} from '../guest/check-guest.js';
export {
  /** @deprecated Use `parseEndpoints`. */
  parseEndpoints as readEndpoints,
} from '../guest/endpoints.js';
export type {
  /** @deprecated Use `ExternalClusterOptions`. */
  ExternalClusterOptions as GuestAccess,
} from '../guest/guest-cluster.js';
