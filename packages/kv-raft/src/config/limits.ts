// Configurable limits on the requests that a member accepts and the data that it retains.

/** The default and minimum size of the watch history, in events (-watch-history). */
export const defaultWatchHistory = 1_000;

/** The defaults of the -limit-* flags, which tighten etcd's built-in request limits. 0 means no extra limit. */
export const noLimits = {
  /** Size of the request line and headers. */
  headBytes: 0,
  urlBytes: 0,
  headers: 0,
  formBytes: 0,
  valueBytes: 0,
  keyBytes: 0,
  /** Number of path segments in a key. */
  keyDepth: 0,
  /** Number of nodes in one directory listing. */
  nodes: 0,
  /** Number of concurrent watches on this member. */
  watches: 0,
  connectionsPerAddress: 0,
};
export type RequestLimits = Readonly<typeof noLimits>;

/** Limits of the v3 API, with the defaults of etcd's flags. */
export type V3Limits = {
  /** Size quota for keys, values and history (`--quota-backend-bytes`). Above it, only deletions are accepted. */
  readonly storeBytes: number;
  /** Maximum size of a request that is written to the log (`--max-request-bytes`). */
  readonly requestBytes: number;
  /** Maximum number of operations in a transaction (`--max-txn-ops`). */
  readonly txnOperations: number;
  /** Interval between progress notifications on idle watches (`--watch-progress-notify-interval`). */
  readonly watchProgressMs: number;
  /** Requests that take longer than this are counted and logged as slow (`--warning-apply-duration`). */
  readonly slowMs: number;
};

export const defaultV3Limits: V3Limits = {
  storeBytes: 2 * 1024 ** 3,
  requestBytes: 1.5 * 1024 * 1024,
  txnOperations: 128,
  watchProgressMs: 10 * 60 * 1000,
  slowMs: 100,
};

export type AutoCompaction =
  /** Keeps the history of the last `periodMs`. */
  | { readonly mode: 'periodic'; readonly periodMs: number }
  /** Keeps the given number of revisions. */
  | { readonly mode: 'revision'; readonly revisions: number };
