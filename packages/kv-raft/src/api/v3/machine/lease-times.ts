// Tracks lease expiry times on this member's clock. Renewals go through the log, so a new leader
// knows the remaining TTLs. Only the leader revokes expired leases.
import type { Clock } from '@corral/kit';
import type { Lease } from '@corral/mvcc';

export class LeaseExpiryTracker {
  readonly #clock: Clock;
  readonly #expiries = new Map<bigint, number>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records a grant or renewal: the lease expires in `ttl` seconds. */
  granted(id: bigint, ttl: number): void {
    this.#expiries.set(id, this.#clock.now() + 1000 * ttl);
  }

  /** Forgets a lease that was revoked or has expired. */
  ended(id: bigint): void {
    this.#expiries.delete(id);
  }

  /**
   * Restores the leases of a snapshot. Each gets its full TTL, because a snapshot does not record
   * renewal times.
   */
  restore(leases: readonly Lease[]): void {
    this.#expiries.clear();
    for (const { id, grantedTtl } of leases) this.granted(id, grantedTtl);
  }

  /**
   * Extends leases after a leader change that happened `leaderAgeMs` ago. Each lease that has not
   * been renewed since gets its full TTL plus `extraMs`, counted from the change.
   */
  promoted(leases: readonly Lease[], leaderAgeMs: number, extraMs: number): void {
    const leaderSince = this.#clock.now() - leaderAgeMs;
    for (const { id, grantedTtl } of leases) {
      const ttlMs = 1000 * grantedTtl;
      const grantedAt = (this.#expiries.get(id) ?? -Infinity) - ttlMs;
      if (grantedAt <= leaderSince) this.#expiries.set(id, leaderSince + ttlMs + extraMs);
    }
  }

  /** Extends leases so that none expires within `ms`. */
  spare(ms: number): void {
    const earliest = this.#clock.now() + ms;
    for (const [id, expiry] of this.#expiries)
      if (expiry < earliest) this.#expiries.set(id, earliest);
  }

  /** The lease's remaining time in milliseconds, never negative. */
  left(id: bigint): number {
    return Math.max(0, (this.#expiries.get(id) ?? 0) - this.#clock.now());
  }

  /** Returns the IDs of the expired leases, earliest first. */
  over(): readonly bigint[] {
    const now = this.#clock.now();
    const expired = [...this.#expiries].filter(([, expiry]) => expiry <= now);
    return expired.sort(([, a], [, b]) => a - b).map(([id]) => id);
  }
}
