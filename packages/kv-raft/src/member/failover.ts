// What becomes of clients' requests when the leader is lost: as in etcd, or as quick as can be.
import type { Clock } from '@corral/kit';
import type { NodeId, RaftConfig, RaftNode } from '@corral/raft';
import type { RequestFailure } from './backend.js';
import type { EtcdReads } from './etcd-reads.js';
import { silenceMsMax } from './held-connections.js';
import type { Leadership } from './leadership.js';
import type { MemberChanges } from './member-changes.js';
import type { Proposals, Unanswered } from './proposals.js';
import type { ReadBarrier } from './read-barrier.js';
import type { Failover } from '../config/failover.js';
import { isOfV3 } from '../disk/request-codec.js';

export interface FailoverRules {
  /** The leader is lost. Another one may be found at once. */
  leaderLost(): void;
  /** A leader is known: another one, or the same in a later term. */
  leaderFound(): void;
  /** The connection to the leader has ended. */
  leaderUnreachable(): void;
  /**
   * A leader did not append a request; `isLocal`: this member leads. True: the request waits for the next
   * tick, and goes to whoever leads then.
   */
  asksAgain(sequence: number, wasHere: boolean): boolean;
  /** Why a proposal whose time is over came to nothing. */
  causeOf(proposal: Unanswered): RequestFailure;
  /** Why a read whose time is over did. */
  causeOfRead(startedAt: number): RequestFailure;
}

export type FailoverParts = {
  readonly clock: Clock;
  readonly core: Pick<RaftNode, 'leader' | 'role' | 'voters'>;
  readonly electionTimeoutMs: number;
  readonly leadership: Pick<Leadership, 'changes' | 'leaderSince' | 'leaderlessSince'>;
  /** Peers that are connected, and since when. */
  readonly upSince: ReadonlyMap<NodeId, number>;
  readonly proposals: Proposals;
  readonly changes: MemberChanges;
  readonly reads: ReadBarrier;
};

export type Paces = {
  readonly elections: Partial<Pick<RaftConfig, 'quickAttempts'>>;
  /** After so long without an answer, a proposal goes to the leader again. */
  readonly resendMs: number;
  /** The same for a question for a read index of the v2 API. */
  readonly readRetryMs: number | undefined;
};

export function pacesOf(failover: Failover, electionTimeoutMs: number): Paces {
  return failover === 'quick'
    ? { elections: {}, resendMs: 2 * electionTimeoutMs, readRetryMs: electionTimeoutMs }
    : { elections: { quickAttempts: 0 }, resendMs: Infinity, readRetryMs: undefined };
}

/**
 * How long a connection to another member lasts without a word from it. Those of etcd last until the system ends
 * them, so what was said to a member that is paused, or behind a cut, arrives in the end. (etcd 3.5 and later:
 * the time-outs of rafthttp have had no effect since)
 */
export function silenceMsOf(failover: Failover, electionTimeoutMs: number): number {
  return failover === 'quick' ? electionTimeoutMs : silenceMsMax;
}

/** Whatever may have got lost is asked again: clients see that a request takes longer, and nothing else. */
export class QuickFailover implements FailoverRules {
  readonly #parts: FailoverParts;

  constructor(parts: FailoverParts) {
    this.#parts = parts;
  }

  leaderLost(): void {
    this.#parts.reads.failAllRounds();
  }

  leaderFound(): void {
    this.leaderUnreachable();
  }

  leaderUnreachable(): void {
    const { proposals, changes, reads } = this.#parts;
    proposals.requeueAll();
    changes.resend();
    reads.failAllRounds();
  }

  asksAgain(sequence: number): boolean {
    this.#parts.proposals.requeue(sequence);
    return true;
  }

  causeOf({ startedAt, sentAt }: Unanswered): RequestFailure {
    const { leaderlessSince, leaderSince } = this.#parts.leadership;
    if (leaderlessSince !== undefined) {
      return sentAt !== undefined ? 'E_RAFT_TIMEOUT_CONNECTION_LOST' : 'E_RAFT_NO_LEADER';
    }
    const isOfLoss = beganBefore(startedAt, leaderSince, this.#parts.electionTimeoutMs);
    return isOfLoss ? 'E_RAFT_TIMEOUT_LEADER_FAILED' : 'E_RAFT_TIMEOUT';
  }

  causeOfRead(): RequestFailure {
    const { leaderlessSince } = this.#parts.leadership;
    return leaderlessSince === undefined ? 'E_RAFT_TIMEOUT' : 'E_RAFT_NO_LEADER';
  }
}

/**
 * A request goes to one leader, once. If that was lost, its client may wait in vain until the request's time is over,
 * and does not learn what became of it: a leader that comes back hands on what it finds. (etcd 3.6,
 * etcdserver/v3_server.go, rafthttp/peer.go)
 */
export class EtcdFailover implements FailoverRules {
  readonly #parts: FailoverParts;
  readonly #etcdReads: EtcdReads;
  /** When this member last came to lead: only a leader tells its clients of the one before. */
  #electedAt: number | undefined;

  constructor(parts: FailoverParts, etcdReads: EtcdReads) {
    this.#parts = parts;
    this.#etcdReads = etcdReads;
  }

  leaderLost(): void {
    const { proposals, reads } = this.#parts;
    proposals.loseQueued();
    // What the lost leader has may be applied much later.
    proposals.beginSession();
    reads.loseAll();
  }

  leaderFound(): void {
    const { core, clock, leadership } = this.#parts;
    if (core.role === 'leader') this.#electedAt = clock.now();
    // Before the first one, etcd does not answer clients yet.
    if (leadership.changes > 1) this.#etcdReads.leaderChanged();
  }

  leaderUnreachable(): void {
    // It may be back before another one leads.
  }

  asksAgain(sequence: number, wasHere: boolean): boolean {
    const { proposals } = this.#parts;
    const data = proposals.dataOf(sequence);
    // Clients of v2, and those of other members, hear nothing of it.
    if (wasHere && data !== undefined && isOfV3(data)) proposals.refuse(sequence, 'E_RAFT_DROPPED');
    return false;
  }

  causeOf({ startedAt, sentAt, data }: Unanswered): RequestFailure {
    // It has not got as far as Raft.
    if (sentAt === undefined && isOfV3(data)) return 'E_RAFT_NEVER_SENT';
    return this.causeOfRead(startedAt);
  }

  causeOfRead(startedAt: number): RequestFailure {
    const { core, electionTimeoutMs, upSince } = this.#parts;
    if (beganBefore(startedAt, this.#electedAt, electionTimeoutMs)) {
      return 'E_RAFT_TIMEOUT_LEADER_FAILED';
    }
    const { leader, role, voters } = core;
    if (leader === undefined) return 'E_RAFT_TIMEOUT';
    // A leader needs a majority with itself, any other member its leader.
    const peers = role === 'leader' ? [...voters] : [leader];
    const needed = role === 'leader' ? Math.floor(voters.size / 2) : 1;
    const there = peers.filter((id) => (upSince.get(id) ?? Infinity) < startedAt).length;
    return there < needed ? 'E_RAFT_TIMEOUT_CONNECTION_LOST' : 'E_RAFT_TIMEOUT';
  }
}

/** Within two election time-outs before an election. */
function beganBefore(
  startedAt: number,
  electedAt: number | undefined,
  electionTimeoutMs: number,
): boolean {
  if (electedAt === undefined) return false;
  return startedAt < electedAt && startedAt > electedAt - 2 * electionTimeoutMs;
}
