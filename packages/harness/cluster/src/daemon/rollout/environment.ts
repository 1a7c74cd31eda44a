// The dependencies of a rollout: the cluster whose nodes it changes, and its caller.
import type { Clock } from '@corral/kit';
import type { Progress } from '../../model/planner/up-options.js';
import type { NodeHandle } from '../../model/runtime/runtime.js';
import type { ClusterStatus } from '../../model/status/status.js';

export type RolloutEvent = Progress;

/** The debuggers that are attached to the nodes' programs and to the discovery service. */
export interface Debuggers {
  /**
   * Returns the names of the programs that are paused, for example at a breakpoint. A node's etcd is listed
   * under the node's name.
   */
  listPaused(): readonly string[];
  /**
   * Runs `work`, which stops or restarts a node or one `unit`, while the debuggers of that node or unit are
   * disconnected. A paused program ignores SIGTERM, and Node does not exit while a debugger is attached.
   */
  whileDetached<T>(node: string, work: () => Promise<T>, unit?: string): Promise<T>;
}

export type RolloutEnvironment = {
  readonly getHandle: (name: string) => NodeHandle;
  readonly status: () => Promise<ClusterStatus>;
  /**
   * Like `status`, but only queries the etcd members, and reuses the node information from the last
   * `status`. Querying the runtime is slow for container nodes.
   */
  readonly quickStatus: () => Promise<ClusterStatus>;
  /**
   * Whether the node's etcd responds to a read. This is the health check for workers, which have no
   * Raft status.
   */
  readonly isServing: (node: NodeHandle) => Promise<boolean>;
  /**
   * How often the node has been started or stopped by something other than the rollout, such as a
   * fault. Those restarts do not count against the change.
   */
  readonly actionCount: (node: string) => number;
  /** Throws ClusterError E_CONFIG if the node could not boot again, because a mount's source is gone. */
  readonly requireBootable: (node: string) => void;
  readonly debuggers: Debuggers;
  readonly emit: (event: RolloutEvent) => void;
  readonly clock: Clock;
  /**
   * After an abort, no further node is changed. The current node is completed, or rolled back after
   * a short timeout.
   */
  readonly signal: AbortSignal;
};

export type RolloutCaller = Pick<RolloutEnvironment, 'emit' | 'signal'>;

export const pollIntervalMs = 10;
/** A restarted member must catch up within this time, or the change is considered broken. */
export const healthTimeoutMs = 10_000;
