// The interface through which a reset takes the user's programs on a node back to their first start.

/** A directory on a disk from `--disk` that a reset did not empty, because it holds the data of `owner`. */
export type SparedData = {
  readonly node: string;
  readonly disk: string;
  /** Equals `disk` if the whole disk was spared. */
  readonly path: string;
  readonly owner: 'docker' | 'etcd';
};

/** All methods throw ClusterError E_FAILED. */
export interface ApplicationControl {
  /** Changes nothing. Throws if emptying a disk would break something that uses it. Call it before `stop`. */
  checkDisks(): Promise<void>;
  /** Stops the user's units, including fleet's, and all containers. fleet starts none until `start`. */
  stop(): Promise<void>;
  /** Spares the data of etcd and Docker, and returns where it is. Bind mounts work again after `start`. */
  emptyDisks(): Promise<readonly SparedData[]>;
  /** Applies the cloud-config as a boot does, and starts what `stop` has stopped. Call it even if `stop` failed. */
  start(): Promise<void>;
}
