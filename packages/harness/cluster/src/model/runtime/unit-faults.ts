// The interface through which a runtime kills or pauses one unit of a node.

/** A service that has a process or a container. */
export type UnitTarget = {
  readonly name: string;
  readonly containers: readonly string[];
  /** The node's running containers that cannot be attributed to any unit. */
  readonly unknownContainers: readonly string[];
  /** Resolves when the processes have exited. The unit's restart policy then applies. */
  kill(): Promise<void>;
  /** Resolves when the processes have stopped. After a failure, some may still need `resume`. */
  pause(): Promise<void>;
};

export interface UnitFaultControl {
  /** The node must be running. */
  listTargets(): Promise<readonly UnitTarget[]>;
  /** Whether the paused unit has since exited or begun to stop, or its node has gone down. */
  hasEnded(unit: string): Promise<boolean>;
  /** On a paused node, this takes effect when the node resumes. */
  resume(unit: string): Promise<void>;
  /** Resumes the units that a previous daemon paused. Absent if nodes cannot outlive their daemon. */
  adopt?(): Promise<void>;
}
