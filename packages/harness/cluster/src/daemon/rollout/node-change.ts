// The interface of a change that a rollout makes to each node: how to apply it, how to undo it, and
// how to name it in messages.
import type { ClusterErrorCode } from '@corral/kit';
import type { NodeHandle, NodeState } from '../../model/runtime/runtime.js';
import type { NodeStatus } from '../../model/status/status.js';
import type { Role } from '../../model/plan/cluster-plan.js';

/** A short identifier of the code or system on a node. Null means the installed one. */
export type Version = string | null;

export interface NodeChange {
  /** Names the change in messages, including the new version. */
  readonly title: string;
  /** What is being changed, for messages. */
  readonly noun: 'code' | 'system' | 'configuration';
  /** The error code to use if the change makes a node less healthy. */
  readonly errorCode: ClusterErrorCode;
  readonly version: Version;
  /** Limits the change to the nodes that now have this role, unless nodes are named. */
  readonly role?: Role | undefined;
  /** The unit that is restarted and must then keep running. Undefined if nothing is restarted. */
  readonly unit: string | undefined;
  /** The unit in which the changed program runs, if that is not `unit`. */
  readonly bootUnit?: string | undefined;
  /** How long a node must stay healthy before the rollout moves on. */
  readonly minHealthyMs: number;
  /** Set if the entire node reboots. The units that were running must then not fail. */
  readonly rebootsNode?: boolean;
  /** Set if `unit` does not serve after the change, because its program waits for a debugger. */
  readonly leavesUnitDown?: boolean;
  /** Whether changing the node may bring a missing quorum back. The rollout then does not require one. */
  mayRestoreQuorum?(node: NodeStatus): boolean;
  /** Returns the reason why the change does not apply to a running node, or undefined if it applies. */
  skipReason(node: NodeStatus): string | undefined;
  getVersion(node: NodeHandle): Version;
  isAppliedTo(node: NodeHandle): boolean;
  /** Waits until the node may be changed. Returns false if the wait was aborted. */
  prepare?(node: NodeHandle): Promise<boolean>;
  /**
   * Installs the change and restarts whatever needs it. Returns undefined if the rollout should
   * wait for that restart, and otherwise a short note such as "applies at the next boot".
   */
  apply(
    node: NodeHandle,
    state: NodeState,
    units: NodeStatus['units'],
  ): Promise<string | undefined>;
  /** Restores what the node had before `apply`, and makes the node run it. */
  undo(node: NodeHandle): Promise<void>;
  /** Called for each changed node once it has reached its final state. */
  finish?(node: NodeHandle, isHealthy: boolean): Promise<void>;
}
