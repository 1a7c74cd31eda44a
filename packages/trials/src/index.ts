// The package's public API.

// Client workloads
export { Workload } from './workload/workload.js';
export type { StoreAddress, WorkloadOptions } from './workload/options.js';
export type { KeyCount, Mix, WorkKind } from './workload/draw.js';
export type { Counts } from './workload/recorder.js';
// Store APIs
export { apiNames, storeApis } from './store/store-apis.js';
export type { ApiName } from './store/store-apis.js';
// Faults, timelines and waiting for a cluster
export { linksAmong, linksBetween } from './faults.js';
export { readFault } from './read-fault.js';
export type { Fault, FaultKind, FaultRecord, FaultSpec, LinkName } from './faults.js';
export { Timeline, describeFault } from './timeline.js';
export type { TimelineEvent } from '@corral/checker';
export { Waits } from './waits.js';
export { quickerWay } from './store/short-limits.js';

// Deprecated aliases for names that earlier releases exported.
export type {
  /** @deprecated Use `TimelineEvent`. */
  TimelineEvent as Mark,
} from '@corral/checker';
