// Checks that all members produce the same store event at each index. The first member to apply an
// index defines the expected event, and other members, watchers and clients are compared with it.
import type { Operation } from '@corral/history-checker';
import type { CheckResults } from '@corral/raft/testing';
import type { Event, Store } from '@corral/v2-store';

export class StoreChecker {
  readonly #verdicts: CheckResults;
  readonly #wallTimeMax: () => number;
  /**
   * The events by store index. The array is sparse, because TTL refreshes and changes to hidden
   * keys produce no watch event.
   */
  readonly #events: (Event | undefined)[] = [];
  /** For each key, the indexes at which it changed, in ascending order. */
  readonly #changes = new Map<string, number[]>();
  /** The store index at which each value was written. Clients never write the same value twice. */
  readonly #indexByValue = new Map<string, number>();
  readonly #hashByIndex = new Map<number, string>();

  /** `wallTimeMax` returns the latest time that any member's clock has shown. */
  constructor(verdicts: CheckResults, wallTimeMax: () => number) {
    this.#verdicts = verdicts;
    this.#wallTimeMax = wallTimeMax;
  }

  /** The index of the latest watch event on any member. */
  get index(): number {
    return this.#events.length - 1;
  }

  /** Checks every event that a member's store applies from now on. */
  follow(id: string, store: Store): void {
    let lastIndex = store.index;
    const onEvent = (event: Event): void => {
      const isOrdered = event.storeIndex > lastIndex;
      const invariant = 'watchers see each event once, in order';
      this.#verdicts.expect(
        isOrdered,
        invariant,
        () => `${id}: event ${event.storeIndex} came after event ${lastIndex}`,
      );
      lastIndex = event.storeIndex;
      this.#checkEvent(id, event);
    };
    const options = { path: '/', recursive: true, stream: true, sinceIndex: 0 };
    store.watch(options, onEvent, () => this.follow(id, store));
  }

  /**
   * Checks that stores at the same index have the same hash. This reads the whole store, so it is
   * too slow to run after every event.
   */
  checkHash(id: string, store: Store): void {
    const hash = store.hash();
    const expected = this.#hashByIndex.get(store.index) ?? hash;
    const invariant = 'members are equal at equal index';
    this.#verdicts.expect(
      expected === hash,
      invariant,
      () => `${id} differs at index ${store.index}`,
    );
    this.#hashByIndex.set(store.index, hash);
  }

  /**
   * Returns the store index at which an operation's value was written, or `'never'` if it was not.
   * Returns undefined if the operation writes no value.
   */
  findWriteIndex({ action }: Operation): number | 'never' | undefined {
    return 'value' in action ? (this.#indexByValue.get(action.value) ?? 'never') : undefined;
  }

  event(index: number): Event | undefined {
    return this.#events[index];
  }

  /** Returns the index of the first event at or after `index` that changed a client's key (under `/1/`). */
  nextUserEvent(index: number): number | undefined {
    for (let current = index; current < this.#events.length; current += 1) {
      if (this.#events[current]?.node.key.startsWith('/1/') === true) return current;
    }
    return undefined;
  }

  /** Returns the last index at or before `index` at which `key` changed, or 0 if there is none. */
  lastChange(key: string, index: number): number {
    const changes = this.#changes.get(key) ?? [];
    let [low, high] = [0, changes.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((changes[middle] ?? 0) <= index) low = middle + 1;
      else high = middle;
    }
    return changes[low - 1] ?? 0;
  }

  /** Returns the first index after `index` at which `key` changed, or Infinity if there is none yet. */
  nextChange(key: string, index: number): number {
    const changes = this.#changes.get(key) ?? [];
    const lastIndex = this.lastChange(key, index);
    if (lastIndex === 0) return changes[0] ?? Infinity;
    return changes[changes.indexOf(lastIndex) + 1] ?? Infinity;
  }

  #checkEvent(id: string, event: Event): void {
    const index = event.storeIndex;
    const expected = this.#events[index];
    if (expected === undefined) {
      this.#events[index] = event;
      const { key, value } = event.node;
      if (event.action === 'expire') this.#checkExpiry(event);
      // Skip fleet's keys, because fleet machines legitimately write the same value repeatedly.
      if (value !== undefined && key.startsWith('/1/') && !key.startsWith('/1/fleet/')) {
        // Client values are unique, so a repeated value means that a request was applied twice.
        const firstIndex = this.#indexByValue.get(value);
        const invariant = 'a request takes effect once';
        const isFirstWrite = firstIndex === undefined;
        this.#verdicts.expect(
          isFirstWrite,
          invariant,
          () => `${describeEvent(event)} was applied at indexes ${firstIndex} and ${index}`,
        );
        this.#indexByValue.set(value, index);
      }
      const changes = this.#changes.get(key);
      if (changes === undefined) this.#changes.set(key, [index]);
      else changes.push(index);
      return;
    }
    this.#verdicts.expect(
      isSameEvent(expected, event),
      'state machine safety',
      () =>
        `${id} has ${describeEvent(event)} at index ${index}; another member has ${describeEvent(expected)}`,
    );
  }

  #checkExpiry(event: Event): void {
    this.#verdicts.count('keys expired');
    const isEarly = (event.prevNode?.expiration ?? 0) > this.#wallTimeMax();
    this.#verdicts.expect(!isEarly, 'no key expires early', () => describeEvent(event));
  }
}

function isSameEvent(a: Event, b: Event): boolean {
  return (
    a.action === b.action &&
    a.node.key === b.node.key &&
    a.node.value === b.node.value &&
    a.node.createdIndex === b.node.createdIndex &&
    a.node.expiration === b.node.expiration &&
    a.prevNode?.modifiedIndex === b.prevNode?.modifiedIndex
  );
}

function describeEvent({ action, node }: Event): string {
  return `${action} ${node.key}=${node.value ?? ''}`;
}
