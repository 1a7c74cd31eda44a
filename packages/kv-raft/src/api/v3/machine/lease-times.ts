// When leases end, by this member's own clock. All members hear of each renewal from the log, so a new
// leader knows how much time is left; the leader alone acts on it.
import type { Clock } from '@corral/kit';
import type { Lease } from '@corral/mvcc';

export class LeaseTimes {
  readonly #clock: Clock;
  readonly #ends = new Map<bigint, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** It has all its time again. */
  granted(id: bigint, ttl: number): void {
    this.#ends.set(id, this.#clock.now() + 1000 * ttl);
  }

  ended(id: bigint): void {
    this.#ends.delete(id);
  }

  /** Nobody knows when these were renewed: each gets all its time. */
  restore(leases: readonly Lease[]): void {
    this.#ends.clear();
    for (const { id, grantedTtl } of leases) this.granted(id, grantedTtl);
  }

  /** Another leader is there since `leaderAgeMs`: what was granted before has all its time from then on, and `extraMs`. */
  promoted(leases: readonly Lease[], agoMs: number, moreMs: number): void {
    const since = this.#clock.now() - agoMs;
    for (const { id, grantedTtl } of leases) {
      const wholeMs = 1000 * grantedTtl;
      const grantedAt = (this.#ends.get(id) ?? -Infinity) - wholeMs;
      if (grantedAt <= since) this.#ends.set(id, since + wholeMs + moreMs);
    }
  }

  /** None ends before this much time is over. */
  spare(ms: number): void {
    const earliest = this.#clock.now() + ms;
    for (const [id, end] of this.#ends) if (end < earliest) this.#ends.set(id, earliest);
  }

  /** Milliseconds, at least 0. */
  left(id: bigint): number {
    return Math.max(0, (this.#ends.get(id) ?? 0) - this.#clock.now());
  }

  /** Those whose time is over, the first one first. */
  over(): readonly bigint[] {
    const now = this.#clock.now();
    const over = [...this.#ends].filter(([, end]) => end <= now);
    return over.sort(([, a], [, b]) => a - b).map(([id]) => id);
  }
}
