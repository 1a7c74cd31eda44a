// A lease that a client keeps alive, with the timestamps that the lock checker needs.
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { systemClock } from '@corral/kit';

export class Session {
  readonly id: bigint;
  /** The lease's TTL in milliseconds. */
  readonly ttl: number;
  /** When the last successful renewal was sent. */
  renewedAt: number;
  /** When the last renewal attempt finished, whether or not it succeeded. */
  leftAt: number;
  /** When the cluster reported that the lease had expired. */
  lostAt: number | undefined;
  readonly #stopped = new AbortController();
  readonly #renewalLoop: Promise<void>;

  private constructor(etcd3: Etcd3Client, id: bigint, ttl: number, sentAt: number) {
    this.id = id;
    this.ttl = ttl;
    this.renewedAt = sentAt;
    this.leftAt = systemClock.now();
    this.#renewalLoop = this.#renew(etcd3);
  }

  static async grant(etcd3: Etcd3Client, ttlSeconds: number): Promise<Session> {
    const sentAt = systemClock.now();
    const { id, ttl } = await etcd3.call('leaseGrant', { ttl: ttlSeconds });
    return new Session(etcd3, id, ttl * 1_000, sentAt);
  }

  get isEnded(): boolean {
    return this.#stopped.signal.aborted || this.lostAt !== undefined;
  }

  /** Stops renewing. A renewal that is in flight may still succeed. */
  stop(): void {
    this.#stopped.abort();
  }

  /** Stops renewing, and resolves when the last renewal attempt has finished. */
  close(): Promise<void> {
    this.stop();
    return this.#renewalLoop;
  }

  async #renew(etcd3: Etcd3Client): Promise<void> {
    const { signal } = this.#stopped;
    while (!this.isEnded) {
      await systemClock.sleep(this.ttl / 3, { signal }).catch(() => undefined);
      if (signal.aborted) return;
      const sentAt = systemClock.now();
      // Ignore errors: renewal fails while there is no leader, but the next attempt may still be in
      // time.
      const response = await etcd3
        .call('leaseKeepAlive', { id: this.id }, { timeoutMs: this.ttl / 2 })
        .catch(() => undefined);
      this.leftAt = systemClock.now();
      if (response === undefined) continue;
      if (response.ttl > 0) this.renewedAt = sentAt;
      else this.lostAt = this.leftAt;
    }
  }
}
