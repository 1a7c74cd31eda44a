// Decides whom a machine asks for outage votes, and when. If every machine polled every other, an outage
// would overload a large cluster. So there, a few coordinators poll, and the others ask them for the result.
//
// A machine that gets no result escalates: it counts more machines as coordinators, and finally polls for
// itself. But machines that share an overloaded host get no results either, and escalation would prolong
// the overload. So a machine escalates only slowly while its host is overloaded.
import type { Clock } from '@corral/kit';
import { largeClusterMin } from '../model/cluster-size.js';

export type VoteAttempt<Peer> = {
  /** The machines to ask for their majority. If undefined, this machine polls all others. */
  readonly coordinators: readonly Peer[] | undefined;
  /** Replaces the usual timeout. */
  readonly timeoutMs?: number;
};

/** The number of coordinators. Without overload, as many are added whenever none of them casts a vote. */
const coordinatorStep = 3;
/** The fractions of the TTL, since the last heartbeat or majority, after which a machine asks and polls. */
const [askFraction, fallbackFraction] = [1 / 4, 2 / 3];
const fallbacksPerTtl = 8;
/**
 * The first vote of an outage waits until a hedged heartbeat would have outlasted an election. On an overloaded
 * host it waits longer, because the requests can starve a coordinator's own heartbeat.
 */
const [firstVoteFraction, overloadedFirstVoteFraction] = [9 / 20, 3 / 5];
const overloadedAttemptsPerTtl = 5;

export class VoteStrategy {
  readonly #clock: Clock;
  readonly #ttlMs: number;
  readonly #isHostOverloaded: () => boolean;
  #coordinatorCount = coordinatorStep;
  #lastLimitedAttemptMs = -Infinity;
  #hasMajority = false;

  constructor(options: {
    readonly clock: Clock;
    readonly ttlMs: number;
    readonly isHostOverloaded?: (() => boolean) | undefined;
  }) {
    this.#clock = options.clock;
    this.#ttlMs = options.ttlMs;
    this.#isHostOverloaded = options.isHostOverloaded ?? (() => false);
  }

  recordHeartbeat(): void {
    this.#coordinatorCount = coordinatorStep;
    this.#hasMajority = false;
  }

  recordMajority(): void {
    this.#hasMajority = true;
  }

  recordUselessCoordinators(): void {
    this.#coordinatorCount += this.#isHostOverloaded() ? 1 : coordinatorStep;
  }

  /** `candidates` are the voters that rank before this machine, in order. Returns undefined if it must wait. */
  plan<Peer>(
    candidates: readonly Peer[],
    machineCount: number,
    isolatedMs: number,
  ): VoteAttempt<Peer> | undefined {
    if (machineCount < largeClusterMin) return { coordinators: undefined };
    const ttlMs = this.#ttlMs;
    if (!this.#hasMajority && isolatedMs < ttlMs * firstVoteFraction) return undefined;
    // The coordinators may still vote, but be unable to win, as after a restart.
    if (this.#hasMajority && isolatedMs >= ttlMs / 2) {
      this.#coordinatorCount = Math.max(this.#coordinatorCount, 2 * coordinatorStep);
    }
    const count = this.#coordinatorCount;
    const coordinators = candidates.length < count ? undefined : candidates.slice(0, count);
    if (coordinators !== undefined && isolatedMs < ttlMs * askFraction) return undefined;
    if (this.#isHostOverloaded()) {
      if (!this.#hasMajority && isolatedMs < ttlMs * overloadedFirstVoteFraction) return undefined;
      const timeoutMs = ttlMs / overloadedAttemptsPerTtl;
      return this.#takeAttempt(timeoutMs) ? { coordinators, timeoutMs } : undefined;
    }
    const isFallback =
      isolatedMs >= ttlMs * fallbackFraction && this.#takeAttempt(ttlMs / fallbacksPerTtl);
    return { coordinators: isFallback ? undefined : coordinators };
  }

  #takeAttempt(intervalMs: number): boolean {
    const nowMs = this.#clock.now();
    if (nowMs - this.#lastLimitedAttemptMs < intervalMs) return false;
    this.#lastLimitedAttemptMs = nowMs;
    return true;
  }
}
