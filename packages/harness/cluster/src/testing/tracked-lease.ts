// A lease that a test renews by hand, and that knows how long the store has promised to keep it. The
// promise counts from the moment when a request was sent, so a slow host cannot make an expiry look early.
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { ClusterError, PollTimeoutError, poll, systemClock } from '@corral/kit';
import { findClientNode } from '../client/store-clients.js';

type LeaseClient = Pick<Etcd3Client, 'call' | 'put' | 'get'>;

/** The timeout is short, because a request to a lost leader would otherwise delay the retry by several seconds. */
const requestTimeoutMs = 1_000;
const intervals = { clock: systemClock, intervalMs: 200, intervalMaxMs: 200 };
/** How much longer than the TTL a wait may take. It covers a few elections on a busy machine. */
const graceMs = 20_000;

export class TrackedLease {
  readonly id: bigint;
  /** The key that is attached to the lease. */
  readonly key: string;
  readonly ttlMs: number;
  #validUntil: number;

  private constructor(id: bigint, key: string, ttlMs: number, sentAt: number) {
    this.id = id;
    this.key = key;
    this.ttlMs = ttlMs;
    this.#validUntil = sentAt + ttlMs;
  }

  /** Grants a lease of `ttl` seconds, and attaches `key` to it. */
  static async grant(client: LeaseClient, key: string, ttl: number): Promise<TrackedLease> {
    const sentAt = systemClock.now();
    const { id } = await client.call('leaseGrant', { ttl });
    await client.put(key, 'leased', { lease: id });
    return new TrackedLease(id, key, ttl * 1_000, sentAt);
  }

  /** Whether the TTL has passed since the last acknowledged renewal was sent. */
  get isOverdue(): boolean {
    return systemClock.now() >= this.#validUntil;
  }

  /** Sends one renewal, and returns whether it was acknowledged. Rejects if the lease has ended. */
  async tryRenew(client: LeaseClient): Promise<boolean> {
    const sentAt = systemClock.now();
    const response = await client
      .call('leaseKeepAlive', { id: this.id }, { timeoutMs: requestTimeoutMs })
      .catch(() => undefined);
    if (response === undefined) return false;
    if (response.ttl <= 0) throw this.#createEndError(client);
    this.#validUntil = Math.max(this.#validUntil, sentAt + response.ttl * 1_000);
    return true;
  }

  /** Renews the lease until the acknowledged renewals span `forMs`. Rejects if the lease ends. */
  async keepAlive(client: LeaseClient, forMs: number): Promise<void> {
    let firstAt: number | undefined;
    const attempt = async (): Promise<true | undefined> => {
      const sentAt = systemClock.now();
      if (!(await this.tryRenew(client))) return undefined;
      firstAt ??= sentAt;
      return sentAt - firstAt >= forMs || undefined;
    };
    const what = `renewals of the lease of ${this.key}${describeNode(client)}`;
    await poll(attempt, { ...intervals, what, timeoutMs: forMs + graceMs });
  }

  /** Waits until the key is gone. Rejects if that happens before the TTL has passed, or not at all. */
  async waitForExpiry(client: LeaseClient): Promise<void> {
    const attempt = (): Promise<true | undefined> =>
      client.get(this.key, { timeoutMs: requestTimeoutMs }).then(
        (entry) => entry === undefined || undefined,
        () => undefined,
      );
    const timeoutMs = this.ttlMs + graceMs;
    await poll(attempt, { ...intervals, what: this.key, timeoutMs }).catch((error: unknown) => {
      if (!(error instanceof PollTimeoutError)) throw error;
      const message = `the lease of ${this.key} did not expire within ${timeoutMs} ms, with a TTL of ${this.ttlMs} ms${describeNode(client)}`;
      throw new ClusterError('E_TIMEOUT', message, { cause: error });
    });
    if (!this.isOverdue) throw this.#createEndError(client);
  }

  #createEndError(client: LeaseClient): ClusterError {
    const earlyMs = Math.round(this.#validUntil - systemClock.now());
    const detail =
      earlyMs > 0
        ? `${earlyMs} ms before its TTL had passed`
        : `after no renewal was acknowledged for ${this.ttlMs - earlyMs} ms`;
    return new ClusterError(
      'E_FAILED',
      `the lease of ${this.key} ended ${detail}${describeNode(client)}`,
    );
  }
}

function describeNode(client: LeaseClient): string {
  const node = findClientNode(client);
  return node === undefined ? '' : ` (via ${node})`;
}
