// The interface between the HTTP handlers and the server. Handlers deal with HTTP and JSON, and the
// backend with Raft, the log and membership. Times are in milliseconds.
import type { Command, CommandResult, Store } from '@corral/v2-store';
import type { AuthState } from '../../auth/auth-state.js';
import type { FailoverMode } from '../../config/failover.js';
import type { V3Command } from '../../disk/request-codec.js';

/** The store prefix of user keys. etcd's cluster data is under "/0", and auth data under "/2". */
export const keysPrefix = '/1';
export const clusterPrefix = '/0';

export type Member = {
  /** Hexadecimal, without leading zeros. */
  readonly id: string;
  /** Empty until the member has started. */
  readonly name: string;
  /** Sorted. */
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  /** True for a member that receives the log but does not vote. */
  readonly isLearner?: boolean;
};

/** The reason why a request did not produce a result. The v2 API reports `E_RAFT_*` failures as error code 300. */
export type RequestFailure =
  | 'E_RAFT_TIMEOUT'
  | 'E_RAFT_TIMEOUT_LEADER_FAILED'
  | 'E_RAFT_TIMEOUT_CONNECTION_LOST'
  | 'E_RAFT_NO_LEADER'
  /** The request timed out before there was a leader to send it to. */
  | 'E_RAFT_NEVER_SENT'
  /** The request was dropped because this member is transferring its leadership. */
  | 'E_RAFT_DROPPED'
  /** The leader changed while a read was in flight. */
  | 'E_RAFT_LEADER_CHANGED'
  | 'E_RAFT_STOPPED'
  /** This member was removed from the cluster, and the request will never be applied. */
  | 'E_RAFT_REMOVED'
  | 'E_RAFT_CANCELLED'
  | 'E_RAFT_TOO_MANY_REQUESTS'
  | 'E_DISK_FULL'
  /** The request is a v3 command or a learner change, and some members are too old to support it. */
  | 'E_V3_MEMBERS';

export type ProposalOutcome =
  /** `answer` is the result from the state machine that applied the request. */
  | { readonly ok: true; readonly answer: unknown }
  | {
      readonly ok: false;
      readonly failure: RequestFailure;
      /** For `E_V3_MEMBERS`, names the members that lack v3 support. */
      readonly message?: string | undefined;
    };

export type WriteOutcome = CommandResult | { readonly ok: false; readonly failure: RequestFailure };

export type MemberRejection =
  | { readonly kind: 'id-exists' }
  | { readonly kind: 'peer-url-exists' }
  | { readonly kind: 'not-found' }
  | { readonly kind: 'removed' }
  /** The change failed the strict reconfig check, or would lose quorum. `reason` has the details. */
  | { readonly kind: 'unsafe'; readonly reason: string }
  /** The strict reconfig check found too few connected members. `reason` has the numbers. */
  | { readonly kind: 'unhealthy'; readonly reason: string }
  | { readonly kind: 'learner'; readonly problem: LearnerProblem }
  | {
      readonly kind: 'failed';
      readonly failure: RequestFailure;
      readonly message?: string;
    };

export type LearnerProblem =
  /** The learner limit (one by default) has been reached. */
  | 'too-many'
  /** The member to promote is already a voter. */
  | 'votes-already'
  /** The learner has not started, or lags too far behind the leader's log. */
  | 'not-ready';

export type MemberOutcome =
  | { readonly ok: true; readonly member: Member }
  | { readonly ok: false; readonly refusal: MemberRejection };

export type RaftSummary = {
  readonly term: number;
  readonly appliedIndex: number;
  readonly commitIndex: number;
  readonly lastIndex: number;
  readonly leaderId: string | undefined;
  /** How long there has been no leader, or 0 if there is one. */
  readonly leaderlessMs: number;
  readonly role: 'leader' | 'follower' | 'candidate';
};

export type FollowerStats = {
  readonly id: string;
  readonly latency: {
    readonly current: number;
    readonly average: number;
    readonly standardDeviation: number;
    readonly minimum: number;
    readonly maximum: number;
  };
  readonly counts: { readonly fail: number; readonly success: number };
};

export type SelfStats = {
  readonly name: string;
  readonly id: string;
  readonly startTime: number;
  readonly leaderSince: number | undefined;
  readonly recvAppendRequestCnt: number;
  readonly sendAppendRequestCnt: number;
  readonly recvPkgRate: number;
  readonly recvBandwidthRate: number;
  readonly sendPkgRate: number;
  readonly sendBandwidthRate: number;
};

export interface Backend {
  readonly clusterId: string;
  readonly memberId: string;
  /** Read-only access for local GETs and watches. Never call `apply` on it. */
  readonly store: Store;
  /** This member's view of the users and roles. */
  readonly auth: AuthState;
  readonly failover: FailoverMode;
  readonly versions: { readonly server: string; readonly cluster: string | undefined };
  readonly raft: RaftSummary;
  /** It takes a search of the log, so it is not part of `raft`, which every response reads. */
  readonly committedTerm?: { readonly term: number; readonly firstIndex: number } | undefined;
  readonly isLearner: boolean;
  /**
   * Whether this member has applied the log that it recovered at startup. Also true if the
   * committed entries are applied, and no leader has confirmed the remaining ones within an
   * election timeout.
   */
  readonly caughtUp: boolean;
  /** Whether this member has confirmed, since it started, that its name and client URLs are published. */
  readonly isPublished: boolean;
  /** Proposes a command. Resolves once it is applied on this member, or with a failure after the timeout. */
  write(command: Command): Promise<WriteOutcome>;
  /**
   * Like `write`, for a v3 command. Resolves with the result of the v3 state machine. The command
   * is applied only once, even if it is proposed several times.
   */
  writeV3(command: V3Command): Promise<ProposalOutcome>;
  /** Resolves when this member has applied everything that was acknowledged before the call. */
  readBarrier(): Promise<
    { readonly ok: true } | { readonly ok: false; readonly failure: RequestFailure }
  >;
  /** Like `readBarrier`, but for the v3 API. etcd handles leader loss differently for v2 and v3 reads. */
  readBarrierV3(): ReturnType<Backend['readBarrier']>;
  /** Returns the members, sorted by numeric ID. */
  members(): readonly Member[];
  leader(): Member | undefined;
  addMember(peerUrls: readonly string[]): Promise<MemberOutcome>;
  addLearner(peerUrls: readonly string[]): Promise<MemberOutcome>;
  promoteMember(id: string): Promise<MemberOutcome>;
  removeMember(id: string): Promise<MemberOutcome>;
  updateMember(id: string, peerUrls: readonly string[]): Promise<MemberOutcome>;
  isRemoved(id: string): boolean;
  /**
   * Returns the state of the connection to a peer: the time at which it connected, `ended` if its
   * process has exited, or `silent` if it is unresponsive for an unknown reason.
   */
  linkTo(id: string): number | 'silent' | 'ended';
  /**
   * Transfers leadership to a member. Resolves to false if this member is not the leader, or if the
   * target was not ready in time.
   */
  moveLeader(id: string): Promise<boolean>;
  selfStats(): SelfStats;
  followerStats(): readonly FollowerStats[];
  /** Counters and gauges for /debug/vars and /metrics, by metric name. */
  counters(): ReadonlyMap<string, number>;
  /** etcd's "raft.status" variable, for /debug/vars. */
  raftStatus(): Readonly<Record<string, unknown>>;
  setLogLevel(level: 'debug' | 'info' | 'warn' | 'error'): void;
}
