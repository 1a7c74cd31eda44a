// Engine leader election, through a lease in the registry. An engine of a newer version takes the
// lease from an older one, but never the other way around.
import type { Clock } from '@corral/kit';
import type { EngineLeaseStore } from '../registry/engine-lease-store.js';

/** The version of the engine's scheduling rules. fleet 1.0 uses 1. */
const engineVersion = 1;

type OtherLeader = { readonly machineId: string; readonly expiresAtMs: number };

export class LeaderElection {
  readonly #keys: EngineLeaseStore;
  readonly #clock: Clock;
  readonly #machineId: string;
  readonly #ttlMs: number;
  /** The lease's index while this engine holds it. */
  #leaseIndex: number | undefined;
  /**
   * The earliest time at which this engine may act. After it takes the lease from another engine,
   * it waits until that engine's lease would have expired.
   */
  #leadsFromMs = 0;
  #leadsUntilMs = 0;
  #otherLeader: OtherLeader | undefined;

  constructor(options: {
    readonly keys: EngineLeaseStore;
    readonly clock: Clock;
    readonly machineId: string;
    readonly ttlMs: number;
  }) {
    this.#keys = options.keys;
    this.#clock = options.clock;
    this.#machineId = options.machineId;
    this.#ttlMs = options.ttlMs;
  }

  /** Whether this engine may act now. This can change between two requests. */
  get isLeading(): boolean {
    const now = this.#clock.now();
    return this.#leaseIndex !== undefined && now >= this.#leadsFromMs && now < this.#leadsUntilMs;
  }

  /** The store's index at this engine's last renewal. */
  get leaseIndex(): number | undefined {
    return this.#leaseIndex;
  }

  /** The engine that held the lease at the last attempt, if that was another one. */
  get otherLeader(): OtherLeader | undefined {
    return this.#otherLeader;
  }

  /** A renewal publishes `viewDigest` in the lease. Rejects if the store does not respond. */
  async acquireOrRenew(viewDigest?: string): Promise<void> {
    this.#otherLeader = undefined;
    if (this.#leaseIndex !== undefined && (await this.#acquire(this.#leaseIndex, viewDigest)))
      return;
    const lease = await this.#keys.read();
    // The lease may be ours already, after a lost response or from a previous daemon on this machine.
    const isLocal = lease?.machineId === this.#machineId;
    if (lease !== undefined && !isLocal && lease.version >= engineVersion) {
      const expiresAtMs = this.#clock.now() + Math.min(lease.ttlMs, this.#ttlMs);
      this.#otherLeader = { machineId: lease.machineId, expiresAtMs };
      return;
    }
    const isAcquired = await this.#acquire(lease?.index);
    if (isAcquired && lease !== undefined && !isLocal)
      this.#leadsFromMs = this.#clock.now() + lease.ttlMs;
  }

  /** Releases the lease, so that another engine can lead immediately. */
  async resign(): Promise<void> {
    const leaseIndex = this.#leaseIndex;
    this.#leaseIndex = undefined;
    if (leaseIndex !== undefined) await this.#keys.release(leaseIndex);
  }

  async #acquire(previousIndex: number | undefined, viewDigest?: string): Promise<boolean> {
    // Compute the expiry before sending the request. The store starts the TTL later, so this engine
    // considers the lease expired before the store does.
    const untilMs = this.#clock.now() + this.#ttlMs;
    const isNewest = (await this.#keys.raiseEngineVersion(engineVersion)) <= engineVersion;
    const lease = { machineId: this.#machineId, version: engineVersion, ttlMs: this.#ttlMs };
    this.#leaseIndex = isNewest
      ? await this.#keys.acquire(lease, previousIndex, viewDigest)
      : undefined;
    if (this.#leaseIndex !== undefined) this.#leadsUntilMs = untilMs;
    return this.#leaseIndex !== undefined;
  }
}
