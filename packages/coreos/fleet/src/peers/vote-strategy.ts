// Decides whom a machine asks for outage votes, and when. If every machine polled every other, an outage
// would overload a large cluster. So there, a few coordinators poll, and the others ask them for the result.
//
// A machine that gets no result escalates: it counts more machines as coordinators, and finally polls for
// itself. But overload looks the same, and escalation would prolong it. So a machine backs off for a while
// after its heartbeats return.
import type { Clock } from '@corral/kit';
import { largeClusterMin } from '../model/cluster-size.js';

export type VoteAttempt<Peer> = {
  /** The machines to ask for their majority. If undefined, this machine polls all others. */
  readonly coordinators: readonly Peer[] | undefined;
  /** Replaces the usual timeout. */
  readonly timeoutMs?: number;
};

/** The number of coordinators. Outside a backoff, as many are added whenever none of them casts a vote. */
const coordinatorStep = 3;
/** The fractions of the TTL, since the last heartbeat or majority, after which a machine asks and polls. */
const [askFraction, fallbackFraction] = [1 / 4, 2 / 3];
const fallbacksPerTtl = 8;
const [backoffTtls, backoffAttemptsPerTtl] = [3, 5];

export class VoteStrategy {
  readonly #clock: Clock;
  readonly #ttlMs: number;
  #coordinatorCount = coordinatorStep;
  #lastHeartbeatMs: number | undefined;
  #lastLimitedAttemptMs = -Infinity;
  #hasSharedMajority = false;
  #backoffEndMs = -Infinity;

  constructor(options: { readonly clock: Clock; readonly ttlMs: number }) {
    this.#clock = options.clock;
    this.#ttlMs = options.ttlMs;
  }

  recordHeartbeat(atMs: number): void {
    const nowMs = this.#clock.now();
    if (nowMs - (this.#lastHeartbeatMs ?? nowMs) >= this.#ttlMs * fallbackFraction)
      this.#backoffEndMs = nowMs + backoffTtls * this.#ttlMs;
    this.#lastHeartbeatMs = atMs;
    this.#coordinatorCount = coordinatorStep;
    this.#hasSharedMajority = false;
  }

  /** If coordinators that have won stop winning, the outage is probably ending. A fallback would delay that. */
  recordSharedMajority(): void {
    this.#hasSharedMajority = true;
  }

  recordUselessCoordinators(): void {
    this.#coordinatorCount += this.#clock.now() < this.#backoffEndMs ? 1 : coordinatorStep;
  }

  /** `candidates` are the voters that rank before this machine, in order. Returns undefined if it must wait. */
  plan<Peer>(
    candidates: readonly Peer[],
    machineCount: number,
    isolatedMs: number,
  ): VoteAttempt<Peer> | undefined {
    if (machineCount < largeClusterMin) return { coordinators: undefined };
    const ttlMs = this.#ttlMs;
    // The coordinators may still vote, but be unable to win, as after a restart.
    if (this.#hasSharedMajority && isolatedMs >= ttlMs / 2) {
      this.#coordinatorCount = Math.max(this.#coordinatorCount, 2 * coordinatorStep);
    }
    const count = this.#coordinatorCount;
    const coordinators = candidates.length < count ? undefined : candidates.slice(0, count);
    if (coordinators !== undefined && isolatedMs < ttlMs * askFraction) return undefined;
    if (this.#clock.now() < this.#backoffEndMs) {
      const timeoutMs = ttlMs / backoffAttemptsPerTtl;
      return this.#takeAttempt(timeoutMs) ? { coordinators, timeoutMs } : undefined;
    }
    const isFallback =
      !this.#hasSharedMajority &&
      isolatedMs >= ttlMs * fallbackFraction &&
      this.#takeAttempt(ttlMs / fallbacksPerTtl);
    return { coordinators: isFallback ? undefined : coordinators };
  }

  #takeAttempt(intervalMs: number): boolean {
    const nowMs = this.#clock.now();
    if (nowMs - this.#lastLimitedAttemptMs < intervalMs) return false;
    this.#lastLimitedAttemptMs = nowMs;
    return true;
  }
}
