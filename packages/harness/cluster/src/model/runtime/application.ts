// The interface through which a reset takes the user's programs on a node back to their first start.

/** All methods throw ClusterError E_FAILED. */
export interface ApplicationControl {
  /** Stops the user's units, including fleet's, and all containers. fleet starts none until `start`. */
  stop(): Promise<void>;
  /** Spares a disk that holds etcd's data. */
  emptyDisks(): Promise<void>;
  /** Applies the cloud-config as a boot does, and starts what `stop` has stopped. Call it even if `stop` failed. */
  start(): Promise<void>;
}
