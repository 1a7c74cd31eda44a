// A lease that a client keeps alive, with the timestamps that the lock checker needs.
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { systemClock } from '@corral/kit';

export class Session {
  readonly id: bigint;
  /** How long the lease lives without a renewal, in milliseconds. */
  readonly ttl: number;
  /** When the last successful renewal was sent. */
  renewedAt: number;
  /** When the last renewal attempt finished. */
  leftAt: number;
  /** When the cluster reported that the lease had expired. */
  lostAt: number | undefined;
  readonly #end = new AbortController();
  readonly #renewing: Promise<void>;

  private constructor(etcd3: Etcd3Client, id: bigint, ttl: number, askedAt: number) {
    this.id = id;
    this.ttl = ttl;
    this.renewedAt = askedAt;
    this.leftAt = systemClock.now();
    this.#renewing = this.#renew(etcd3);
  }

  static async grant(etcd3: Etcd3Client, ttlSeconds: number): Promise<Session> {
    const askedAt = systemClock.now();
    const { id, ttl } = await etcd3.call('leaseGrant', { ttl: ttlSeconds });
    return new Session(etcd3, id, ttl * 1_000, askedAt);
  }

  get isOver(): boolean {
    return this.#end.signal.aborted || this.lostAt !== undefined;
  }

  /** Stops renewing. A renewal that is in flight may still succeed. */
  stop(): void {
    this.#end.abort();
  }

  /** Stops renewing, and resolves when the last renewal attempt has finished. */
  end(): Promise<void> {
    this.stop();
    return this.#renewing;
  }

  async #renew(etcd3: Etcd3Client): Promise<void> {
    const { signal } = this.#end;
    while (!this.isOver) {
      await systemClock.sleep(this.ttl / 3, { signal }).catch(() => undefined);
      if (signal.aborted) return;
      const askedAt = systemClock.now();
      // Ignore errors: a cluster without a leader renews nothing, but the next attempt may still be
      // in time.
      const answer = await etcd3
        .call('leaseKeepAlive', { id: this.id }, { timeoutMs: this.ttl / 2 })
        .catch(() => undefined);
      this.leftAt = systemClock.now();
      if (answer === undefined) continue;
      if (answer.ttl > 0) this.renewedAt = askedAt;
      else this.lostAt = this.leftAt;
    }
  }
}
