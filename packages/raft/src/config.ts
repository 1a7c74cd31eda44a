// Configuration of a Raft node. Field names include their unit. `defaultConfig` uses etcd's values
// wherever etcd has an equivalent setting.
import { RaftError } from './errors.js';
import type { NodeId } from './messages.js';

/** Injected source of random numbers in [0, 1). The kit's `Prng` satisfies this type. */
export type RandomSource = { next(): number };

export type RaftConfig = {
  readonly id: NodeId;
  /** Ticks without a leader before an election starts. The actual timeout is randomized in [T, 2T). */
  readonly electionTicks: number;
  /** Ticks between the leader's heartbeats. */
  readonly heartbeatTicks: number;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  /** Maximum size of the entries in one append message. A single larger entry is still sent. */
  readonly maxAppendBytes: number;
  /** Maximum number of append messages in flight to one follower. */
  readonly maxInflightMessages: number;
  /** Maximum number of bytes in flight to one follower. */
  readonly maxInflightBytes: number;
  /** Maximum size of the uncommitted entries. Proposals that would exceed it are rejected. */
  readonly maxUncommittedBytes: number;
  /** Maximum size of the committed entries in one Ready. A single larger entry is still returned. */
  readonly maxCommittedBytes: number;
  /**
   * How long the leader waits for an append to carry a new commit index before it sends the index
   * in a heartbeat. 0 disables the delay, and followers with a waiting client are always notified
   * immediately. With a nonzero delay, a follower does not reply to such a heartbeat if it has
   * replied to an append since its last tick.
   */
  readonly commitDelayMs: number;
  /**
   * Counts the member that requests a read index toward the quorum that confirms the read. With
   * three voters, such a read needs no heartbeat round. The host must ensure that a member sends
   * the request only to its current leader, and only after the read has started.
   */
  readonly askerConfirms?: boolean;
  /**
   * A fast election starts after `quickRankMs` times the member's rank among the remaining voters,
   * plus a random jitter of up to `quickJitterMs`.
   */
  readonly quickRankMs: number;
  readonly quickJitterMs: number;
  /**
   * Maximum number of attempts in a fast election. 0 disables fast elections, so members wait for
   * the election timeout even if the transport knows that the leader is gone.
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

/** Throws an E_RAFT_CONFIG `RaftError` that names the invalid field. */
export function validateConfig(config: RaftConfig): void {
  if (config.id === '') throw new RaftError('E_RAFT_CONFIG', 'id must not be empty');
  checkPositive('electionTicks', config.electionTicks);
  checkPositive('heartbeatTicks', config.heartbeatTicks);
  checkPositive('maxAppendBytes', config.maxAppendBytes);
  checkPositive('maxInflightMessages', config.maxInflightMessages);
  checkPositive('maxInflightBytes', config.maxInflightBytes);
  checkPositive('maxUncommittedBytes', config.maxUncommittedBytes);
  checkPositive('maxCommittedBytes', config.maxCommittedBytes);
  if (config.electionTicks <= config.heartbeatTicks) {
    throw new RaftError(
      'E_RAFT_CONFIG',
      `electionTicks (${config.electionTicks}) must be above heartbeatTicks (${config.heartbeatTicks})`,
    );
  }
}

function checkPositive(name: string, value: number): void {
  if (Number.isFinite(value) && value >= 1) return;
  throw new RaftError('E_RAFT_CONFIG', `${name} must be at least 1, not ${value}`);
}
