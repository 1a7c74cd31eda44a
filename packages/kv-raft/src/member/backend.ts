// The seam between the HTTP handlers and the server: what a request can ask for. Handlers know
// HTTP and JSON; the backend knows Raft, the log and membership. Times are milliseconds.
import type { Command, CommandResult, Store } from '@corral/store';
import type { AuthState } from '../auth/auth-state.js';
import type { Failover } from '../config/failover.js';
import type { V3Command } from '../disk/request-codec.js';

/** Users' keys live below this prefix of the store; etcd's own data below "/0", auth's "/2". */
export const keysPrefix = '/1';
export const clusterPrefix = '/0';

export type Member = {
  /** Hex without leading zeros. */
  readonly id: string;
  /** '' until the member has started. */
  readonly name: string;
  /** Sorted. */
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  /** Set for one that gets the log and does not vote. */
  readonly isLearner?: boolean;
};

/** Why a request got no answer from the store. `E_RAFT_*` become error code 300. */
export type RequestFailure =
  | 'E_RAFT_TIMEOUT'
  | 'E_RAFT_TIMEOUT_LEADER_FAILED'
  | 'E_RAFT_TIMEOUT_CONNECTION_LOST'
  | 'E_RAFT_NO_LEADER'
  /** No leader was there for it in all its time. */
  | 'E_RAFT_NEVER_SENT'
  /** This member leads, and is handing leadership over. */
  | 'E_RAFT_DROPPED'
  /** A read was on its way when another leader appeared. */
  | 'E_RAFT_LEADER_CHANGED'
  | 'E_RAFT_STOPPED'
  /** This member was removed from the cluster, and the request will never happen. */
  | 'E_RAFT_REMOVED'
  | 'E_RAFT_CANCELLED'
  | 'E_RAFT_TOO_MANY_REQUESTS'
  | 'E_DISK_FULL'
  /** A command of the v3 API, which not all members understand. */
  | 'E_V3_MEMBERS';

export type ProposalOutcome =
  /** With what the machine gave that the request is for. */
  | { readonly ok: true; readonly answer: unknown }
  | {
      readonly ok: false;
      readonly failure: RequestFailure;
      /** More than the failure tells: which members are behind. */
      readonly message?: string | undefined;
    };

export type WriteOutcome = CommandResult | { readonly ok: false; readonly failure: RequestFailure };

/** Why a membership change was refused. */
export type MemberRefusal =
  | { readonly kind: 'id-exists' }
  | { readonly kind: 'peer-url-exists' }
  | { readonly kind: 'not-found' }
  | { readonly kind: 'removed' }
  /** Strict reconfig check or a change that would lose quorum; the text says why. */
  | { readonly kind: 'unsafe'; readonly reason: string }
  /** Strict reconfig check: too few members are connected; the text says how many. */
  | { readonly kind: 'unhealthy'; readonly reason: string }
  | { readonly kind: 'learner'; readonly problem: LearnerProblem }
  | {
      readonly kind: 'failed';
      readonly failure: RequestFailure;
      /** More than the failure tells. */
      readonly message?: string;
    };

export type LearnerProblem =
  /** There may be one at a time. */
  | 'too-many'
  /** The member that is to be promoted votes already. */
  | 'votes-already'
  /** It has not started, or lacks too much of the leader's log. */
  | 'not-ready';

export type MemberOutcome =
  | { readonly ok: true; readonly member: Member }
  | { readonly ok: false; readonly refusal: MemberRefusal };

export type RaftView = {
  readonly term: number;
  readonly appliedIndex: number;
  readonly commitIndex: number;
  readonly leaderId: string | undefined;
  /** For how long there has been no leader; 0 while there is one. */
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
  /** Read access for plain GETs and watches. Never call `apply` on it. */
  readonly store: Store;
  /** Users and roles as this member knows them. */
  readonly auth: AuthState;
  readonly failover: Failover;
  readonly versions: { readonly server: string; readonly cluster: string | undefined };
  readonly raft: RaftView;
  /** This member gets the log and does not vote. */
  readonly isLearner: boolean;
  /**
   * The log that was there at start is applied; or as far as it is known to be committed, when no
   * leader has told of the rest within an election time-out.
   */
  readonly caughtUp: boolean;
  /** The cluster has held this member's name and client URLs in this life. */
  readonly isPublished: boolean;
  /** Proposes; resolves when applied on this member, or with a failure after the time-out. */
  write(command: Command): Promise<WriteOutcome>;
  /**
   * The same for a command of the v3 API, with the answer of its machine. However often it is proposed on
   * its way, it counts once.
   */
  writeV3(command: V3Command): Promise<ProposalOutcome>;
  /** Resolves when this member has applied everything that was acknowledged before the call. */
  readBarrier(): Promise<
    { readonly ok: true } | { readonly ok: false; readonly failure: RequestFailure }
  >;
  /** The same for the v3 API, whose reads etcd fails in other ways. */
  readBarrierV3(): ReturnType<Backend['readBarrier']>;
  /** Sorted by numeric id. */
  members(): readonly Member[];
  leader(): Member | undefined;
  addMember(peerUrls: readonly string[]): Promise<MemberOutcome>;
  /** Adds one that gets the log and does not vote. */
  addLearner(peerUrls: readonly string[]): Promise<MemberOutcome>;
  /** Lets a learner vote. */
  promoteMember(id: string): Promise<MemberOutcome>;
  removeMember(id: string): Promise<MemberOutcome>;
  updateMember(id: string, peerUrls: readonly string[]): Promise<MemberOutcome>;
  isRemoved(id: string): boolean;
  /** Since when another member is connected. Without a connection: `ended`: its process has; `silent`: nobody knows. */
  linkTo(id: string): number | 'silent' | 'ended';
  /** Lets another member lead. False: this one does not lead, or the other was not ready in time. */
  moveLeader(id: string): Promise<boolean>;
  selfStats(): SelfStats;
  followerStats(): readonly FollowerStats[];
  /** Plain facts for /debug/vars and /metrics, by metric name. */
  counters(): ReadonlyMap<string, number>;
  /** For /debug/vars: etcd's "raft.status". */
  raftStatus(): Readonly<Record<string, unknown>>;
  setLogLevel(level: 'debug' | 'info' | 'warn' | 'error'): void;
}
