// Which clients lost a key to an injected lease expiry, and which of their writes were applied afterwards.
import { haveCommonKeys } from '../../names/key-ranges.js';
import type { KeyRange } from '../../names/key-ranges.js';
import type { Entry } from '../../run/entry.js';
import type { EtcdSeen } from '../names/seen.js';
import type { Change } from '../names/v3-keys.js';

type Attached = { readonly keys: KeyRange; readonly lease: bigint; readonly owner: string };

export class LeaseLosses {
  #attached: readonly Attached[] = [];
  /** Undefined before the expiry. */
  #revoked: ReadonlySet<bigint> | undefined;
  readonly #owners = new WeakMap<Entry, string>();
  /** They lost a key, and have attached none since. */
  readonly #losers = new Set<string>();
  /** Requests that reached the store after the expiry. One that was in flight may have been applied before it. */
  readonly #late = new WeakSet<Entry>();

  /** `owner` tells the client that sends it from all others. */
  sent(entry: Entry, owner: string): void {
    this.#owners.set(entry, owner);
    if (this.#revoked !== undefined) this.#late.add(entry);
  }

  /** `expire` gives the leases that it revoked, and `heldRequest` goes to the store after that. */
  async follow(expire: () => Promise<ReadonlySet<bigint>>, held: Entry): Promise<void> {
    const before = new Set(this.#attached);
    const revoked = await expire();
    this.#revoked = revoked;
    for (const { lease, owner } of [...before, ...this.#attached]) {
      if (revoked.has(lease)) this.#losers.add(owner);
    }
    this.#attached = this.#attached.filter(({ lease }) => !revoked.has(lease));
    // A quick client has a new lease before the last revocation is acknowledged.
    for (const one of this.#attached) if (!before.has(one)) this.#losers.delete(one.owner);
    this.#late.add(held);
  }

  applied(entry: Entry, changes: readonly Change[]): void {
    const owner = this.#owners.get(entry);
    if (owner === undefined) return;
    for (const { keys, lease } of changes) {
      if (lease === 'kept') continue;
      this.#attached = this.#attached.filter((one) => !haveCommonKeys([one.keys], [keys]));
      if (lease === 'deleted' || lease === 0n) continue;
      this.#attached = [...this.#attached, { keys, lease, owner }];
      // The store takes no put with an expired lease: it came just before the expiry, or the lease is a new one.
      if (this.#revoked?.has(lease) === true && !this.#late.has(entry)) {
        this.#losers.add(owner);
        return;
      }
      this.#losers.delete(owner);
    }
    const hasPut = changes.some(({ lease }) => lease !== 'deleted');
    if (hasPut && this.#late.has(entry) && this.#losers.has(owner)) {
      Object.assign(entry, { isAfterLeaseLoss: true } satisfies Partial<EtcdSeen>);
    }
  }
}
