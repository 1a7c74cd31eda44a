// Configuration of a Raft node. Field names include their unit. `defaultConfig` uses etcd's values
// wherever etcd has an equivalent setting.
import { RaftError } from './errors.js';
import type { NodeId } from './messages.js';

/** Injected source of random numbers in [0, 1). The kit's `Prng` satisfies this type. */
type RandomSource = { next(): number };

export type RaftConfig = {
  readonly id: NodeId;
  /** Ticks without a leader before an election starts. The actual timeout is randomized in [T, 2T). */
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  /** Maximum size of the entries in one append message. A single larger entry is still sent. */
  readonly maxAppendBytes: number;
  readonly maxInflightMessages: number;
  readonly maxInflightBytes: number;
  /** Maximum size of the uncommitted entries. Proposals that would exceed it are rejected. */
  readonly maxUncommittedBytes: number;
  /** Maximum size of the committed entries in one Ready. A single larger entry is still returned. */
  readonly maxCommittedBytes: number;
  /**
   * How long the leader waits for an append that can carry a new commit index. After that, it sends
   * the index in a separate heartbeat. A follower with a waiting client is notified without this
   * delay. 0 disables the delay.
   * With a nonzero delay, a follower skips the reply to such a heartbeat if it has replied to an
   * append since its last tick.
   */
  readonly commitDelayMs: number;
  /**
   * If true, a follower's ReadIndex request also counts as that follower's confirmation of the
   * leader. With three voters, this makes a quorum and saves the heartbeat round. It is safe only
   * if the host sends the request after the read has started, and only to the follower's current
   * leader.
   */
  readonly askerConfirms?: boolean;
  /**
   * The delay per rank that staggers fast elections. A fast election starts without waiting for the
   * election timeout. A member's rank is its position among the remaining voters, sorted by ID.
   */
  readonly quickRankMs: number;
  /** Maximum random delay that is added before each attempt of a fast election. */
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
