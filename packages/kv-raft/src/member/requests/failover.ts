// Failover policies, which decide what happens to client requests when the leader is lost. One
// behaves like etcd, and the other recovers as quickly as possible.
import type { Clock } from '@corral/kit';
import type { NodeId, RaftConfig, RaftNode } from '@corral/raft';
import type { RequestFailure } from '../common/backend.js';
import type { EtcdReads } from './etcd-reads.js';
import { silenceMsMax } from '../membership/connection-uptime.js';
import type { Leadership } from '../raft/leadership.js';
import type { MemberChanges } from '../membership/member-changes.js';
import type { Proposals, PendingProposal } from './proposals.js';
import type { ReadBarrier } from './read-barrier.js';
import type { Failover } from '../../config/failover.js';
import { isV3Command } from '../../disk/request-codec.js';

export interface FailoverPolicy {
  /** The leader was lost. `onLeaderElected` may follow immediately. */
  onLeaderLost(): void;
  /** There is a new leader, or the same leader in a later term. */
  onLeaderElected(): void;
  /** The connection to the leader was closed. */
  onLeaderUnreachable(): void;
  /**
   * Handles a proposal that the leader did not append. `isLocal` is true if this member is that
   * leader. Returns true if the proposal will be sent to the current leader at the next tick.
   */
  retryProposal(sequence: number, isLocal: boolean): boolean;
  /** Returns the failure to report for a proposal that timed out. */
  classifyProposalTimeout(proposal: PendingProposal): RequestFailure;
  /** Returns the failure to report for a read that timed out. */
  classifyReadTimeout(startedAt: number): RequestFailure;
}

export type FailoverDependencies = {
  readonly clock: Clock;
  readonly core: Pick<RaftNode, 'leader' | 'role' | 'voters'>;
  readonly electionTimeoutMs: number;
  readonly leadership: Pick<Leadership, 'changeCount' | 'leaderSince' | 'leaderlessSince'>;
  /** The time at which each connected peer connected. */
  readonly upSince: ReadonlyMap<NodeId, number>;
  readonly proposals: Proposals;
  readonly changes: MemberChanges;
  readonly reads: ReadBarrier;
};

export type FailoverTiming = {
  readonly elections: Partial<Pick<RaftConfig, 'quickAttempts'>>;
  /** How long a proposal waits for a response before it is resent to the leader. */
  readonly resendMs: number;
  /** How long a ReadIndex request of the v2 API waits for a response before it is resent. */
  readonly readRetryMs: number | undefined;
};

export function failoverTiming(failover: Failover, electionTimeoutMs: number): FailoverTiming {
  return failover === 'quick'
    ? { elections: {}, resendMs: 2 * electionTimeoutMs, readRetryMs: electionTimeoutMs }
    : { elections: { quickAttempts: 0 }, resendMs: Infinity, readRetryMs: undefined };
}

/**
 * How long a peer connection stays open without receiving anything. etcd's connections stay open
 * until the operating system closes them, so messages to a paused or partitioned member arrive
 * eventually. (rafthttp's timeouts have had no effect since etcd 3.5.)
 */
export function peerSilenceTimeoutMs(failover: Failover, electionTimeoutMs: number): number {
  return failover === 'quick' ? electionTimeoutMs : silenceMsMax;
}

/** Retries every request that may have been lost, so clients notice only a delay. */
export class QuickFailover implements FailoverPolicy {
  readonly #dependencies: FailoverDependencies;

  constructor(dependencies: FailoverDependencies) {
    this.#dependencies = dependencies;
  }

  onLeaderLost(): void {
    this.#dependencies.reads.failAllRounds();
  }

  onLeaderElected(): void {
    this.onLeaderUnreachable();
  }

  onLeaderUnreachable(): void {
    const { proposals, changes, reads } = this.#dependencies;
    proposals.requeueAll();
    changes.resend();
    reads.failAllRounds();
  }

  retryProposal(sequence: number): boolean {
    this.#dependencies.proposals.requeue(sequence);
    return true;
  }

