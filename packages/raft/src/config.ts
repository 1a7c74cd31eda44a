// Settings of one node; every field says its unit. `defaultConfig` holds etcd's numbers where etcd
// has one.
import { RaftError } from './errors.js';
import type { NodeId } from './messages.js';

/** Chance, injected: a number in [0, 1). The kit's Prng fits. */
export type RandomSource = { next(): number };

export type RaftConfig = {
  readonly id: NodeId;
  /** Ticks without a leader before a pre-vote; the real time-out is random in [T, 2T). */
  readonly electionTicks: number;
  /** Ticks between heartbeats of a leader. */
  readonly heartbeatTicks: number;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  /** Bytes of entries in one append message, at the most (one entry always goes). */
  readonly maxAppendBytes: number;
  /** Append messages on the way to one follower, at the most. */
  readonly maxInflightMessages: number;
  /** Bytes on the way to one follower, at the most. */
  readonly maxInflightBytes: number;
  /** Bytes proposed and not yet committed, at the most; above it proposals are refused. */
  readonly maxUncommittedBytes: number;
  /** Bytes of committed entries in one Ready, at the most (one entry always goes). */
  readonly maxCommittedBytes: number;
  /**
   * A commit index waits this long for entries to travel with, before it gets a message of its own; 0:
   * not at all. Followers whose clients wait for it get it at once. A follower with a delay above 0 leaves such
   * a message unanswered if it has answered an append since its last tick.
   */
  readonly commitDelayMs: number;
  /**
   * A member that asks for a read counts as one that has confirmed it. With three voters such a read needs no round of
   * heartbeats then. The host has to see to it that a member asks only its own leader, after the read has begun.
   */
  readonly askerConfirms?: boolean;
  /** Quick failover: delay per rank among the other members, and the random part on top. */
  readonly quickRankMs: number;
  readonly quickJitterMs: number;
  /**
   * Quick failover: how often a quick round is tried. 0: every election waits for its time-out, whatever
   * the transport knows of the leader.
   */
  readonly quickAttempts: number;
  readonly random: RandomSource;
};

export const defaultConfig: Omit<RaftConfig, 'id' | 'random'> = {
  electionTicks: 10,
  heartbeatTicks: 1,
  preVote: true,
  checkQuorum: true,
  maxAppendBytes: 1024 * 1024,
  maxInflightMessages: 64,
  maxInflightBytes: 4 * 1024 * 1024,
  maxUncommittedBytes: 64 * 1024 * 1024,
  maxCommittedBytes: 4 * 1024 * 1024,
  commitDelayMs: 0,
  quickRankMs: 15,
  quickJitterMs: 2,
  quickAttempts: 10,
};

/** Throws RaftError E_RAFT_CONFIG naming the field. */
export function validateConfig(config: RaftConfig): void {
  if (config.id === '') throw new RaftError('E_RAFT_CONFIG', 'id must not be empty');
  positive('electionTicks', config.electionTicks);
  positive('heartbeatTicks', config.heartbeatTicks);
  positive('maxAppendBytes', config.maxAppendBytes);
  positive('maxInflightMessages', config.maxInflightMessages);
  positive('maxInflightBytes', config.maxInflightBytes);
  positive('maxUncommittedBytes', config.maxUncommittedBytes);
  positive('maxCommittedBytes', config.maxCommittedBytes);
  if (config.electionTicks <= config.heartbeatTicks) {
    throw new RaftError(
      'E_RAFT_CONFIG',
      `electionTicks (${config.electionTicks}) must be above heartbeatTicks (${config.heartbeatTicks})`,
    );
  }
}

function positive(name: string, value: number): void {
  if (Number.isFinite(value) && value >= 1) return;
  throw new RaftError('E_RAFT_CONFIG', `${name} must be at least 1, not ${value}`);
}
