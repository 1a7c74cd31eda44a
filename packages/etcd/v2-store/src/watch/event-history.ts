// A ring buffer of the store's latest events, which lets a watch start at a past index. Every store
// index has exactly one record, even for a refresh. So a record's position can be computed from its
// index.
import type { Event } from '../tree/event.js';
import type { RemovedNames } from '../tree/removed-names.js';

export type HistoryRecord = {
  readonly event: Event;
  /** The names below a removed directory. Undefined for all other events. */
  readonly removedNames: RemovedNames | undefined;
};

export class EventHistory {
  readonly #capacity: number;
  readonly #ring: HistoryRecord[] = [];
  /** Index of the newest record, or 0 if there is none. */
  #lastIndex = 0;
  /** Index of the first record ever added, which was stored in slot 0. */
  #firstIndex = 0;

  constructor(capacity: number) {
    if (!Number.isInteger(capacity) || capacity < 1) {
      throw new RangeError(`historyMax must be a positive integer, not ${capacity}`);
    }
    this.#capacity = capacity;
  }

  /** The oldest index still in the history, or `lastIndex + 1` if the history is empty. */
  get oldestIndex(): number {
    return this.#lastIndex - this.#ring.length + 1;
  }

  /** Index of the newest record, or 0 if there is none. */
  get lastIndex(): number {
    return this.#lastIndex;
  }

  get isEmpty(): boolean {
    return this.#ring.length === 0;
  }

  /** Appends the record of the next index, dropping the oldest one when full. */
  add(record: HistoryRecord): void {
    const index = record.event.storeIndex;
    if (this.#ring.length === 0) this.#firstIndex = index;
    // Until the ring is full, the next slot equals its length, so this appends.
    this.#ring[this.#slotOf(index)] = record;
    this.#lastIndex = index;
  }

  /** Returns the record at `index`, or undefined if it is outside the history. */
  at(index: number): HistoryRecord | undefined {
    if (index < this.oldestIndex || index > this.#lastIndex) return undefined;
    return this.#ring[this.#slotOf(index)];
  }

  /** All records, oldest first. */
  toArray(): readonly HistoryRecord[] {
    const oldestSlot = this.#slotOf(this.oldestIndex);
    return [...this.#ring.slice(oldestSlot), ...this.#ring.slice(0, oldestSlot)];
  }

  #slotOf(index: number): number {
    return (index - this.#firstIndex) % this.#capacity;
  }
}
