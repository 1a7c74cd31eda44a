// The public API of this package.
export { Cluster } from './client/cluster.js';
export {
  closeOutputsWhenDrained,
  toSpawnError,
  runWithStdio,
  runOnHost,
} from './nodes/access/run-here.js';
export { chooseRuntime } from './nodes/choose.js';
export type { ChosenRuntime } from './nodes/choose.js';
export { waitForPendingShutdown } from './client/keeper-link.js';
export { killAsLeader } from './keeper/controller/kill-as-leader.js';
export { listMemberLinks } from './keeper/controller/leaderless.js';
export { collectGarbage } from './client/leftovers.js';
export type { Garbage } from './client/leftovers.js';
export type { UnknownClusterDetails } from './client/unknown-cluster.js';
export { removeAbandonedClusters } from './client/leftovers.js';
export { mountPoints } from './model/home/mounts.js';
export { explainDirError } from './model/home/unfit-folder.js';
export { removeTempDir } from '@corral/kit/temporary';
export { recoverClusters } from './client/leftovers.js';
export type { RuntimeKind } from './model/plan/cluster-plan.js';
export { supportedRequestFaultKinds } from './model/runtime/request-failures.js';
export type { RequestFaultSpec, RequestFaultStatus } from './model/runtime/request-failures.js';
export { createRequestFaultClient } from './client/next-requests.js';
export { localPortError, requireLocalPorts, bindLocalPort } from './nodes/machine/local-port.js';
export { findInstallation } from './model/programs/installation.js';
export type { RequestFaultClient } from './client/next-requests.js';
export type { PendingRequestFault, RequestFaultKind } from './client/witnessed.js';
export type { FaultOptions } from './client/fault-shorthands.js';
export type { Fleet, FleetWaitOptions } from './client/fleet/fleet.js';
export type { FleetPlacement, FleetStatus, FleetUnit } from './client/fleet/units.js';
export type { Progress } from './model/make-plan/up-options.js';
export type { UpOptions } from './model/make-plan/up-options.js';
export type { DevOptions } from './client/rollouts.js';
export type { CodeRolloutReport } from './keeper/dev/roll-code.js';
export type { RolloutNodeResult } from './keeper/rolling/roll.js';
export type { RolloutEvent } from './keeper/rolling/world.js';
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
export { clearStore } from './model/ask-stores/contents.js';
export type { StoreContents } from './model/ask-stores/contents.js';
export { urlsForClients } from './model/status/targets.js';
export {
  hasQuorum,
  isSettled,
  servingMembers,
  votersOf,
  withExternalVoters,
} from './model/status/status.js';
export type { ClusterStatus, NodeStatus, OtherMember, StepTiming } from './model/status/status.js';
export type {
  ClusterEvent,
  ClusterUpdate,
  ElectionStep,
  ClusterEventData,
  EventHistory,
  WriteRates,
} from './model/news/news.js';
export type { WatchOptions } from './client/news.js';
export type { HealTarget, NodeAction } from './model/runtime/runtime.js';
export { dashboardTokenVariable } from './model/home/page-address.js';
export type { DashboardIdleMessage } from './keeper/page-listener.js';
export { apiNames, linksBetween } from '@corral/trials';
export {
  pointsToNodeEngine,
  nodeEngineVariable,
  outerDockerHost,
  outerEngineVariable,
} from '@corral/images/docker-host';
export {
  formatAge,
  countReachable,
  countVoters,
  explainAbsent,
  explainMissing,
  nameFlag,
} from './model/status/missing.js';
export type { MissingNode, QuorumView } from './model/status/missing.js';
export { describeVerdict, listSlowNodes, describeTolerance } from './model/status/verdict.js';
export type { UnitStatus } from './model/status/unit-status.js';
export type {
  Stdio,
  FileAccess,
  TailOptions,
  LogSource,
  NodeAccess,
  SshTarget,
} from './nodes/access/access.js';
export { copyFiles, packFiles, unpackFiles } from './nodes/access/copy.js';
export { mergeByTime } from './nodes/access/log-lines.js';
export type { LogLine } from './nodes/access/log-lines.js';
export { UnitLogs } from './client/unit-logs.js';
export type { UnitLogsOptions } from './client/unit-logs.js';
export { createFileAccess } from './nodes/access/tar-here.js';
export { presetLayouts, constrainNodeCounts } from './model/plan/presets.js';
export { presets } from './model/plan/presets.js';
export type { Preset } from './model/plan/presets.js';
export { hasKey } from './client/store-clients.js';
export { checkServesV3, requireApi } from './model/ask-stores/require-api.js';
export { storeUnit } from './model/store-settings/store-unit.js';
export {
  requestedFailover,
  canUseQuickFailover,
  effectiveFailover,
  failoverModes,
} from './model/store-settings/failover-setting.js';
export { alarmAdvice, clearAlarmCommands, describeAlarms } from './model/status/alarms.js';
export type { Alarm } from './model/status/status.js';
export { enableV3Command, isV3Requested, servesV3 } from './model/store-settings/v3-setting.js';
export { requestedSettings } from './model/store-settings/asked-settings.js';
export { formatUpCommand } from './model/make-plan/up-command.js';
export { Etcd3ApiError } from '@corral/etcd-client/v3';
export type { Etcd3Client } from '@corral/etcd-client/v3';
export type { ClientOptions, Etcd3ClientOptions } from './client/store-clients.js';
export type {
  ApiName,
  OperationCounts,
  Fault,
  FaultKind,
  FaultRecord,
  FaultSpec,
  KeyCount,
  DirectedLink,
  OperationMix,
  OperationKind,
  Workload,
  WorkloadOptions,
} from '@corral/trials';

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `removeTempDir`. */
  removeTempDir as removeTemporary,
} from '@corral/kit/temporary';
export {
  /** @deprecated Use `closeOutputsWhenDrained`. */
  closeOutputsWhenDrained as letGo,
  /** @deprecated Use `toSpawnError`. */
  toSpawnError as programError,
  /** @deprecated Use `runWithStdio`. */
  runWithStdio as runHere,
  /** @deprecated Use `runOnHost`. */
  runOnHost as runOnMachine,
} from './nodes/access/run-here.js';
export {
  /** @deprecated Use `waitForPendingShutdown`. */
  waitForPendingShutdown as notEnding,
} from './client/keeper-link.js';
export {
  /** @deprecated Use `listMemberLinks`. */
  listMemberLinks as linksOfMembers,
} from './keeper/controller/leaderless.js';
export type {
  /** @deprecated Use `UnknownClusterDetails`. */
  UnknownClusterDetails as MeantCluster,
} from './client/unknown-cluster.js';
export {
  /** @deprecated Use `removeAbandonedClusters`. */
  removeAbandonedClusters as endAbandoned,
} from './client/leftovers.js';
export {
  /** @deprecated Use `explainDirError`. */
  explainDirError as asUnfitFolder,
} from './model/home/unfit-folder.js';
export {
  /** @deprecated Use `supportedRequestFaultKinds`. */
  supportedRequestFaultKinds as requestFailureKinds,
  /** @deprecated Use `RequestFaultSpec`. */
  type RequestFaultSpec as FailureOrder,
  /** @deprecated Use `RequestFaultStatus`. */
  type RequestFaultStatus as NextFailure,
} from './model/runtime/request-failures.js';
export {
  /** @deprecated Use `createRequestFaultClient`. */
  createRequestFaultClient as nextRequestsAt,
  /** @deprecated Use `RequestFaultClient`. */
  type RequestFaultClient as NextRequests,
} from './client/next-requests.js';
export {
  /** @deprecated Use `bindLocalPort`. */
  bindLocalPort as takeLocalPort,
} from './nodes/machine/local-port.js';
export type {
  /** @deprecated Use `PendingRequestFault`. */
  PendingRequestFault as ComingRequest,
  /** @deprecated Use `RequestFaultKind`. */
  RequestFaultKind as FailureKind,
} from './client/witnessed.js';
export type {
  /** @deprecated Use `FleetPlacement`. */
  FleetPlacement as FleetPlace,
} from './client/fleet/units.js';
export type {
  /** @deprecated Use `CodeRolloutReport`. */
  CodeRolloutReport as RollReport,
} from './keeper/dev/roll-code.js';
export type {
  /** @deprecated Use `RolloutNodeResult`. */
  RolloutNodeResult as RolledNode,
} from './keeper/rolling/roll.js';
export type {
  /** @deprecated Use `RolloutEvent`. */
  RolloutEvent as RollEvent,
} from './keeper/rolling/world.js';
export {
  /** @deprecated Use `clearStore`. */
  clearStore as emptyStore,
  /** @deprecated Use `StoreContents`. */
  type StoreContents as Contents,
} from './model/ask-stores/contents.js';
export {
  /** @deprecated Use `servingMembers`. */
  servingMembers as servingOf,
  /** @deprecated Use `withExternalVoters`. */
  withExternalVoters as withOthers,
} from './model/status/status.js';
export type {
  /** @deprecated Use `ClusterUpdate`. */
  ClusterUpdate as ClusterNews,
  /** @deprecated Use `ClusterEventData`. */
  ClusterEventData as Happening,
  /** @deprecated Use `EventHistory`. */
  EventHistory as Past,
  /** @deprecated Use `WriteRates`. */
  WriteRates as Rates,
} from './model/news/news.js';
export {
  /** @deprecated Use `dashboardTokenVariable`. */
  dashboardTokenVariable as pageTokenVariable,
} from './model/home/page-address.js';
export type {
  /** @deprecated Use `DashboardIdleMessage`. */
  DashboardIdleMessage as PageIdle,
} from './keeper/page-listener.js';
export {
  /** @deprecated Use `pointsToNodeEngine`. */
  pointsToNodeEngine as leadsIntoNode,
} from '@corral/images/docker-host';
export {
  /** @deprecated Use `formatAge`. */
  formatAge as age,
} from './model/status/missing.js';
export {
  /** @deprecated Use `listSlowNodes`. */
  listSlowNodes as slowOf,
  /** @deprecated Use `describeTolerance`. */
  describeTolerance as toleranceOf,
} from './model/status/verdict.js';
export type {
  /** @deprecated Use `Stdio`. */
  Stdio as Ends,
  /** @deprecated Use `FileAccess`. */
  FileAccess as FileSide,
  /** @deprecated Use `TailOptions`. */
  TailOptions as LastLines,
} from './nodes/access/access.js';
export {
  /** @deprecated Use `createFileAccess`. */
  createFileAccess as filesBelow,
} from './nodes/access/tar-here.js';
export {
  /** @deprecated Use `presetLayouts`. */
  presetLayouts as architectures,
  /** @deprecated Use `constrainNodeCounts`. */
  constrainNodeCounts as fittingNumbers,
} from './model/plan/presets.js';
export {
  /** @deprecated Use `requestedFailover`. */
  requestedFailover as askedFailover,
  /** @deprecated Use `canUseQuickFailover`. */
  canUseQuickFailover as couldBeQuicker,
  /** @deprecated Use `effectiveFailover`. */
  effectiveFailover as failoverOf,
  /** @deprecated Use `failoverModes`. */
  failoverModes as failovers,
} from './model/store-settings/failover-setting.js';
export {
  /** @deprecated Use `clearAlarmCommands`. */
  clearAlarmCommands as clearAlarms,
} from './model/status/alarms.js';
export {
  /** @deprecated Use `isV3Requested`. */
  isV3Requested as enablesV3,
} from './model/store-settings/v3-setting.js';
export {
  /** @deprecated Use `requestedSettings`. */
  requestedSettings as askedSet,
} from './model/store-settings/asked-settings.js';
export {
  /** @deprecated Use `formatUpCommand`. */
  formatUpCommand as upCommand,
} from './model/make-plan/up-command.js';
export type {
  /** @deprecated Use `OperationCounts`. */
  OperationCounts as Counts,
  /** @deprecated Use `DirectedLink`. */
  DirectedLink as LinkName,
  /** @deprecated Use `OperationMix`. */
  OperationMix as Mix,
  /** @deprecated Use `OperationKind`. */
  OperationKind as WorkKind,
} from '@corral/trials';
