// The history of client requests and responses, which is the input of every checker. It is recorded
// by whatever drives the clients: the simulation, a workload on a live cluster, or a test.

/**
 * A key's value as a client saw it, with the store's indexes. An index is 0 if it was not reported,
 * as in a Jepsen register history.
 */
export type KeyVersion = {
  readonly value: string;
  readonly modifiedIndex: number;
  readonly createdIndex: number;
};

/** The operation that a client requested on one key. A compare must have a `prevValue`, a `prevIndex` or both. */
export type Action =
  /**
   * A read. Without `quorum`, the response may be stale, but never older than what the same member has
   * already returned to this client.
   */
  | { readonly kind: 'get'; readonly quorum: boolean }
  /** `isPut` marks a v3 Put, which preserves the createdIndex of an existing key. */
  | { readonly kind: 'set'; readonly value: string; readonly isPut?: true }
  /** A write with prevExist=false. */
  | { readonly kind: 'create'; readonly value: string }
  /** A write with prevExist=true. */
  | { readonly kind: 'update'; readonly value: string }
  | { readonly kind: 'compareAndSwap'; readonly value: string; readonly previous: Precondition }
  | { readonly kind: 'delete' }
  | { readonly kind: 'compareAndDelete'; readonly previous: Precondition };

/**
 * The precondition of a compare. `modifiedIndex` must come from a response in the same history,
 * since a client has no other way to know it.
 */
export type Precondition = { readonly value?: string; readonly modifiedIndex?: number };

/** The outcome of a request, as far as the client knows. */
export type Outcome =
  /**
   * The request succeeded. `node` is the resulting version, or undefined after a delete. `previous`
   * is the version before it, if the response included that.
   */
  | {
      readonly kind: 'ok';
      readonly node: KeyVersion | undefined;
      readonly previous: KeyVersion | undefined;
      /** X-Etcd-Index: the store's index at the time of the response. For a delete, this is the only index. */
      readonly index?: number;
    }
  /**
   * The store evaluated the request and rejected it, changing nothing. Like a read, the response
   * reveals something about the key's state.
   */
  | {
      readonly kind: 'refused';
      readonly reason: 'not-found' | 'exists' | 'compare-failed';
      /** X-Etcd-Index or the error's index: the store's index when it evaluated the request. */
      readonly index: number | undefined;
    }
  /**
   * The request was rejected before the store evaluated it. It is known to have had no effect, and
   * reveals nothing about the state.
   */
  | { readonly kind: 'not-taken' }
  /**
   * The outcome is unknown, after a timeout or a lost connection. The request may have taken
   * effect, may take effect later, or may never take effect.
   */
  | { readonly kind: 'unknown' };

/**
 * One request. Each client has at most one request in flight. After an unknown outcome or a
 * reconnect, the client must switch to a new client ID, because non-quorum reads are checked per
 * client and member.
 */
export type Operation = {
  readonly client: number;
  /** The member that received the request. Non-quorum reads are checked per client and member. */
  readonly node?: string;
  readonly key: string;
  readonly action: Action;
  /** When the request was sent, in milliseconds on a single monotonic clock. May be fractional. */
  readonly invokedAt: number;
  /** When the response arrived, or undefined if there was no response. */
  readonly returnedAt: number | undefined;
  readonly outcome: Outcome;
};

/** A cluster event during the run, such as a fault, its healing, or an election. It starts at the time `at`. */
export type TimelineEvent = {
  readonly at: number;
  /** The end time. Undefined for an instantaneous event. */
  readonly until?: number;
  readonly kind: 'fault' | 'election' | 'membership' | 'note';
  readonly text: string;
  /**
   * For a fault, the nodes that it affected. For a note, the nodes on which the systemd unit of the tested
   * service is running again.
   */
  readonly nodes?: readonly string[];
};

/**
 * One client's attempt to take a v3 lock. The client joins the lock's queue by creating a key that
 * is attached to a lease, and the oldest key holds the lock. A guarded write is one that only
 * succeeds while the client's key exists.
 */
export type LockAttempt = {
  readonly client: number;
  /** The lock's name. All keys with this prefix are in its queue. */
  readonly lock: string;
  readonly createRevision: number;
  /** The lease's TTL in milliseconds, as granted by the store. */
  readonly ttl: number;
  /** The revision at which the client saw that its key was the oldest. Undefined if it never acquired the lock. */
  readonly heldFrom?: number;
  /** The revision of the client's last successful write under the lock. */
  readonly lastWrite?: number;
  /** A revision at which the client's key no longer existed, whether it was released or expired. */
  readonly goneFrom?: number;
  /** When the last successful lease renewal was sent. */
  readonly renewedAt: number;
  /** When the client's last attempt to renew the lease ended, successfully or not. */
  readonly leftAt: number;
  /**
   * The last time at which the key is known to have existed. This is when the client sent the last
   * request whose response showed the key.
   */
  readonly seenAt: number;
  /** When the client learned that its key was gone. Undefined if the client released the key itself. */
  readonly goneAt?: number;
};

export type Change = {
  readonly index: number;
  readonly key: string;
  /** The key's new value. Undefined if the key was deleted or expired. */
  readonly value: string | undefined;
};

export type Watcher = {
  readonly name: string;
  /** The watched key. If `recursive` is set, the watch includes all keys below it. */
  readonly key: string;
  readonly recursive: boolean;
  /** The changes in the order received, across all reconnections. */
  readonly changes: readonly Change[];
  /** The first index that the watcher requested. Defaults to the index of its first change. */
  readonly from?: number;
  /**
   * The index up to which the watcher had seen every change when it stopped. Defaults to the index
   * of its last change.
   */
  readonly until?: number;
  /**
   * One entry for each time that the watcher's index had been cleared from the store's event
   * history (error 401).
   */
  readonly cleared?: readonly IndexCleared[];
};

/** A gap in a watch, caused by an index that the store had already discarded. */
export type IndexCleared = {
  /** The index up to which the watcher had seen every change. */
  readonly after: number;
  /** The index at which the watcher resumed. */
  readonly next: number;
  /** Whether a read at the missing revision still succeeded. Only v3 watchers try this. */
  readonly isKept?: boolean;
};

/**
 * The result of comparing one node's own copy of a set with the final read, after the node had time to catch
 * up. `missing` and `extra` are both empty if the two are equal. `failure` says why the copy could not be
 * read.
 */
export type NodeCopy =
  | {
      readonly node: string;
      readonly missing: readonly string[];
      readonly extra: readonly string[];
    }
  | { readonly node: string; readonly failure: string };

export type History = {
  readonly operations: readonly Operation[];
  readonly marks: readonly TimelineEvent[];
  /** If the times were shifted, the time 0 on the recording process's monotonic clock. It is not saved. */
  readonly origin?: number;
  /** The clients' attempts to take locks. Present only if the workload uses locks. */
  readonly holds?: readonly LockAttempt[];
  /** The watchers and the events that they received. Present only if the workload uses watches. */
  readonly watchers?: readonly Watcher[];
  /**
   * The final state of a set workload, in which the clients add IDs to a set. Each operation is then a
   * `create` whose key is the ID. If its outcome is unknown, its `returnedAt` is when the client gave up.
   * `finalRead` has the IDs that were read after the last operation, if that read succeeded. `copies` has one
   * entry for each node whose own copy was requested too.
   */
  readonly set?: { readonly finalRead?: readonly string[]; readonly copies?: readonly NodeCopy[] };
};
