// Issues the IDs of one cluster's set workloads. No ID is issued twice, so workloads can share a table.
import { randomInt } from 'node:crypto';

export class IdSequence {
  /**
   * The first ID. It is random, because an equal ID left by an earlier run would hide a lost write. It is
   * small enough that a billion more IDs still fit in a signed 32-bit column.
   */
  readonly #first = randomInt(1, 1_000_000) * 1_000;
  #next = this.#first;

  next(): number {
    this.#next += 1;
    return this.#next - 1;
  }

  /** Whether `id` was issued. */
  has(id: string): boolean {
    return /^[1-9]\d*$/.test(id) && Number(id) >= this.#first && Number(id) < this.#next;
  }
}
