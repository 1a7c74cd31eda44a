// Names that earlier releases of `@corral/cluster` exported.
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
} from './nodes/access/run-on-host.js';
export {
  /** @deprecated Use `waitForPendingShutdown`. */
  waitForPendingShutdown as notEnding,
} from './client/daemon-client.js';
export {
  /** @deprecated Use `listMemberLinks`. */
  listMemberLinks as linksOfMembers,
} from './daemon/controller/member-links.js';
export type {
  /** @deprecated Use `UnknownClusterDetails`. */
  UnknownClusterDetails as MeantCluster,
} from './client/unknown-cluster.js';
export {
  /** @deprecated Use `removeAbandonedClusters`. */
  removeAbandonedClusters as endAbandoned,
} from './client/garbage-collection.js';
export {
  /** @deprecated Use `explainDirError`. */
  explainDirError as asUnfitFolder,
} from './model/state/directory-errors.js';
export {
  /** @deprecated Use `supportedRequestFaultKinds`. */
  supportedRequestFaultKinds as requestFailureKinds,
  /** @deprecated Use `RequestFaultSpec`. */
  type RequestFaultSpec as FailureOrder,
  /** @deprecated Use `RequestFaultStatus`. */
  type RequestFaultStatus as NextFailure,
} from './model/runtime/request-faults.js';
export {
  /** @deprecated Use `createRequestFaultClient`. */
  createRequestFaultClient as nextRequestsAt,
  /** @deprecated Use `RequestFaultClient`. */
  type RequestFaultClient as NextRequests,
} from './client/request-fault-client.js';
export {
  /** @deprecated Use `bindLocalPort`. */
  bindLocalPort as takeLocalPort,
} from './nodes/host/local-port.js';
export type {
  /** @deprecated Use `PendingRequestFault`. */
  PendingRequestFault as ComingRequest,
  /** @deprecated Use `RequestFaultKind`. */
  RequestFaultKind as FailureKind,
} from './client/fault-proxy.js';
export type {
  /** @deprecated Use `FleetPlacement`. */
  FleetPlacement as FleetPlace,
} from './client/fleet/units.js';
export type {
  /** @deprecated Use `CodeRolloutReport`. */
  CodeRolloutReport as RollReport,
} from './daemon/dev/code-rollout.js';
export type {
  /** @deprecated Use `RolloutNodeResult`. */
  RolloutNodeResult as RolledNode,
} from './daemon/rollout/rollout.js';
export type {
  /** @deprecated Use `RolloutEvent`. */
  RolloutEvent as RollEvent,
} from './daemon/rollout/environment.js';
export {
  /** @deprecated Use `clearStore`. */
  clearStore as emptyStore,
  /** @deprecated Use `StoreContents`. */
  type StoreContents as Contents,
} from './model/store-adapters/contents.js';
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
} from './model/events/events.js';
export {
  /** @deprecated Use `dashboardTokenVariable`. */
  dashboardTokenVariable as pageTokenVariable,
} from './model/state/dashboard-address.js';
export type {
  /** @deprecated Use `DashboardIdleMessage`. */
  DashboardIdleMessage as PageIdle,
} from './daemon/dashboard-listener.js';
export {
  /** @deprecated Use `pointsToNodeEngine`. */
  pointsToNodeEngine as leadsIntoNode,
} from '@corral/images/docker-host';
export {
  /** @deprecated Use `formatAge`. */
  formatAge as age,
} from './model/status/missing-nodes.js';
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
} from './nodes/access/host-files.js';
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
} from './model/store-settings/requested-settings.js';
export {
  /** @deprecated Use `formatUpCommand`. */
  formatUpCommand as upCommand,
} from './model/planner/up-command.js';
export type {
  /** @deprecated Use `OperationCounts`. */
  OperationCounts as Counts,
  /** @deprecated Use `DirectedLink`. */
  DirectedLink as LinkName,
  /** @deprecated Use `OperationMix`. */
  OperationMix as Mix,
  /** @deprecated Use `OperationKind`. */
  OperationKind as WorkKind,
} from '@corral/check';
