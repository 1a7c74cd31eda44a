// `Ready` describes the effects that the core asks its host to perform.
//
// For every Ready, the host must do the following, in order:
//   1. Send `messages` immediately. They do not depend on anything that this Ready saves.
//   2. Persist `snapshot`, `entries` and `hardState`. Saves may be batched but never reordered.
//      All parts of a Ready must become durable atomically, including `hardState.commit`
//      whenever there are entries.
//   3. Apply `committed` to the state machine, in order. These entries are already durable.
//   4. Serve each of `reads` once the state machine has applied its index.
//   5. Once this Ready and all earlier ones are durable, call `saved(ready.number)`, then send
//      `messagesAfterSave`.
// Several Readys may be between steps 2 and 5 at once. Calls to `saved` must be in order, and one
// call may cover several Readys.

import type { Entry, HardState, Index, Message, NodeId, SnapshotMeta, Term } from './messages.js';

export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader';

/** A read that a quorum has confirmed. It can be served once `index` is applied. */
export type ReadState = { readonly id: number; readonly index: Index };

/** A read that cannot be confirmed because leadership was lost. The host must retry it. */
export type FailedRead = { readonly id: number };

/** Asks the host to call `wake(token)` after `afterMs`. A newer request replaces an older one. */
export type WakeRequest = { readonly afterMs: number; readonly token: number };

export type Ready = {
  /** Sequence number of this Ready, to be passed to `saved`. */
  readonly number: number;
  readonly hardState: HardState | undefined;
  /** Entries to append. If the first overwrites an existing index, all later existing entries are discarded. */
  readonly entries: readonly Entry[];
  /** A snapshot to install in place of the whole log and state. The host has already received its data. */
  readonly snapshot: SnapshotMeta | undefined;
  readonly messages: readonly Message[];
  readonly messagesAfterSave: readonly Message[];
  readonly committed: readonly Entry[];
  readonly reads: readonly ReadState[];
  readonly failedReads: readonly FailedRead[];
  /** Set when role, term, vote or known leader changed. */
  readonly soft: SoftState | undefined;
  readonly wake: WakeRequest | undefined;
  /**
   * True if this Ready must be synced to disk: it has entries or a snapshot, changes the term or
   * vote, or commits a membership change. Other changes of the commit index need no sync.
   */
  readonly mustSync: boolean;
};

export type SoftState = {
  readonly role: Role;
  readonly term: Term;
  /** The member that this one voted for in the current term. A candidate votes for itself. */
  readonly vote: NodeId | undefined;
  readonly leader: NodeId | undefined;
};

/** The rejection of a proposal, read or leadership transfer. The node's state is unchanged. */
export type Rejection = {
  readonly ok: false;
  readonly reason:
    | 'not-leader'
    | 'transferring'
    | 'too-much-uncommitted'
    | 'change-pending'
    | 'no-entry-in-term'
    | 'not-a-voter'
    | 'already-a-voter'
    | 'last-voter';
  readonly leader: NodeId | undefined;
};

export type AcceptedProposal = { readonly ok: true; readonly index: Index; readonly term: Term };

export type ProgressStatus = {
  readonly match: Index;
  readonly next: Index;
  readonly state: 'probe' | 'replicate' | 'snapshot';
  readonly inflight: number;
  readonly recentlyActive: boolean;
};

/** A point-in-time copy of the node's state, for diagnostics and tests. */
export type Status = {
  readonly id: NodeId;
  readonly role: Role;
  readonly term: Term;
  readonly vote: NodeId | undefined;
  readonly leader: NodeId | undefined;
  readonly commit: Index;
  /** The highest index returned in `Ready.committed`. */
  readonly applied: Index;
  readonly firstIndex: Index;
  readonly lastIndex: Index;
  /** The highest index known to be durable on this member. */
  readonly stableIndex: Index;
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
  readonly progress: ReadonlyMap<NodeId, ProgressStatus>;
  readonly transferee: NodeId | undefined;
  readonly pendingChange: Index | undefined;
};
