// What trials see of a cluster. Whoever runs one may know more of it, and gets that back.

export type NodeView = {
  readonly name: string;
  readonly role: 'central' | 'worker';
  readonly state: string;
  readonly clientUrls: readonly string[];
  /** The member's own view; null while it says nothing. */
  readonly raft: {
    readonly role: string;
    readonly term: number;
    readonly applied: number;
    /** It gets the log and does not vote. */
    readonly learner?: true;
  } | null;
  readonly slowToAnswer?: true;
  readonly faults: readonly string[];
};

export type ClusterView = {
  readonly state: 'healthy' | 'degraded' | 'no-quorum' | 'stopped';
  readonly leader: string | null;
  readonly nodes: readonly NodeView[];
  /** Active alarms of the v3 API. */
  readonly alarms?: readonly { readonly alarm: string }[];
};
