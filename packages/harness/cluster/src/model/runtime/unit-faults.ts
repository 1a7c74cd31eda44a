// The interface through which a runtime kills or pauses one unit of a node.

/** A service that a fault can kill or pause, because it has a process or a container. */
export type UnitTarget = {
  readonly name: string;
  readonly containers: readonly string[];
  /** The node's running containers that cannot be attributed to any unit. */
  readonly unknownContainers: readonly string[];
  /** Kills the unit's processes, and resolves when they have exited. The unit's restart policy then applies. */
  kill(): Promise<void>;
  /**
   * Pauses the unit's processes, and resolves when they have stopped. If the call fails, some processes may be
   * paused anyway, and need `UnitFaultControl.resume`.
   */
  pause(): Promise<void>;
};

export interface UnitFaultControl {
  /** Lists the services that can be killed or paused. The node must be running. */
  listTargets(): Promise<readonly UnitTarget[]>;
  /** Whether the paused unit has since exited or begun to stop, or its node has gone down. */
  hasEnded(unit: string): Promise<boolean>;
  /** Resumes a paused unit. On a paused node, this takes effect when the node resumes. */
  resume(unit: string): Promise<void>;
  /** Resumes the units that a previous daemon paused. Absent if nodes cannot outlive their daemon. */
  adopt?(): Promise<void>;
}
