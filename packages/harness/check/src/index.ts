// The exports for Corral's other packages.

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
export { RecordingClient } from './workload/recording-client.js';
export type { WaitOptions } from './cluster-waiter.js';
export { IdSequence } from './workload/id-sequence.js';
export type { RegisterWorkloadOptions, SetWorkloadOptions } from './workload/service-options.js';
export { isForService } from './workload/service-options.js';
export type { ServiceWorkload } from './workload/service-workload.js';
export { RegisterWorkload } from './workload/register-workload.js';
export { SetWorkload } from './workload/set-workload.js';
export {
  checkMethodArguments,
  formatArgument,
  unusedArgumentError,
  withArgumentCheck,
} from './arguments/unused-arguments.js';
export { isNodeRef, toNodeName, toNodeNames } from './arguments/node-arguments.js';
export type { NodeRef, NodeRefs } from './arguments/node-arguments.js';
export type { MethodRules, OptionKeys } from './arguments/unused-arguments.js';
