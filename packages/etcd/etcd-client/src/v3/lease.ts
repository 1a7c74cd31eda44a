// A lease that is kept alive until it is revoked or lost.
import { failures } from '@corral/v3-protocol';
import type { Etcd3Caller, BackgroundTask } from './caller.js';
import { isEtcd3Failure } from './errors.js';

export class Lease implements AsyncDisposable {
  readonly id: bigint;
  /** The TTL in seconds, as granted by the cluster. */
  readonly ttl: number;
  readonly #caller: Etcd3Caller;
  readonly #lost = new AbortController();
  readonly #renewals: BackgroundTask;
  #isRevokeRequested = false;
  #isRevoked = false;

  private constructor(caller: Etcd3Caller, id: bigint, ttl: number, grantedAt: number) {
    this.#caller = caller;
    this.id = id;
    this.ttl = ttl;
    this.#renewals = caller.begin();
    this.#keepAlive(grantedAt).catch((error: unknown) => this.#lost.abort(error));
  }

  static async grant(
    caller: Etcd3Caller,
    ttlSeconds: number,
    signal?: AbortSignal,
  ): Promise<Lease> {
    const sentAt = caller.clock.now();
    // A retry is safe. At worst it creates a second lease, which has no keys and expires on its own.
    const callOptions = { signal, repeats: true };
    const { id, ttl } = await caller.call('leaseGrant', { ttl: ttlSeconds }, callOptions);
    return new Lease(caller, id, ttl, sentAt);
  }

  /**
   * Aborts as soon as the lease may have expired: the cluster reports it as gone, or no renewal has
   * succeeded for `ttl` seconds. Another client may then hold whatever the lease guards. Also
   * aborts when the client closes, which stops the renewals.
   */
  get lost(): AbortSignal {
    return this.#lost.signal;
  }

  /** Revokes the lease, which deletes its keys. Succeeds if the lease has already ended. */
  async revoke(): Promise<void> {
    if (this.#isRevoked) return;
    this.#isRevokeRequested = true;
    this.#renewals[Symbol.dispose]();
    try {
      await this.#caller.call('leaseRevoke', { id: this.id }, { repeats: true });
    } catch (error) {
      if (!isEtcd3Failure(error, failures.leaseNotFound)) throw error;
    }
    this.#isRevoked = true;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.revoke();
  }

  /** Renews the lease three times per TTL. `renewedAt` is when the last successful grant or renewal was sent. */
  async #keepAlive(renewedAt: number): Promise<void> {
    const { clock } = this.#caller;
    using renewals = this.#renewals;
    const { signal } = renewals;
    const ttlMs = this.ttl * 1_000;
    try {
      for (;;) {
        await clock.sleep(ttlMs / 3, { signal });
        const sentAt = clock.now();
        const timeoutMs = renewedAt + ttlMs - sentAt;
        if (timeoutMs <= 0) throw new Error(`the lease was not renewed within ${this.ttl} s`);
        const callOptions = { signal, timeoutMs };
        const { ttl } = await this.#caller.call('leaseKeepAlive', { id: this.id }, callOptions);
        if (ttl === 0) throw new Error(failures.leaseNotFound.message);
        renewedAt = sentAt;
      }
    } catch (error) {
      if (!this.#isRevokeRequested) throw error;
    }
  }
}
