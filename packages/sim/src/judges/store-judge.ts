// Checks that all members produce the same store event at each index. The first member to apply an
// index defines the expected event, and other members, watchers and clients are compared with it.
import type { Operation } from '@corral/checker';
import type { CheckResults } from '@corral/raft/testing';
import type { Event, Store } from '@corral/store';

export class StoreJudge {
  readonly #verdicts: CheckResults;
  readonly #wallTimeMax: () => number;
  /** The events by store index. TTL refreshes and hidden keys leave holes. */
  readonly #events: (Event | undefined)[] = [];
  /** For each key, the indexes at which it changed, in ascending order. */
  readonly #changes = new Map<string, number[]>();
  /** The index at which each client value was written. */
  readonly #values = new Map<string, number>();
  /** Hashes of the whole store, by store index. */
  readonly #hashes = new Map<number, string>();

  /** `wallTimeMax` returns the latest time that any member's clock has shown. */
  constructor(verdicts: CheckResults, wallTimeMax: () => number) {
    this.#verdicts = verdicts;
    this.#wallTimeMax = wallTimeMax;
  }

  /** The highest index that any member has applied. */
  get index(): number {
    return this.#events.length - 1;
  }

  /** Checks every event that a member's store applies from now on. */
  follow(id: string, store: Store): void {
    let last = store.index;
    const see = (event: Event): void => {
      const ordered = event.storeIndex > last;
      const rule = 'watchers see each event once, in order';
      this.#verdicts.expect(
        ordered,
        rule,
        () => `${id}: event ${event.storeIndex} came after event ${last}`,
      );
      last = event.storeIndex;
      this.#applied(id, event);
    };
    const options = { path: '/', recursive: true, stream: true, sinceIndex: 0 };
    store.watch(options, see, () => this.follow(id, store));
  }

  /**
   * Checks that stores at the same index have the same hash. This reads the whole store, so it is
   * too slow to run after every event.
   */
  compare(id: string, store: Store): void {
    const hash = store.hash();
    const known = this.#hashes.get(store.index) ?? hash;
    const rule = 'members are equal at equal index';
    this.#verdicts.expect(known === hash, rule, () => `${id} differs at index ${store.index}`);
    this.#hashes.set(store.index, hash);
  }

  /**
   * Returns the index at which a write's value was applied, `never` if it was not, or undefined if
   * the operation has no value.
   */
  fateOf({ action }: Operation): number | 'never' | undefined {
    return 'value' in action ? (this.#values.get(action.value) ?? 'never') : undefined;
  }

  event(index: number): Event | undefined {
    return this.#events[index];
  }

  /** Returns the index of the first event on a client key at or after `index`. */
  nextUserEvent(index: number): number | undefined {
    for (let at = index; at < this.#events.length; at += 1) {
      if (this.#events[at]?.node.key.startsWith('/1/') === true) return at;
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
    const last = this.lastChange(key, index);
    if (last === 0) return changes[0] ?? Infinity;
    return changes[changes.indexOf(last) + 1] ?? Infinity;
  }

  #applied(id: string, event: Event): void {
    const index = event.storeIndex;
    const known = this.#events[index];
    if (known === undefined) {
      this.#events[index] = event;
      const { key, value } = event.node;
      if (event.action === 'expire') this.#expired(event);
      // fleet's keys are excluded, because its machines write the same value repeatedly.
      if (value !== undefined && key.startsWith('/1/') && !key.startsWith('/1/fleet/')) {
        // Client values are unique, so a repeated value means that a request was applied twice.
        const first = this.#values.get(value);
        const rule = 'a request takes effect once';
        const once = first === undefined;
        this.#verdicts.expect(
          once,
          rule,
          () => `${describe(event)} was applied at indexes ${first} and ${index}`,
        );
        this.#values.set(value, index);
      }
      const changes = this.#changes.get(key);
      if (changes === undefined) this.#changes.set(key, [index]);
      else changes.push(index);
      return;
    }
    this.#verdicts.expect(
      isSame(known, event),
      'state machine safety',
      () => `${id} has ${describe(event)} at index ${index}; another member has ${describe(known)}`,
    );
  }

  #expired(event: Event): void {
    this.#verdicts.count('keys expired');
    const early = (event.prevNode?.expiration ?? 0) > this.#wallTimeMax();
    this.#verdicts.expect(!early, 'no key expires early', () => describe(event));
  }
}

function isSame(a: Event, b: Event): boolean {
  return (
    a.action === b.action &&
    a.node.key === b.node.key &&
    a.node.value === b.node.value &&
    a.node.createdIndex === b.node.createdIndex &&
    a.node.expiration === b.node.expiration &&
    a.prevNode?.modifiedIndex === b.prevNode?.modifiedIndex
  );
}

function describe({ action, node }: Event): string {
  return `${action} ${node.key}=${node.value ?? ''}`;
}
