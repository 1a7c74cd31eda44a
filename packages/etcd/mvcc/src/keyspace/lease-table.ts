// Leases and their attached keys. The server, not the store, decides when a lease expires.
import type { Bytes } from '../requests/requests.js';

export type Lease = {
  readonly id: bigint;
  /** The TTL in seconds, as granted. */
  readonly grantedTtl: number;
  /** The Raft log index of the last renewal, or 0 if there was none. */
  readonly renewedAt: number;
  readonly keys: ReadonlySet<Bytes>;
};

type MutableLease = Lease & { renewedAt: number; readonly keys: Set<Bytes> };

export class LeaseTable {
  readonly #leases = new Map<bigint, MutableLease>();

  get size(): number {
    return this.#leases.size;
  }

  get(id: bigint): Lease | undefined {
    return this.#leases.get(id);
  }

  all(): Iterable<Lease> {
    return this.#leases.values();
  }

  add(id: bigint, grantedTtl: number, renewedAt: number): void {
    this.#leases.set(id, { id, grantedTtl, renewedAt, keys: new Set() });
  }

  remove(id: bigint): void {
    this.#leases.delete(id);
  }

  /** Records a renewal at `logIndex`. Returns false if the lease does not exist. */
  renew(id: bigint, logIndex: number): boolean {
    const lease = this.#leases.get(id);
    if (lease !== undefined) lease.renewedAt = logIndex;
    return lease !== undefined;
  }

  /** Moves a key from one lease to another. 0n means no lease. */
  move(key: Bytes, from: bigint, to: bigint): void {
    if (from === to) return;
    if (from !== 0n) this.#leases.get(from)?.keys.delete(key);
    if (to !== 0n) this.#leases.get(to)?.keys.add(key);
  }
}
