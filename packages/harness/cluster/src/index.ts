// The public API of this package.
export { Cluster } from './client/cluster.js';
export {
  closeOutputsWhenDrained,
  toSpawnError,
  runWithStdio,
  runOnHost,
} from './nodes/access/run-on-host.js';
export { chooseRuntime, defaultRuntime } from './nodes/choose-runtime.js';
export type { ChosenRuntime } from './nodes/choose-runtime.js';
export { waitForPendingShutdown } from './client/daemon-client.js';
export { killAsLeader } from './daemon/controller/kill-as-leader.js';
export { listMemberLinks } from './daemon/controller/member-links.js';
export { collectGarbage } from './client/garbage-collection.js';
export type { Garbage } from './client/garbage-collection.js';
export type { UnknownClusterDetails } from './client/unknown-cluster.js';
export { removeAbandonedClusters } from './client/garbage-collection.js';
export { mountPoints } from './model/state/mounts.js';
export { explainDirError } from './model/state/directory-errors.js';
export { chooseTempDir, homeAllowsPrograms } from './model/state/temp-dir.js';
export { removeTempDir } from '@corral/kit/temporary';
export { recoverClusters } from './client/garbage-collection.js';
export { requireRelayedLinks } from './model/plan/bare-limits.js';
export type { RuntimeKind } from './model/plan/cluster-plan.js';
export { supportedRequestFaultKinds } from './model/runtime/request-faults.js';
export type { RequestFaultSpec, RequestFaultStatus } from './model/runtime/request-faults.js';
export { createRequestFaultClient } from './client/request-fault-client.js';
export { localPortError, requireLocalPorts, bindLocalPort } from './nodes/host/local-port.js';
export { findInstallation } from './model/installation/installation.js';
export type { RequestFaultClient } from './client/request-fault-client.js';
export type { PendingRequestFault, RequestFaultKind } from './client/fault-proxy.js';
export type { HealSelector } from './client/heal-selection.js';
export type { FaultOptions } from './client/fault-shorthands.js';
export type { Fleet, FleetWaitOptions } from './client/fleet/fleet.js';
export type { FleetPlacement, FleetStatus, FleetUnit } from './client/fleet/units.js';
export type { Progress } from './model/planner/up-options.js';
export type { AddNodeOptions, UpOptions } from './model/planner/up-options.js';
export type { DevOptions } from './client/rollouts.js';
export type { CodeRolloutReport } from './daemon/dev/code-rollout.js';
export type { RolloutNodeResult } from './daemon/rollout/rollout.js';
export type { RolloutEvent } from './daemon/rollout/environment.js';
export type { UpgradeOptions } from './client/rollouts.js';
export type { UpgradeReport } from './daemon/upgrade/upgrade-nodes.js';
export type { PlannedNode, UpgradePlan } from './daemon/upgrade/upgrade-plan.js';
export { readCloudConfig } from './model/plan/cloud-config.js';
export { ClusterError, exitCodes } from './model/errors.js';
export type { ClusterErrorCode } from './model/errors.js';
export type { ExportOptions } from './client/export/describe.js';
export type {
  ClusterPlan,
  ClusterSpec,
  CloudConfigFile,
  CloudConfigTarget,
  InitialData,
  NodePlan,
  Role,
} from './model/plan/cluster-plan.js';
export { describeData } from './model/plan/initial-data.js';
export { clearStore } from './model/store-adapters/contents.js';
export type { StoreContents } from './model/store-adapters/contents.js';
export { urlsForClients } from './model/status/targets.js';
export {
  hasConnectedLeader,
  hasQuorum,
  membersOf,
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
} from './model/events/events.js';
export type { WatchOptions } from './client/event-reader.js';
export type { HealTarget, NodeAction } from './model/runtime/runtime.js';
export { dashboardTokenVariable } from './model/state/dashboard-address.js';
export type { DashboardIdleMessage } from './daemon/dashboard-listener.js';
export { apiNames } from '@corral/check';
export { isSettled, linksBetween } from './client/node-arguments.js';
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
} from './model/status/missing-nodes.js';
export type { MissingNode, QuorumView } from './model/status/missing-nodes.js';
export { describeVerdict, listSlowNodes, describeTolerance } from './model/status/verdict.js';
export type { NodeProblem } from './model/status/status.js';
export type { UnitStatus } from './model/status/unit-status.js';
export type {
  Stdio,
  FileAccess,
  TailOptions,
  LogSource,
  NodeAccess,
  RunOptions,
  SshTarget,
} from './nodes/access/access.js';
export { copyFiles, packFiles, unpackFiles } from './nodes/access/copy.js';
export { mergeByTime } from './nodes/access/log-lines.js';
export type { LogLine } from './nodes/access/log-lines.js';
export { UnitLogs } from './client/unit-logs.js';
export type { UnitLogsOptions } from './client/unit-logs.js';
export { createFileAccess } from './nodes/access/host-files.js';
export { presetLayouts, constrainNodeCounts } from './model/plan/presets.js';
export { presets } from './model/plan/presets.js';
export type { Preset } from './model/plan/presets.js';
export { hasKey } from './client/store-clients.js';
export { checkServesV3, requireApi } from './model/store-adapters/require-api.js';
export { storeUnit } from './model/store-settings/store-unit.js';
export {
  requestedFailover,
  canUseQuickFailover,
  effectiveFailover,
  failoverModes,
} from './model/store-settings/failover-setting.js';
export { alarmAdvice, clearAlarmCommands, describeAlarms } from './model/status/alarms.js';
export { describeWriteProblems, reportDisks } from './model/status/disks.js';
export type { Alarm, DiskProblem, NodeDamage } from './model/status/status.js';
export { enableV3Command, isV3Requested, servesV3 } from './model/store-settings/v3-setting.js';
export { requestedSettings } from './model/store-settings/requested-settings.js';
export { formatUpCommand } from './model/planner/up-command.js';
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
} from '@corral/check';
export type {
  RegisterWorkload,
  RegisterWorkloadOptions,
  SetWorkload,
  SetWorkloadOptions,
} from '@corral/check/internal';
export type { Schedule } from '@corral/check/internal/check';
export type { FaultReport } from '@corral/check/internal/service';
export type { RunFaultsOptions } from './client/services/run-faults.js';
