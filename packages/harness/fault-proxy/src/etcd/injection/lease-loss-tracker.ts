// Tracks which clients lost a key to an injected lease expiry, and which of their writes were
// applied afterward.
import { haveCommonKeys } from '../../requests/key-ranges.js';
import type { KeyRange } from '../../requests/key-ranges.js';
import type { RequestEntry } from '../../injection/request-entry.js';
import type { EtcdRequestRecord } from '../requests/request-record.js';
import type { KeyChange } from '../requests/v3-keys.js';

type LeasedKey = { readonly keys: KeyRange; readonly lease: bigint; readonly owner: string };

export class LeaseLossTracker {
  #leasedKeys: readonly LeasedKey[] = [];
  /** The revoked leases. Undefined until the expiry has been injected. */
  #revokedLeases: ReadonlySet<bigint> | undefined;
  readonly #owners = new WeakMap<RequestEntry, string>();
  /** Clients that lost a key to the lease expiry, and have not written a leased key since. */
  readonly #affectedOwners = new Set<string>();
  /**
   * Requests that were forwarded after the lease expiry. Requests that were already in flight are
   * excluded, because etcd may have applied them before the expiry.
   */
  readonly #sentAfterExpiry = new WeakSet<RequestEntry>();

  /** Records which client sent a request. `owner` is the client's unique ID. */
  onSent(entry: RequestEntry, owner: string): void {
    this.#owners.set(entry, owner);
    if (this.#revokedLeases !== undefined) this.#sentAfterExpiry.add(entry);
  }

  /**
   * Calls `expire` to revoke the leases, and records which clients lost a key. `heldRequest` is the
   * request that triggered the fault, and counts as sent after the expiry.
   */
  async trackExpiry(
    expire: () => Promise<ReadonlySet<bigint>>,
    heldRequest: RequestEntry,
  ): Promise<void> {
    const keysBefore = new Set(this.#leasedKeys);
    const revoked = await expire();
    this.#revokedLeases = revoked;
    for (const { lease, owner } of [...keysBefore, ...this.#leasedKeys]) {
      if (revoked.has(lease)) this.#affectedOwners.add(owner);
    }
    this.#leasedKeys = this.#leasedKeys.filter(({ lease }) => !revoked.has(lease));
    // Count a client as recovered if it has already written a key with a new lease while `expire` was running.
    for (const leasedKey of this.#leasedKeys)
      if (!keysBefore.has(leasedKey)) this.#affectedOwners.delete(leasedKey.owner);
    this.#sentAfterExpiry.add(heldRequest);
  }

  onApplied(entry: RequestEntry, changes: readonly KeyChange[]): void {
    const owner = this.#owners.get(entry);
    if (owner === undefined) return;
    for (const { keys, lease } of changes) {
      if (lease === 'kept') continue;
      this.#leasedKeys = this.#leasedKeys.filter(
        (leasedKey) => !haveCommonKeys([leasedKey.keys], [keys]),
      );
      if (lease === 'deleted' || lease === 0n) continue;
      this.#leasedKeys = [...this.#leasedKeys, { keys, lease, owner }];
      // Count the key as lost if the put used a revoked lease. etcd rejects such puts, so this one was applied
      // just before the revocation. Any other put uses a new lease, so its client has recovered.
      if (this.#revokedLeases?.has(lease) === true && !this.#sentAfterExpiry.has(entry)) {
        this.#affectedOwners.add(owner);
        return;
      }
      this.#affectedOwners.delete(owner);
    }
    const hasPut = changes.some(({ lease }) => lease !== 'deleted');
    if (hasPut && this.#sentAfterExpiry.has(entry) && this.#affectedOwners.has(owner)) {
      Object.assign(entry, { isAfterLeaseLoss: true } satisfies Partial<EtcdRequestRecord>);
    }
  }
}
