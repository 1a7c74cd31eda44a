// Tracks lease expiry times on this member's clock. Renewals go through the log, so a new leader
// knows the remaining TTLs. Only the leader acts on them.
import type { Clock } from '@corral/kit';
import type { Lease } from '@corral/mvcc';

export class LeaseTimes {
  readonly #clock: Clock;
  readonly #ends = new Map<bigint, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records a grant or renewal: the lease expires in `ttl` seconds. */
  granted(id: bigint, ttl: number): void {
    this.#ends.set(id, this.#clock.now() + 1000 * ttl);
  }

  /** Forgets a lease that was revoked or has expired. */
  ended(id: bigint): void {
    this.#ends.delete(id);
  }

  /** Gives each lease its full TTL, because a snapshot does not record renewal times. */
  restore(leases: readonly Lease[]): void {
    this.#ends.clear();
    for (const { id, grantedTtl } of leases) this.granted(id, grantedTtl);
  }

  /**
   * Handles a leader change `leaderAgeMs` ago. Leases that were last renewed before it get their
   * full TTL plus `extraMs`, counted from the change.
   */
  promoted(leases: readonly Lease[], agoMs: number, moreMs: number): void {
    const since = this.#clock.now() - agoMs;
    for (const { id, grantedTtl } of leases) {
      const wholeMs = 1000 * grantedTtl;
      const grantedAt = (this.#ends.get(id) ?? -Infinity) - wholeMs;
      if (grantedAt <= since) this.#ends.set(id, since + wholeMs + moreMs);
    }
  }

  /** Extends leases so that none expires within `ms`. */
  spare(ms: number): void {
    const earliest = this.#clock.now() + ms;
    for (const [id, end] of this.#ends) if (end < earliest) this.#ends.set(id, earliest);
  }

  /** The lease's remaining time in milliseconds, never negative. */
  left(id: bigint): number {
    return Math.max(0, (this.#ends.get(id) ?? 0) - this.#clock.now());
  }

  /** Returns the IDs of the expired leases, earliest first. */
  over(): readonly bigint[] {
    const now = this.#clock.now();
    const over = [...this.#ends].filter(([, end]) => end <= now);
    return over.sort(([, a], [, b]) => a - b).map(([id]) => id);
  }
}