  classifyProposalTimeout({ startedAt, sentAt }: PendingProposal): RequestFailure {
    const { leaderlessSince, leaderSince } = this.#dependencies.leadership;
    if (leaderlessSince !== undefined) {
      return sentAt !== undefined ? 'E_RAFT_TIMEOUT_CONNECTION_LOST' : 'E_RAFT_NO_LEADER';
    }
    const isDueToLeaderLoss = startedShortlyBeforeElection(
      startedAt,
      leaderSince,
      this.#dependencies.electionTimeoutMs,
    );
    return isDueToLeaderLoss ? 'E_RAFT_TIMEOUT_LEADER_FAILED' : 'E_RAFT_TIMEOUT';
  }

  classifyReadTimeout(): RequestFailure {
    const { leaderlessSince } = this.#dependencies.leadership;
    return leaderlessSince === undefined ? 'E_RAFT_TIMEOUT' : 'E_RAFT_NO_LEADER';
  }
}

/**
 * Sends each request to one leader, once. If that leader is lost, the client may wait until the
 * request times out, and the outcome is unknown, because a leader that comes back relays the
 * requests that it had received. (etcd 3.6, etcdserver/v3_server.go, rafthttp/peer.go)
 */
export class EtcdFailover implements FailoverPolicy {
  readonly #dependencies: FailoverDependencies;
  readonly #etcdReads: EtcdReads;
  /** When this member last became leader. Only the new leader tells its clients that the previous leader failed. */
  #electedAt: number | undefined;

  constructor(dependencies: FailoverDependencies, etcdReads: EtcdReads) {
    this.#dependencies = dependencies;
    this.#etcdReads = etcdReads;
  }

  onLeaderLost(): void {
    const { proposals, reads } = this.#dependencies;
    proposals.dropQueued();
    // Proposals that the lost leader received may still be applied much later.
    proposals.startSession();
    reads.dropAll();
  }

  onLeaderElected(): void {
    const { core, clock, leadership } = this.#dependencies;
    if (core.role === 'leader') this.#electedAt = clock.now();
    // The first election is not a leader change, because etcd does not serve clients before it.
    if (leadership.changeCount > 1) this.#etcdReads.onLeaderChanged();
  }

  onLeaderUnreachable(): void {
    // Do nothing, because the leader may come back before another one is elected.
  }

  retryProposal(sequence: number, isLocal: boolean): boolean {
    const { proposals } = this.#dependencies;
    const data = proposals.dataOf(sequence);
    // Only local v3 clients get an error. v2 clients and the clients of other members are not notified.
    if (isLocal && data !== undefined && isV3Command(data))
      proposals.reject(sequence, 'E_RAFT_DROPPED');
    return false;
  }

  classifyProposalTimeout({ startedAt, sentAt, data }: PendingProposal): RequestFailure {
    // The request never reached Raft.
    if (sentAt === undefined && isV3Command(data)) return 'E_RAFT_NEVER_SENT';
    return this.classifyReadTimeout(startedAt);
  }

  classifyReadTimeout(startedAt: number): RequestFailure {
    const { core, electionTimeoutMs, upSince } = this.#dependencies;
    if (startedShortlyBeforeElection(startedAt, this.#electedAt, electionTimeoutMs)) {
      return 'E_RAFT_TIMEOUT_LEADER_FAILED';
    }
    const { leader, role, voters } = core;
    if (leader === undefined) return 'E_RAFT_TIMEOUT';
    // A leader must be connected to a quorum, counting itself. Any other member must be connected
    // to the leader.
    const peers = role === 'leader' ? [...voters] : [leader];
    const needed = role === 'leader' ? Math.floor(voters.size / 2) : 1;
    const connectedCount = peers.filter((id) => (upSince.get(id) ?? Infinity) < startedAt).length;
    return connectedCount < needed ? 'E_RAFT_TIMEOUT_CONNECTION_LOST' : 'E_RAFT_TIMEOUT';
  }
}

/** Whether a request started within two election timeouts before `electedAt`. */
function startedShortlyBeforeElection(
  startedAt: number,
  electedAt: number | undefined,
  electionTimeoutMs: number,
): boolean {
  if (electedAt === undefined) return false;
  return startedAt < electedAt && startedAt > electedAt - 2 * electionTimeoutMs;
}
