// The exports for Corral's other packages.
export { Cluster } from './client/cluster.js';
export { requireStarted } from './client/require-started.js';
export { hasUserPrograms } from './model/planner/unit-programs.js';
export {
  closeOutputsWhenDrained,
  rethrowSpawnError,
  runWithStdio,
  runOnHost,
} from './nodes/access/run-on-host.js';
export { chooseRuntime, defaultRuntime } from './nodes/choose-runtime.js';
export type { ChosenRuntime } from './nodes/choose-runtime.js';
export { waitForDaemonResponse, waitForPendingShutdown } from './client/daemon-client.js';
export { killAsLeader } from './daemon/controller/kill-as-leader.js';
export { listMemberLinks } from './daemon/controller/member-links.js';
export {
  collectGarbage,
  recoverClusters,
  removeAbandonedClusters,
} from './client/garbage-collection.js';
export type { Garbage } from './client/garbage-collection.js';
export type { UnknownClusterDetails } from './client/unknown-cluster.js';
export { mountPoints } from './model/state/mounts.js';
export { explainDirError } from './model/state/directory-errors.js';
export { chooseTempDir, homeAllowsPrograms } from './model/state/temp-dir.js';
export { removeTempDir } from '@corral/kit/temporary';
export { requireRelayedLinks } from './model/plan/bare-limits.js';
export type {
  CloudConfigFile,
  ClusterPlan,
  ClusterSpec,
  NodePlan,
  RuntimeKind,
} from './model/plan/cluster-plan.js';
export { supportedRequestFaultKinds } from './model/runtime/request-faults.js';
export type { RequestFaultSpec, RequestFaultStatus } from './model/runtime/request-faults.js';
export { createRequestFaultClient } from './client/request-fault-client.js';
export { localPortError, requireLocalPorts, bindLocalPort } from './nodes/host/local-port.js';
export { findInstallation } from './model/installation/installation.js';
export type { RequestFaultClient } from './client/request-fault-client.js';
export type { FaultOptions } from './client/fault-shorthands.js';
export type { Fleet } from './client/fleet/fleet.js';
export type { FleetPlacement, FleetStatus, FleetUnit } from './client/fleet/units.js';
export type { Progress, UpOptions } from './model/planner/up-options.js';
export type { DevOptions } from './client/rollouts.js';
export type { CodeRolloutReport } from './daemon/dev/code-rollout.js';
export type { UpgradeReport } from './daemon/upgrade/upgrade-nodes.js';
export type { PlannedNode, UpgradePlan } from './daemon/upgrade/upgrade-plan.js';
export { readCloudConfig } from './model/plan/cloud-config.js';
export { ClusterError, exitCodes } from './model/errors.js';
export { describeData } from './model/plan/initial-data.js';
export { clearStore } from './model/store-adapters/contents.js';
export { expandWorkers, roleTargets, urlsForClients } from './model/status/targets.js';
export {
  currentRole,
  hasConnectedLeader,
  hasProblem,
  isCentral,
  membersOf,
  votersOf,
  withExternalVoters,
} from './model/status/status.js';
export type { ClusterStatus, DiskProblem, NodeStatus } from './model/status/status.js';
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
  addNodesCommand,
  explainAbsent,
  explainMissing,
  formatAge,
  nameFlag,
} from './model/status/missing-nodes.js';
export type { QuorumView } from './model/status/missing-nodes.js';
export { describeVerdict, listSlowNodes, describeTolerance } from './model/status/verdict.js';
export type { Stdio, TailOptions, NodeAccess } from './nodes/access/access.js';
export { copyFiles, packFiles, unpackFiles } from './nodes/access/copy.js';
export { mergeByTime } from './nodes/access/log-lines.js';
export type { LogLine } from './nodes/access/log-lines.js';
export { UnitLogs } from './client/unit-logs.js';
export type { UnitLogsOptions } from './client/unit-logs.js';
export { createFileAccess } from './nodes/access/host-files.js';
export { hasKey } from './client/store-clients.js';
export { checkServesV3, requireApi } from './model/store-adapters/require-api.js';
export { storeUnit } from './model/store-settings/store-unit.js';
export { canUseQuickFailover } from './model/store-settings/failover-setting.js';
export { alarmAdvice, clearAlarmCommands } from './model/status/alarms.js';
export { describeWriteProblems, reportDisks } from './model/status/disks.js';
export { enableV3Command, servesV3 } from './model/store-settings/v3-setting.js';
export { requestedSettings } from './model/store-settings/requested-settings.js';
export { formatUpCommand, listUpOptions } from './model/planner/up-command.js';
export type { ClientOptions } from './client/store-clients.js';
export type {
  ApiName,
  DirectedLink,
  Fault,
  FaultKind,
  FaultRecord,
  OperationCounts,
  Workload,
  WorkloadOptions,
} from '@corral/check';
export type { Schedule } from '@corral/check/check';
export {
  findProxyVariable,
  noProxyChanges,
  noProxyWithoutNodes,
  withNoProxy,
} from './client/no-proxy.js';
export { listPublishedVariables, publishedPortPrefix } from './client/published-variables.js';
export type { Environment } from './model/runtime/provider.js';
export {
  findProject,
  listComposeClusters,
  listProjectClusters,
  readProjectName,
} from './model/cluster-file/project.js';
export type { Project } from './model/cluster-file/project.js';
export { relateToFile, withProjectIdentity } from './model/cluster-file/project-identity.js';
export { measureRuntimeData } from './client/runtime-data.js';
export { isWithin } from './model/mounts/path-overlap.js';
export { describeProblems, reportProblems, summarizeProblems } from './model/status/problems.js';
export { findNamespaceLimits } from './nodes/process/sandbox/namespaces.js';
export { UnresponsiveDaemonError, briefSilenceMsMax } from './daemon/rpc/daemon-wait.js';
export { daemonLiveness } from './daemon/rpc/liveness.js';
export { UnitProbe } from './client/services/unit-probe.js';
export { saveTestLogs } from './testing/save-logs.js';
export { collectRaftTrace, explainMissingRaftTrace } from './client/raft-trace.js';
export { exportLogs } from './client/log-export/export-logs.js';
export { formatDiskSize } from './model/plan/disk-size.js';
export { loadImages } from './client/load-images.js';
export { buildPrograms } from './client/dev/cluster-code.js';
export { runsOn, selectComponents } from './model/installation/components.js';
export { isBuildCurrent, listOutdatedCode } from './client/dev/outdated-code.js';
export { planMove } from './client/move-project.js';
export { applyUp, planUp } from './client/up-changes.js';
export type { UpChanges } from './client/up-changes.js';
export { describeClientNetwork } from './client/client-network.js';
export { listValues } from './model/cluster-file/cluster-file.js';
export type { ClusterFile } from './model/cluster-file/cluster-file.js';
export { explainSource, resolveSpec, withComposeProject } from './client/resolve-spec.js';
export type { ComposeContainer } from './model/plan/compose-plan.js';
export type { ResolvedSpec } from './client/resolve-spec.js';
export { findClusterFile, readClusterFile } from './model/cluster-file/read.js';
export { capabilitiesOf } from './model/runtime/capabilities.js';
export { concurrentStartsMin } from './model/runtime/capacity.js';
export { dockerBooleanFlags } from './nodes/docker/unit-faults/docker-command.js';
export { hostEtcdError, markTemporaryServer, probeHostEtcd } from './nodes/host/host-etcd.js';
