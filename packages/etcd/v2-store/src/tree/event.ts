// An `Event` describes what a command did. The same value is returned to the client and delivered
// to watchers.

export type Action =
  | 'get'
  | 'set'
  | 'create'
  | 'update'
  | 'compareAndSwap'
  | 'delete'
  | 'compareAndDelete'
  | 'expire';

/** A node as clients see it. Keys are full store paths, such as "/1/a". The server strips its prefix. */
export type NodeView = {
  readonly key: string;
  /** Undefined for directories and for the node of a delete or expire event. */
  readonly value: string | undefined;
  readonly dir: boolean;
  /**
   * Epoch milliseconds, or undefined for a permanent node. The remaining TTL is computed when the
   * node is rendered.
   */
  readonly expiration: number | undefined;
  /** The children of a directory, if they were requested. */
  readonly nodes: readonly NodeView[] | undefined;
  readonly modifiedIndex: number;
  readonly createdIndex: number;
};

export type Event = {
  readonly action: Action;
  readonly node: NodeView;
  readonly prevNode: NodeView | undefined;
  /** The store index after the operation. */
  readonly storeIndex: number;
  /** True for a TTL refresh, which is not delivered to watchers. */
  readonly refresh: boolean;
  /** True if the node did not exist before (HTTP 201). */
  readonly created: boolean;
};
