// The part of a cluster's interface that a check needs.
import type { FaultSpec } from '../faults.js';
import type { ClusterView } from '../cluster-view.js';
import type { ClusterWaiter } from '../cluster-waiter.js';
import type { InjectOptions } from '../inject-options.js';
import type { WorkloadOptions } from '../workload/options.js';
import type { Workload } from '../workload/workload.js';

export interface CheckedCluster {
  readonly waitFor: Pick<ClusterWaiter<ClusterView>, 'converged'>;
  heal(): Promise<unknown>;
  workload(options: WorkloadOptions): Workload;
}

/** A cluster into which Corral can inject faults itself. */
export interface BreakableCluster extends CheckedCluster {
  readonly waitFor: Pick<ClusterWaiter<ClusterView>, 'converged' | 'healthy'>;
  /** Resolves when no election is in progress, or after `withinMs`. */
  settle(options: {
    readonly withinMs: number;
    readonly signal?: AbortSignal | undefined;
  }): Promise<ClusterView>;
  /** Injects a fault, and resolves when it is active. The fault heals by itself after `options.forMs`. */
  inject(fault: FaultSpec, options: InjectOptions): Promise<unknown>;
}
