// Tracks the leases granted to the application. Their IDs may appear in key names.
import { formatLeaseId } from '../requests/v3-requests.js';
import type { StoreAdmin } from './store-admin.js';

/**
 * The maximum number of tracked leases, beyond which the oldest are evicted. The limit is needed because most
 * leases expire without the proxy noticing.
 */
const leasesMax = 10_000;
/** Each lease ID is stored in three formats: decimal, hexadecimal and zero-padded hexadecimal. */
const formatsPerLease = 3;

export class LeaseTracker {
  readonly #storeAdmin: StoreAdmin;
  readonly #activeIds = new Set<bigint>();
  /** Lease IDs as they may appear in keys. IDs stay in this set after their lease has ended. */
  readonly #formattedIds = new Set<string>();

  constructor(storeAdmin: StoreAdmin) {
    this.#storeAdmin = storeAdmin;
  }

  get size(): number {
    return this.#activeIds.size;
  }

  onGranted(id: bigint): void {
    addAsNewest(this.#activeIds, id, leasesMax);
    const hex = formatLeaseId(id);
    for (const text of [String(id), hex, hex.padStart(16, '0')]) {
      addAsNewest(this.#formattedIds, text, leasesMax * formatsPerLease);
    }
  }

  onRenewed(id: bigint): void {
    if (this.#activeIds.has(id)) this.onGranted(id);
  }

  onEnded(id: bigint): void {
    this.#activeIds.delete(id);
  }

  maskLeaseIds(key: string): string {
    if (this.#formattedIds.size === 0) return key;
    const maskIfLease = (digits: string): string =>
      this.#formattedIds.has(digits) ? '{lease}' : digits;
    // Only mask IDs of at least 8 digits. A shorter ID was chosen by the application, and could
    // match an unrelated number in the key.
    return key.replace(/\d{8,}/g, maskIfLease).replace(/[\da-f]{8,}/gi, maskIfLease);
  }

  /** Revokes all leases, and returns the IDs of those that were still alive. Rejects if no lease was revoked. */
  async expire(token: string | undefined): Promise<ReadonlySet<bigint>> {
    const revoked = new Set<bigint>();
    const outcomes = await Promise.allSettled(
      [...this.#activeIds].map(async (id) => {
        if (await this.#storeAdmin.revoke(id, token)) revoked.add(id);
        this.onEnded(id);
      }),
    );
    if (revoked.size > 0) return revoked;
    const rejection = outcomes.find((outcome) => outcome.status === 'rejected');
    throw rejection?.reason ?? new Error("the application's leases had already expired");
  }
}

function addAsNewest<T>(set: Set<T>, value: T, max: number): void {
  set.delete(value);
  set.add(value);
  for (const oldest of set) {
    if (set.size <= max) return;
    set.delete(oldest);
  }
}
