// The entry point `corral` of the npm package: what the user docs show, and the types of those signatures.
export type {
  ApiName,
  DirectedLink,
  Fault,
  FaultKind,
  FaultRecord,
  FaultSpec,
  KeyCount,
  OperationCounts,
  OperationKind,
  OperationMix,
  RegisterWorkload,
  RegisterWorkloadOptions,
  SetWorkload,
  SetWorkloadOptions,
  Workload,
  WorkloadOptions,
} from '@corral/check';
export type { Schedule } from '@corral/check/check';
export type { FaultReport } from '@corral/check/service';
export { Etcd3ApiError } from '@corral/etcd-client/v3';
export type { Etcd3Client } from '@corral/etcd-client/v3';
export { Cluster } from '../client/cluster.js';
export type { WatchOptions } from '../client/event-reader.js';
export type { PendingRequestFault, RequestFaultKind } from '../client/fault-proxy.js';
export type { FaultOptions } from '../client/fault-shorthands.js';
export type { Fleet, FleetWaitOptions } from '../client/fleet/fleet.js';
export type { FleetPlacement, FleetStatus, FleetUnit } from '../client/fleet/units.js';
export type { HealSelector } from '../client/heal-selection.js';
export type { UpgradeOptions } from '../client/rollouts.js';
export type { RunFaultsOptions } from '../client/services/run-faults.js';
export type { ClientOptions, Etcd3ClientOptions } from '../client/store-clients.js';
export type { UpgradeReport } from '../daemon/upgrade/upgrade-nodes.js';
export { ClusterError } from '../model/errors.js';
export type { ClusterErrorCode } from '../model/errors.js';
export type { ClusterEvent, ClusterUpdate, EventHistory } from '../model/events/events.js';
export { readCloudConfig } from '../model/plan/cloud-config.js';
export type {
  CloudConfigFile,
  ClusterPlan,
  ClusterSpec,
  NodePlan,
  Role,
} from '../model/plan/cluster-plan.js';
export type { AddNodeOptions, Progress, UpOptions } from '../model/planner/up-options.js';
export type { NodeAction } from '../model/runtime/runtime.js';
export type { ClusterStatus, NodeProblem, NodeStatus } from '../model/status/status.js';
export type { UnitStatus } from '../model/status/unit-status.js';
export type { NodeAccess, Stdio } from '../nodes/access/access.js';
