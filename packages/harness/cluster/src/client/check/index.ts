// The public API for checking a live cluster.
export { identifyCodeUnderTest, requireFreshBuild } from './code-under-test.js';
export { checkBeforeBoot, runCheck, writeLogs } from './run.js';
export {
  assertEmptyDir,
  checkEndpoints,
  defaultWorkloads,
  generateRandomFaults,
  planInitialFaults,
  externalClusterRate,
  evaluateHistory,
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
} from '@corral/check/check';
export type {
  CheckOptions,
  CheckRun,
  CommandOptions,
  ExternalClusterOptions,
  ExternalCheckOptions,
  ExternalCheckInfo,
  ExternalCheckRun,
  CheckResult,
  PlannedFault,
  CheckFaultKind,
  FaultOutcome,
  WorkloadName,
} from '@corral/check/check';
