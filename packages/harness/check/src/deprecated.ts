// Names that earlier releases of `@corral/trials` exported.
export type {
  /** @deprecated Use `TimelineEvent`. */
  TimelineEvent as Mark,
} from '@corral/history-checker';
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
