// The public API for checking a live cluster.
export { judgedCode, requireNewBuild } from './judged-code.js';
export { checkBeforeBoot, runCheck, writeLogs } from './run.js';
export {
  checkEmpty,
  checkEndpoints,
  defaultWorkloads,
  drawStrikes,
  firstStrikes,
  guestRate,
  judge,
  readEndpoints,
  readFolder,
  reasonOf,
  strikeKinds,
  strikeOnce,
  timeForAllMs,
  v3Workloads,
  workloadNames,
  writeFolder,
  writePage,
} from '@corral/trials/check';
export type {
  CheckOptions,
  CheckRun,
  CommandOptions,
  GuestAccess,
  GuestCheckOptions,
  GuestFacts,
  GuestRun,
  Judgement,
  Strike,
  StrikeKind,
  Struck,
  WorkloadName,
} from '@corral/trials/check';
