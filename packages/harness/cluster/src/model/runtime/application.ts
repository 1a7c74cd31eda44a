// The interface through which a cluster reset returns the user's programs on a node to their initial state.

/** A directory on a disk from `--disk` that a reset did not empty, because it holds the data of `owner`. */
export type PreservedDir = {
  readonly node: string;
  readonly disk: string;
  /** The directory that was kept. It equals `disk` if the whole disk was kept. */
  readonly path: string;
  readonly owner: 'docker' | 'etcd';
};

/**
 * Stops and restarts the user's programs on one node, and empties its disks. All methods throw ClusterError
 * E_FAILED.
 */
export interface ApplicationControl {
  /** Throws if emptying a disk would break something that uses it. Changes nothing. Call this before `stop`. */
  checkDisks(): Promise<void>;
  /**
   * Stops all containers and the user's units, including fleet units. fleet starts no unit until `start` is
   * called.
   */
  stop(): Promise<void>;
  /**
   * Deletes the files on the disks and in shared volumes, except for the data of etcd and Docker, and returns the
   * directories that were kept. Bind mounts work again after `start`.
   */
  emptyDisks(): Promise<readonly PreservedDir[]>;
  /** Applies the cloud-config as a boot does, and starts what `stop` has stopped. Call it even if `stop` failed. */
  start(): Promise<void>;
}
