// This machine's part in outage votes. A machine that cannot reach the store votes that there is an
// outage, so that other machines may keep their units. For one TTL afterward, it admits the vote to
// any engine that wants to reschedule units.
import type { Clock } from '@corral/kit';

/**
 * The result of a poll that was won. It is only sent, never read: in a cluster of more than eight machines,
 * the fleetds of an earlier release rely on the results of the machines with the lowest IDs.
 */
type Majority = {
  /** The time since the poll started. */
  readonly ageMs: number;
  readonly voteCount: number;
  /** The highest `isolatedMs` among the votes. */
  readonly isolatedMaxMs: number;
};

export type OutageVote = {
  readonly machineId: string;
  /** Whether the machine has voted for an outage within the last TTL. */
  readonly hasVoted: boolean;
  /** The time since the machine's last heartbeat or won vote. Set only in the response that casts a vote. */
  readonly isolatedMs?: number;
  /** The last majority that the machine has won. Set only together with `isolatedMs`. */
  readonly majority?: Majority;
};

/** The path on the reports port. POST requests a vote, and GET reads it. */
export const outageVotePath = '/ext/v1/outage-vote';

/** A machine votes after this fraction of the TTL without a heartbeat. By then it has missed two. */
const voteAfterFraction = 1 / 3;

type OutageVoterOptions = {
  readonly machineId: string;
  readonly clock: Clock;
  readonly ttlMs: number;
  /** The age of the fence's countdown, if an earlier fleetd saved it. It stands in for the last heartbeat. */
  readonly countdownAgeMs?: number | undefined;
};

export class OutageVoter {
  readonly #options: OutageVoterOptions;
  #lastHeartbeatMs: number | undefined;
  #lastVoteMs = -Infinity;
  #lastMajorityMs = -Infinity;
  #lastMajority: Omit<Majority, 'ageMs'> | undefined;

  /** `previous` is the voter that this one replaces on a reload. */
  constructor(options: OutageVoterOptions, previous?: OutageVoter) {
    this.#options = options;
    if (previous !== undefined) {
      this.#lastHeartbeatMs = previous.#lastHeartbeatMs;
      this.#lastVoteMs = previous.#lastVoteMs;
      this.#lastMajorityMs = previous.#lastMajorityMs;
      this.#lastMajority = previous.#lastMajority;
    } else if (options.countdownAgeMs !== undefined) {
      this.#lastHeartbeatMs = options.clock.now() - options.countdownAgeMs;
    }
  }

  recordHeartbeat(atMs: number): void {
    this.#lastHeartbeatMs = atMs;
  }

  /** Records that a majority voted for an outage, in a poll that started at `atMs`. */
  recordMajority(atMs: number, majority?: Omit<Majority, 'ageMs'>): void {
    // Ignore a poll that started before the recorded one. Polls overlap, so they can finish out of order.
    if (atMs < this.#lastMajorityMs) return;
    this.#lastMajorityMs = atMs;
    this.#lastMajority = majority;
  }

  /** Votes for an outage if heartbeats have stopped. A machine that has never registered does not vote. */
  cast(): OutageVote {
    const { clock, ttlMs } = this.#options;
    const nowMs = clock.now();
    const heartbeatAgeMs = nowMs - (this.#lastHeartbeatMs ?? nowMs);
    if (heartbeatAgeMs < ttlMs * voteAfterFraction) return this.read();
    this.#lastVoteMs = nowMs;
    const ageMs = nowMs - this.#lastMajorityMs;
    return {
      ...this.read(),
      isolatedMs: Math.min(heartbeatAgeMs, ageMs),
      ...(this.#lastMajority && { majority: { ...this.#lastMajority, ageMs } }),
    };
  }

  read(): OutageVote {
    const { machineId, clock, ttlMs } = this.#options;
    return { machineId, hasVoted: clock.now() - this.#lastVoteMs < ttlMs };
  }
}

/** Returns undefined unless `text` is a vote of this machine. Another machine may have taken its address. */
export function decodeVote(text: string, machineId: string): OutageVote | undefined {
  try {
    const vote = JSON.parse(text) as Readonly<Record<string, unknown>>;
    const { hasVoted, isolatedMs } = vote;
    if (vote['machineId'] !== machineId || typeof hasVoted !== 'boolean') return undefined;
    return { machineId, hasVoted, ...(typeof isolatedMs === 'number' && { isolatedMs }) };
  } catch {
    return undefined;
  }
}
