// Keeps this machine's claim up to date. An agent claims a unit, checks that the unit is still placed on
// its machine, and only then loads it. An engine removes the placement, and then reads the claims. So at
// least one of the two sees the other's write.
import type { ClaimStore } from '../registry/claim-store.js';

export class ClaimPublisher {
  readonly #claims: ClaimStore;
  readonly #machineId: string;
  #index: number | undefined;
  /** The claimed names as one string. Undefined if the registry may have another claim. */
  #published: string | undefined;
  #invalidationCount = 0;

  constructor(options: { readonly claims: ClaimStore; readonly machineId: string }) {
    this.#claims = options.claims;
    this.#machineId = options.machineId;
  }

  /** Call this when the machine registers, because an engine may have revoked its claim before that. */
  invalidate(): void {
    this.#published = undefined;
    this.#invalidationCount += 1;
  }

  async publish(units: readonly string[]): Promise<void> {
    const names = [...new Set(units)].sort();
    if (names.join(' ') === this.#published) return;
    const invalidationCount = this.#invalidationCount;
    this.#published = undefined;
    this.#index = await this.#claims.write(this.#machineId, names, this.#index);
    if (invalidationCount === this.#invalidationCount) this.#published = names.join(' ');
  }
}
