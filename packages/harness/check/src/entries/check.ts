// The exports of @corral/check/check: runs workloads on a cluster under seeded faults, and
// evaluates the history. It can also check external clusters.
export { commonCheckKeys, validateCheckOptions } from '../check/options.js';
export {
  claimResultsDir,
  readResults,
  tryClaimResultsDir,
  writePage,
  writeResults,
} from '../report/results-dir.js';
export type { CheckOptions } from '../check/options.js';
export type { CheckRun, EtcdRun } from '../check/run.js';
export {
  checkLinkFaultKinds,
  durationForAllKindsMs,
  generateRandomFaults,
  planInitialFaults,
  planSeededFaults,
  toRound,
} from '../check/fault-schedule.js';
export type { PlannedFault, CheckFaultKind } from '../check/fault-schedule.js';
export { describeGaps, isAboutData, toLimit } from '../report/facts.js';
export type { Gap, Note, RunDetails, RunFacts } from '../report/facts.js';
export { formatFaultTable } from '../report/fault-table.js';
export {
  describeBlamedRounds,
  describeHeadline,
  hasServiceLostWrites,
  listOtherFindings,
} from '../report/headline.js';
export { checkProperties, getCheckStatuses, mergeResults } from '../report/history-result.js';
export type { CheckStatus, HistoryResult } from '../report/history-result.js';
export {
  createReport,
  describeMissingEvidence,
  evaluateHistory,
  evaluateProbes,
  explainFailure,
  noFacts,
} from '../report/report.js';
export type { CheckResult } from '../report/report.js';
export { addReport, collectEtcdFacts } from '../check/etcd-report.js';
export type { ObservedEtcdRun, ReportedRun } from '../check/etcd-report.js';
export { defaultWorkloads, v3Workloads, workloadNames } from '../check/workloads.js';
export type { WorkloadName } from '../check/workloads.js';
// External clusters
export { checkEndpoints } from '../external/check-endpoints.js';
export type {
  ExternalCheckOptions,
  ExternalCheckInfo,
  ExternalCheckRun,
} from '../external/check-endpoints.js';
export { parseEndpoints } from '../external/endpoints.js';
export type { ExternalClusterOptions } from '../external/external-cluster.js';
export { runDefaultCheck } from '../check/default-check.js';
export type { DefaultCheckRun } from '../check/default-check.js';
export { chooseSettings, fixedMemberSettings, longLogMember } from '../engine/settings.js';
export type { MemberSettings } from '../engine/settings.js';
export { shiftToZero } from '../check/histories.js';
export { listEvidence } from '../check/evidence.js';
export { readFromDeposedLeader } from '../check/sequences/deposed-leader.js';
export { writeToIsolatedLeader } from '../check/sequences/isolated-leader.js';
export { readFromLaggingFollower } from '../check/sequences/lagging-follower.js';
export { loseResponseToWorker } from '../check/sequences/lost-response.js';
export { runSequence } from '../check/sequences/sequence.js';
export type { Sequence, SequenceResult } from '../check/sequences/sequence.js';
export { createEtcdTarget, toEtcdLayout } from '../check/etcd-target.js';
export { LeadersByTerm } from '../check/leaders-by-term.js';
export { runWorkloads } from '../check/run.js';
export { resolveRoles, toFaultSpecs } from '../engine/layout.js';
export { recoveryTimeoutMs } from '../engine/target.js';
export { readSchedule, requireMatchingLayout } from '../engine/parse-schedule.js';
export { findSmallestSchedule } from '../engine/reruns.js';
export type { EvaluatedRun, Rerun } from '../engine/reruns.js';
export { describeLastRound, planReplay } from '../engine/runner.js';
export { describeRounds } from '../engine/schedule.js';
export type { CheckSettings, Schedule } from '../engine/schedule.js';
export type { ShrinkResult } from '../engine/shrink.js';
export { compactHistory } from '../check/sequences/compaction.js';
export { installSnapshotUnderWatch } from '../check/sequences/snapshot-install.js';
export { compareMemberState, writeLongLivedState } from '../check/member-state.js';
