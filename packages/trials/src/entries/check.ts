// The public API of @corral/trials/check: runs workloads on a cluster under seeded faults, and
// evaluates the history. It can also check external clusters.
export { checkNumbers } from '../check/options.js';
export { checkEmpty, readFolder, writeFolder, writePage } from '../check/folder.js';
export { faultsOn } from '../check/nemesis.js';
export type { CheckOptions } from '../check/options.js';
export { runCheck } from '../check/run.js';
export type { CheckRun } from '../check/run.js';
export { strikeOnce } from '../check/strike-once.js';
export type { Struck } from '../check/strike-once.js';
export {
  drawStrikes,
  firstStrikes,
  linkKinds,
  strikeKinds,
  timeForAllMs,
} from '../check/strikes.js';
export type { Strike, StrikeKind } from '../check/strikes.js';
export { judge, reasonOf } from '../check/verdict.js';
export type { Judgement } from '../check/verdict.js';
export { defaultWorkloads, v3Workloads, workloadNames } from '../check/workloads.js';
export type { WorkloadName } from '../check/workloads.js';
// External clusters
export { checkEndpoints, guestRate } from '../guest/check-guest.js';
export type { GuestCheckOptions, GuestFacts, GuestRun } from '../guest/check-guest.js';
export type { CommandOptions } from '../guest/command.js';
export { readEndpoints } from '../guest/endpoints.js';
export type { GuestAccess } from '../guest/guest-cluster.js';
