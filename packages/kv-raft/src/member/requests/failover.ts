// Failover policies, which decide what happens to client requests when the leader is lost. One
// behaves like etcd, and the other recovers as quickly as possible.
import type { Clock } from '@corral/kit';
import type { NodeId, RaftConfig, RaftNode } from '@corral/raft';
import type { RequestFailure } from '../common/backend.js';
import type { EtcdReadQueue } from './etcd-read-queue.js';
import { tcpKeepAliveTimeoutMs } from '../membership/connection-uptime.js';
import type { LeaderTracker } from '../raft/leader-tracker.js';
import type { MemberChanges } from '../membership/member-changes.js';
import type { Proposals, PendingProposal } from './proposals.js';
import type { ReadBarrier } from './read-barrier.js';
import type { FailoverMode } from '../../config/failover.js';
import { isV3Command } from '../../disk/request-codec.js';

export interface FailoverPolicy {
  onLeaderLost(): void;
  /** Called when a leader is elected, even if it is the same member as in the previous term. */
  onLeaderElected(): void;
  /** Called when the connection to the leader closes. */
  onLeaderUnreachable(): void;
  /**
   * Decides whether to retry a proposal that the leader did not append. Returns true if it will be
   * resent at the next tick. `isLocal` is true if this member is the leader that rejected it.
   */
  retryProposal(sequence: number, isLocal: boolean): boolean;
  classifyProposalTimeout(proposal: PendingProposal): RequestFailure;
  classifyReadTimeout(startedAt: number): RequestFailure;
}

export type FailoverDependencies = {
  readonly clock: Clock;
  readonly core: Pick<RaftNode, 'leader' | 'role' | 'voters'>;
  readonly electionTimeoutMs: number;
  readonly leadership: Pick<LeaderTracker, 'changeCount' | 'leaderSince' | 'leaderlessSince'>;
  /** When the current connection to each peer was established. */
  readonly connectedSince: ReadonlyMap<NodeId, number>;
  readonly proposals: Proposals;
  readonly changes: MemberChanges;
  readonly reads: ReadBarrier;
};

type FailoverTiming = {
  readonly elections: Partial<Pick<RaftConfig, 'quickAttempts'>>;
  /** How long a proposal waits for a response before it is resent to the leader. */
  readonly resendMs: number;
  /** How long a ReadIndex request of the v2 API waits for a response before it is resent. */
  readonly readRetryMs: number | undefined;
  /** How long a sync may take before the member falls silent. */
  readonly saveOverdueMs?: number;
};

/**
 * Far longer than an ordinary sync. It does not shrink with the election timeout, or a busy disk
 * would cause elections in clusters with short timeouts.
 */
const saveOverdueMs = 500;

export function failoverTiming(failover: FailoverMode, electionTimeoutMs: number): FailoverTiming {
  return failover === 'quick'
    ? { elections: {}, resendMs: 2 * electionTimeoutMs, readRetryMs: electionTimeoutMs }
    : {
        elections: { quickAttempts: 0 },
        resendMs: Infinity,
        readRetryMs: undefined,
        saveOverdueMs,
      };
}

/**
 * How long a peer connection stays open without receiving anything. Since etcd 3.5, rafthttp's
 * timeouts have no effect, so etcd keeps a connection until the operating system closes it. The
 * `etcd` mode does the same, so messages to a paused or partitioned member can still arrive later.
 */
export function peerSilenceTimeoutMs(failover: FailoverMode, electionTimeoutMs: number): number {
  return failover === 'quick' ? electionTimeoutMs : tcpKeepAliveTimeoutMs;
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
 * Sends each request only once, as etcd does. If the leader is lost, the client may wait until the
 * request times out. The request may still be applied later, because the old leader relays it to
 * the new one when it comes back. (etcd 3.6, etcdserver/v3_server.go, rafthttp/peer.go)
 */
export class EtcdFailover implements FailoverPolicy {
  readonly #dependencies: FailoverDependencies;
  readonly #etcdReads: EtcdReadQueue;
  /**
   * When this member last became leader. In etcd, only the new leader attributes timeouts to the
   * failure of the old one.
   */
  #electedAt: number | undefined;

  constructor(dependencies: FailoverDependencies, etcdReads: EtcdReadQueue) {
    this.#dependencies = dependencies;
    this.#etcdReads = etcdReads;
  }

  onLeaderLost(): void {
    const { proposals, reads } = this.#dependencies;
    proposals.dropQueued();
    // Start a new session, so that the proposals that the lost leader received can still be applied
    // much later. In the same session, newer proposals would mark them as finished.
    proposals.startSession();
    reads.dropAll();
  }

  onLeaderElected(): void {
    const { core, clock, leadership } = this.#dependencies;
    if (core.role === 'leader') this.#electedAt = clock.now();
    // Do not fail reads on the first election, because etcd would not have accepted them before it.
    if (leadership.changeCount > 1) this.#etcdReads.onLeaderChanged();
  }

  onLeaderUnreachable(): void {
    // Do nothing, because the leader may come back before another one is elected.
  }

  retryProposal(sequence: number, isLocal: boolean): boolean {
    const { proposals } = this.#dependencies;
    const data = proposals.dataOf(sequence);
    // As in etcd, only the leader's own v3 clients get an error. All other requests are left to
    // time out.
    if (isLocal && data !== undefined && isV3Command(data))
      proposals.reject(sequence, 'E_RAFT_DROPPED');
    return false;
  }

  classifyProposalTimeout({ startedAt, sentAt, data }: PendingProposal): RequestFailure {
    // Report an unsent v3 proposal as never sent only if there is no leader. With a leader, the proposal was
    // waiting for this member's disk instead.
    const awaitsLeader = sentAt === undefined && this.#dependencies.core.leader === undefined;
    if (awaitsLeader && isV3Command(data)) return 'E_RAFT_NEVER_SENT';
    return this.classifyReadTimeout(startedAt);
  }

  classifyReadTimeout(startedAt: number): RequestFailure {
    const { core, electionTimeoutMs, connectedSince } = this.#dependencies;
    if (startedShortlyBeforeElection(startedAt, this.#electedAt, electionTimeoutMs)) {
      return 'E_RAFT_TIMEOUT_LEADER_FAILED';
    }
    const { leader, role, voters } = core;
    if (leader === undefined) return 'E_RAFT_TIMEOUT';
    // Report a lost connection unless the required peers have been connected since the request
    // started. A leader requires a quorum, counting itself. Any other member requires the leader.
    const peers = role === 'leader' ? [...voters] : [leader];
    const needed = role === 'leader' ? Math.floor(voters.size / 2) : 1;
    const connectedCount = peers.filter(
      (id) => (connectedSince.get(id) ?? Infinity) < startedAt,
    ).length;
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
