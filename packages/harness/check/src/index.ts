// The package's public API.

// Client workloads
export { Workload } from './workload/workload.js';
export type { StoreAddress, WorkloadOptions } from './workload/options.js';
export type { KeyCount, OperationMix, OperationKind } from './workload/task-generator.js';
export type { OperationCounts } from './workload/recorder.js';
// Store APIs
export { apiNames, storeApis } from './store/store-apis.js';
export type { ApiName } from './store/store-apis.js';
// Faults, timelines and waiting for a cluster
export { linksAmong, linksBetween } from './faults.js';
export { parseFault } from './parse-fault.js';
export type { Fault, FaultKind, FaultRecord, FaultSpec, DirectedLink } from './faults.js';
export { Timeline, describeFault } from './timeline.js';
export type { TimelineEvent } from '@corral/history-checker';
export { ClusterWaiter } from './cluster-waiter.js';
export { suggestQuickFailover } from './store/failover-advice.js';
