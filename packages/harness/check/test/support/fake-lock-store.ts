// An in-memory v3 client with the leases and transactions that the lock workload uses. Each request
// takes 10 ms. A lease expires only when the test says so.
import { systemClock } from '@corral/kit';

type StoredKey = { value: string; createRevision: number; modRevision: number; lease?: bigint };
type Transaction = {
  readonly if: readonly [{ readonly key: string; readonly createRevision: number }];
  readonly then: readonly [
    | { readonly delete: string }
    | { readonly put: string; readonly value: string; readonly lease?: bigint },
  ];
};

export class FakeLockStore {
  readonly keys = new Map<string, StoredKey>();
  /** The names of the requests so far. */
  readonly requests: string[] = [];
  /** Requests with this name fail without an effect. */
  failingRequest: string | undefined;
  readonly #leases = new Set<bigint>();
  #lastLease = 0n;
  #revision = 100;

  expire(id: bigint): void {
    this.#leases.delete(id);
    for (const [key, { lease }] of this.keys) if (lease === id) this.keys.delete(key);
    this.#revision += 1;
  }

  async call(name: string, { id = 0n, ttl = 1 }): Promise<object> {
    await this.receive(name);
    if (name === 'leaseRevoke') this.expire(id);
    if (name !== 'leaseGrant') return { ttl: this.#leases.has(id) ? ttl : 0 };
    this.#lastLease += 1n;
    this.#leases.add(this.#lastLease);
    return { id: this.#lastLease, ttl };
  }

  async list(range: string | { readonly prefix: string }): Promise<object> {
    await this.receive('list');
    const prefix = typeof range === 'string' ? range : range.prefix;
    const kvs = [...this.keys].filter(([key]) => key.startsWith(prefix)).map(([, kv]) => kv);
    return { kvs, revision: this.#revision };
  }

  async txn({ if: [guard], then: [change] }: Transaction): Promise<object> {
    await this.receive('delete' in change ? 'unlock' : 'lease' in change ? 'enqueue' : 'write');
    const succeeded = (this.keys.get(guard.key)?.createRevision ?? 0) === guard.createRevision;
    if (!succeeded) return { succeeded, revision: this.#revision, results: [] };
    const revision = (this.#revision += 1);
    if ('delete' in change) this.keys.delete(change.delete);
    else this.keys.set(change.put, { ...change, createRevision: revision, modRevision: revision });
    return { succeeded, revision, results: [] };
  }

  async receive(name: string): Promise<void> {
    this.requests.push(name);
    await systemClock.sleep(10);
    if (name === this.failingRequest) throw new Error('timed out');
  }
}
