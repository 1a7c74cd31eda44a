// Types of Raft messages and log entries. Encoding them is the host's job. Names follow the Raft
// dissertation: "append" is AppendEntries, and "heartbeat" is an AppendEntries without entries that
// never gets a conflict reply.

declare const brand: unique symbol;

/** A member's ID. The core treats it as an opaque string and sorts it lexicographically. */
export type NodeId = string & { readonly [brand]?: 'NodeId' };
export type Term = number;
/** A position in the log; the first entry has index 1. */
export type Index = number;

/**
 * A single-server membership change (dissertation 4.1).
 * - "add" adds a voter or promotes a learner.
 * - "addLearner" adds a member that receives the log but does not count toward a quorum (4.2.1).
 * - "remove" removes a voter or a learner.
 * - "update" changes only the host's information about a member, which need not be a voter yet.
 */
export type MembershipChange = {
  readonly kind: 'add' | 'remove' | 'update' | 'addLearner';
  readonly node: NodeId;
  /** Host data that is opaque to the core, such as peer addresses. */
  readonly context: Uint8Array;
};

/** A log entry. All kinds share one shape, and only membership entries set `change`. */
export type Entry = {
  readonly index: Index;
  readonly term: Term;
  readonly kind: 'command' | 'empty' | 'membership';
  /** The command's bytes; empty for the other kinds. */
  readonly data: Uint8Array;
  readonly change: MembershipChange | undefined;
};

/** State that must be persisted before any message that depends on it is sent. */
export type HardState = {
  readonly term: Term;
  readonly vote: NodeId | undefined;
  /** The commit index. It must be saved together with new entries, but need not be saved on every change. */
  readonly commit: Index;
};

/** Describes a snapshot. The host manages the snapshot's data. */
export type SnapshotMeta = {
  readonly index: Index;
  readonly term: Term;
  readonly voters: readonly NodeId[];
  /**
   * The learners as of `index`. Omitted if there are none, as in snapshots stored before learners
   * were supported.
   */
  readonly learners?: readonly NodeId[];
};

type Envelope = { readonly from: NodeId; readonly to: NodeId; readonly term: Term };

export type VoteRequest = Envelope & {
  readonly kind: 'voteRequest';
  /**
   * True for a pre-vote, which only asks whether the vote would be granted. `term` is then the term
   * that the candidate would start (9.6).
   */
  readonly preVote: boolean;
  readonly lastIndex: Index;
  readonly lastTerm: Term;
  /** Set if the election is part of a leadership transfer (3.10). Voters then ignore the leader lease. */
  readonly transfer: boolean;
};
export type VoteReply = Envelope & {
  readonly kind: 'voteReply';
  readonly preVote: boolean;
  readonly granted: boolean;
};
export type Append = Envelope & {
  readonly kind: 'append';
  readonly prevIndex: Index;
  readonly prevTerm: Term;
  readonly entries: readonly Entry[];
  readonly commit: Index;
};
export type AppendReply = Envelope & {
  readonly kind: 'appendReply';
  /** True if the follower's log matches the leader's up to `index` and is durable. */
  readonly accepted: boolean;
  /** The last matching index if accepted, or the rejected `prevIndex` otherwise. */
  readonly index: Index;
  /** On rejection, a hint for where the leader should probe next (5.3, backtracking by term). */
  readonly hintIndex: Index;
  readonly hintTerm: Term;
};
export type Heartbeat = Envelope & {
  readonly kind: 'heartbeat';
  /** Capped at the highest index that the follower is known to have. */
  readonly commit: Index;
  /** The latest ReadIndex round that this heartbeat confirms, or 0 for none. */
  readonly readRound: number;
};
export type HeartbeatReply = Envelope & {
  readonly kind: 'heartbeatReply';
  readonly readRound: number;
};
/** Sent by the leader to a follower that needs compacted entries. The host streams the snapshot data. */
export type InstallSnapshot = Envelope & {
  readonly kind: 'snapshot';
  readonly meta: SnapshotMeta;
};
/** Sent by the leader to the target of a leadership transfer (3.10). */
export type TimeoutNow = Envelope & { readonly kind: 'timeoutNow' };

export type Message =
  | VoteRequest
  | VoteReply
  | Append
  | AppendReply
  | Heartbeat
  | HeartbeatReply
  | InstallSnapshot
  | TimeoutNow;

/** State recovered from disk. A new member passes its bootstrap entries here, as if it were restarting. */
export type Recovered = {
  readonly hardState: HardState;
  /** The snapshot that the state machine was restored from, if any. */
  readonly snapshot: SnapshotMeta | undefined;
  /** Durable entries without gaps, starting no later than `snapshot.index + 1`. */
  readonly entries: readonly Entry[];
};
