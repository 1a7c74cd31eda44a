// The public API of @corral/check/check: runs workloads on a cluster under seeded faults, and
// evaluates the history. It can also check external clusters.
export { validateCheckOptions } from '../check/options.js';
export { assertEmptyDir, readResults, writeResults, writeReport } from '../check/results-dir.js';
export { createNemesisPlan, runCheck, runFaultCycle } from '../check/released-plans.js';
export type { CheckOptions } from '../check/options.js';
export type { CheckRun } from '../check/run.js';
export type { FaultOutcome } from '../check/released-plans.js';
export {
  generateRandomFaults,
  planInitialFaults,
  checkLinkFaultKinds,
  checkFaultKinds,
  durationForAllKindsMs,
} from '../check/fault-schedule.js';
export type { PlannedFault, CheckFaultKind } from '../check/fault-schedule.js';
export { evaluateHistory, explainFailure } from '../check/verdict.js';
export type { CheckResult } from '../check/verdict.js';
export { defaultWorkloads, v3Workloads, workloadNames } from '../check/workloads.js';
export type { WorkloadName } from '../check/workloads.js';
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
