// Exports for Corral's other packages. They may change in any release.
export { RecordingClient } from './workload/recording-client.js';
export type { NodeClient, RecordingClientOptions } from './workload/recording-client.js';
export type { MemberRoles } from './cluster-waiter.js';
export { IdSequence } from './workload/id-sequence.js';
export type { RegisterWorkloadOptions, SetWorkloadOptions } from './workload/service-options.js';
export { isForService } from './workload/service-options.js';
export type { ServiceWorkload } from './workload/service-workload.js';
export { RegisterWorkload } from './workload/register-workload.js';
export { SetWorkload } from './workload/set-workload.js';
export type { WaitOptions } from './cluster-waiter.js';
export {
  checkMethodArguments,
  formatArgument,
  unusedArgumentError,
  withArgumentCheck,
} from './arguments/unused-arguments.js';
export { isNodeRef, toNodeName, toNodeNames } from './arguments/node-arguments.js';
export type { NodeRef, NodeRefs } from './arguments/node-arguments.js';
export type { MethodRules, OptionKeys } from './arguments/unused-arguments.js';
