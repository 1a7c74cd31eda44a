// The package's public API.

// Client workloads
export { Workload } from './workload/workload.js';
export type { StoreAddress, WorkloadOptions } from './workload/options.js';
export type { KeyCount, OperationMix, OperationKind } from './workload/task-generator.js';
export type { OperationCounts } from './workload/recorder.js';
export { RecordingClient } from './workload/recording-client.js';
export type { NodeClient, RecordingClientOptions } from './workload/recording-client.js';
// Store APIs
export { apiNames, storeApis } from './store/store-apis.js';
export type { ApiName } from './store/store-apis.js';
// Faults, timelines and waiting for a cluster
export { linksAmong, linksBetween } from './faults.js';
export { parseFault } from './parse-fault.js';
export type { Fault, FaultKind, FaultRecord, FaultSpec, DirectedLink } from './faults.js';
export { Timeline, describeFault } from './timeline.js';
export type { TimelineEvent } from '@corral/checker';
export { ClusterWaiter } from './cluster-waiter.js';
export type { MemberRoles } from './cluster-waiter.js';
export { suggestQuickFailover } from './store/failover-advice.js';

// Deprecated aliases for names that earlier releases exported.
export type {
  /** @deprecated Use `TimelineEvent`. */
  TimelineEvent as Mark,
} from '@corral/checker';
export type {
  /** @deprecated Use `OperationMix`. */
  OperationMix as Mix,
  /** @deprecated Use `OperationKind`. */
  OperationKind as WorkKind,
} from './workload/task-generator.js';
export type {
  /** @deprecated Use `OperationCounts`. */
  OperationCounts as Counts,
} from './workload/recorder.js';
export {
  /** @deprecated Use `parseFault`. */
  parseFault as readFault,
} from './parse-fault.js';
export type {
  /** @deprecated Use `DirectedLink`. */
  DirectedLink as LinkName,
} from './faults.js';
export {
  /** @deprecated Use `ClusterWaiter`. */
  ClusterWaiter as Waits,
} from './cluster-waiter.js';
export {
  /** @deprecated Use `suggestQuickFailover`. */
  suggestQuickFailover as quickerWay,
} from './store/failover-advice.js';
