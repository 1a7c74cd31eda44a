// The leases that the program was granted, by which keys may be named.
import { leaseText } from '../names/v3-requests.js';
import type { Store } from './store.js';

/** Most leases end by themselves, and nobody tells. With more than that, the oldest are forgotten. */
const leasesMax = 10_000;
/** Ways to write one. */
const textsOfOne = 3;

export class Leases {
  readonly #store: Store;
  readonly #held = new Set<bigint>();
  /** As keys have them. Those of leases that are gone stay. */
  readonly #texts = new Set<string>();

  constructor(store: Store) {
    this.#store = store;
  }

  /** How many the program holds. */
  get size(): number {
    return this.#held.size;
  }

  granted(id: bigint): void {
    addLast(this.#held, id, leasesMax);
    const hex = leaseText(id);
    for (const text of [String(id), hex, hex.padStart(16, '0')]) {
      addLast(this.#texts, text, leasesMax * textsOfOne);
    }
  }

  renewed(id: bigint): void {
    if (this.#held.has(id)) this.granted(id);
  }

  gone(id: bigint): void {
    this.#held.delete(id);
  }

  /** The key with `{lease}` in place of each of them. */
  hide(key: string): string {
    if (this.#texts.size === 0) return key;
    const hidden = (digits: string): string => (this.#texts.has(digits) ? '{lease}' : digits);
    // Shorter ones are chosen by programs, and mean other things as well.
    return key.replace(/\d{8,}/g, hidden).replace(/[\da-f]{8,}/gi, hidden);
  }

  /** Revokes all of them, and gives the ids of those that it ended. Rejects where that is none. */
  async expire(token: string | undefined): Promise<ReadonlySet<bigint>> {
    const revoked = new Set<bigint>();
    const outcomes = await Promise.allSettled(
      [...this.#held].map(async (id) => {
        if (await this.#store.revoke(id, token)) revoked.add(id);
        this.gone(id);
      }),
    );
    if (revoked.size > 0) return revoked;
    const denied = outcomes.find((one) => one.status === 'rejected');
    throw denied?.reason ?? new Error("the application's leases had already expired");
  }
}

/** As the newest of at most `max`. */
function addLast<T>(all: Set<T>, one: T, max: number): void {
  all.delete(one);
  all.add(one);
  for (const oldest of all) {
    if (all.size <= max) return;
    all.delete(oldest);
  }
}
