// Exports for Corral's other packages. They may change in any release.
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
export { currentRole, isCentral } from './model/status/status.js';
export { addNodesCommand } from './model/status/missing-nodes.js';
export { describeProblems, reportProblems, summarizeProblems } from './model/status/problems.js';
export type { ProblemReport } from './model/status/problems.js';
export { hasProblem } from './model/status/status.js';
export { expandWorkers, roleTargets } from './model/status/targets.js';
export { findNamespaceLimits } from './nodes/process/sandbox/namespaces.js';
export { waitForDaemonResponse } from './client/daemon-client.js';
export { UnresponsiveDaemonError, briefSilenceMsMax } from './daemon/rpc/daemon-wait.js';
export { daemonLiveness } from './daemon/rpc/liveness.js';
export { UnitProbe } from './client/services/unit-probe.js';
export { saveTestLogs } from './testing/save-logs.js';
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
export { listUpOptions } from './model/planner/up-command.js';
export type { ResolvedSpec } from './client/resolve-spec.js';
export { findClusterFile, readClusterFile } from './model/cluster-file/read.js';
export { capabilitiesOf } from './model/runtime/capabilities.js';
export { concurrentStartsMin } from './model/runtime/capacity.js';
export { dockerBooleanFlags } from './nodes/docker/unit-faults/docker-command.js';
export { hostEtcdError, markTemporaryServer, probeHostEtcd } from './nodes/host/host-etcd.js';
