// The public API of this package.
export { Cluster } from './client/cluster.js';
export { letGo, programError, runHere, runOnMachine } from './nodes/access/run-here.js';
export { chooseRuntime } from './nodes/choose.js';
export type { ChosenRuntime } from './nodes/choose.js';
export { notEnding } from './client/keeper-link.js';
export { killAsLeader } from './keeper/controller/kill-as-leader.js';
export { linksOfMembers } from './keeper/controller/leaderless.js';
export { collectGarbage } from './client/leftovers.js';
export type { Garbage } from './client/leftovers.js';
export type { MeantCluster } from './client/unknown-cluster.js';
export { endAbandoned } from './client/leftovers.js';
export { mountPoints } from './model/home/mounts.js';
export { asUnfitFolder } from './model/home/unfit-folder.js';
export { removeTempDir } from '@corral/kit/temporary';
export { recoverClusters } from './client/leftovers.js';
export type { RuntimeKind } from './model/plan/cluster-plan.js';
export { requestFailureKinds } from './model/runtime/request-failures.js';
export type { FailureOrder, NextFailure } from './model/runtime/request-failures.js';
export { nextRequestsAt } from './client/next-requests.js';
export { localPortError, requireLocalPorts, takeLocalPort } from './nodes/machine/local-port.js';
export { findInstallation } from './model/programs/installation.js';
export type { NextRequests } from './client/next-requests.js';
export type { ComingRequest, FailureKind } from './client/witnessed.js';
export type { FaultOptions } from './client/fault-shorthands.js';
export type { Fleet, FleetWaitOptions } from './client/fleet/fleet.js';
export type { FleetPlace, FleetStatus, FleetUnit } from './client/fleet/units.js';
export type { Progress } from './model/make-plan/up-options.js';
export type { UpOptions } from './model/make-plan/up-options.js';
export type { DevOptions } from './client/rollouts.js';
export type { RollReport } from './keeper/dev/roll-code.js';
export type { RolledNode } from './keeper/rolling/roll.js';
export type { RollEvent } from './keeper/rolling/world.js';
export type { UpgradeOptions } from './client/rollouts.js';
export type { UpgradeReport } from './keeper/upgrade/upgrade-nodes.js';
export type { PlannedNode, UpgradePlan } from './keeper/upgrade/upgrade-plan.js';
export { readCloudConfig } from './model/plan/cloud-config.js';
export { ClusterError, exitCodes } from './model/errors.js';
export type { ClusterErrorCode } from './model/errors.js';
export type { ExportOptions } from './client/export/describe.js';
export type {
  ClusterPlan,
  ClusterSpec,
  CloudConfigFile,
  InitialData,
  NodePlan,
  Role,
} from './model/plan/cluster-plan.js';
export { describeData } from './model/plan/initial-data.js';
export { emptyStore } from './model/ask-stores/contents.js';
export type { Contents } from './model/ask-stores/contents.js';
export { urlsForClients } from './model/status/targets.js';
export { hasQuorum, isSettled, servingOf, votersOf, withOthers } from './model/status/status.js';
export type { ClusterStatus, NodeStatus, OtherMember, StepTiming } from './model/status/status.js';
export type {
  ClusterEvent,
  ClusterNews,
  ElectionStep,
  Happening,
  Past,
  Rates,
} from './model/news/news.js';
export type { WatchOptions } from './client/news.js';
export type { HealTarget, NodeAction } from './model/runtime/runtime.js';
export { pageTokenVariable } from './model/home/page-address.js';
export type { PageIdle } from './keeper/page-listener.js';
export { apiNames, linksBetween } from '@corral/trials';
export {
  leadsIntoNode,
  nodeEngineVariable,
  outerDockerHost,
  outerEngineVariable,
} from '@corral/images/docker-host';
export {
  age,
  countReachable,
  countVoters,
  explainAbsent,
  explainMissing,
  nameFlag,
} from './model/status/missing.js';
export type { MissingNode, QuorumView } from './model/status/missing.js';
export { describeVerdict, slowOf, toleranceOf } from './model/status/verdict.js';
export type { UnitStatus } from './model/status/unit-status.js';
export type {
  Ends,
  FileSide,
  LastLines,
  LogSource,
  NodeAccess,
  SshTarget,
} from './nodes/access/access.js';
export { copyFiles, packFiles, unpackFiles } from './nodes/access/copy.js';
export { mergeByTime } from './nodes/access/log-lines.js';
export type { LogLine } from './nodes/access/log-lines.js';
export { UnitLogs } from './client/unit-logs.js';
export type { UnitLogsOptions } from './client/unit-logs.js';
export { filesBelow } from './nodes/access/tar-here.js';
export { architectures, fittingNumbers } from './model/plan/presets.js';
export { presets } from './model/plan/presets.js';
export type { Preset } from './model/plan/presets.js';
export { hasKey } from './client/store-clients.js';
export { checkServesV3, requireApi } from './model/ask-stores/require-api.js';
export { storeUnit } from './model/store-settings/store-unit.js';
export {
  askedFailover,
  couldBeQuicker,
  failoverOf,
  failovers,
} from './model/store-settings/failover-setting.js';
export { alarmAdvice, clearAlarms, describeAlarms } from './model/status/alarms.js';
export type { Alarm } from './model/status/status.js';
export { enableV3Command, enablesV3, servesV3 } from './model/store-settings/v3-setting.js';
export { askedSet } from './model/store-settings/asked-settings.js';
export { upCommand } from './model/make-plan/up-command.js';
export { Etcd3ApiError } from '@corral/etcd-client/v3';
export type { Etcd3Client } from '@corral/etcd-client/v3';
export type { ClientOptions, Etcd3ClientOptions } from './client/store-clients.js';
export type {
  ApiName,
  Counts,
  Fault,
  FaultKind,
  FaultRecord,
  FaultSpec,
  KeyCount,
  LinkName,
  Mix,
  WorkKind,
  Workload,
  WorkloadOptions,
} from '@corral/trials';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `removeTempDir`. */
  removeTempDir as removeTemporary,
} from '@corral/kit/temporary';
