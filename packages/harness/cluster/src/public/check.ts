// The entry point `corral/check` of the npm package.
export { checkEndpoints, evaluateHistory } from '@corral/check/check';
export type {
  CheckFaultKind,
  CheckOptions,
  CheckResult,
  CheckRun,
  ExternalCheckOptions,
  ExternalCheckRun,
  ExternalClusterOptions,
  WorkloadName,
} from '@corral/check/check';
export { runCheck } from '../client/check/run.js';
