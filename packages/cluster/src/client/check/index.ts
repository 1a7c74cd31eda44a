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
export * from './deprecated.js';
