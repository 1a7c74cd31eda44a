// What all members have to agree on: the store's events, one per index. The first member that applies
// an index settles it; the others, watchers and clients are compared with that.
import type { Operation } from '@corral/checker';
import type { CheckResults } from '@corral/raft/testing';
import type { Event, Store } from '@corral/store';

export class StoreJudge {
  readonly #verdicts: CheckResults;
  readonly #wallTimeMax: () => number;
  /** By store index; refreshes and hidden keys leave holes. */
  readonly #events: (Event | undefined)[] = [];
  /** Indexes at which a key changed, ascending. */
  readonly #changes = new Map<string, number[]>();
  /** Where each value of a client was written. */
  readonly #values = new Map<string, number>();
  /** Full hashes by store index. */
  readonly #hashes = new Map<number, string>();

  /** `wallTimeMax` is the latest time that any member's clock has shown. */
  constructor(verdicts: CheckResults, wallTimeMax: () => number) {
    this.#verdicts = verdicts;
    this.#wallTimeMax = wallTimeMax;
  }

  /** The highest index that any member has applied. */
  get index(): number {
    return this.#events.length - 1;
  }

  /** Compares everything that a member applies from now on. */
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

  /** Equal indexes mean equal stores. Looks at everything: not after each event. */
  compare(id: string, store: Store): void {
    const hash = store.hash();
    const known = this.#hashes.get(store.index) ?? hash;
    const rule = 'members are equal at equal index';
    this.#verdicts.expect(known === hash, rule, () => `${id} differs at index ${store.index}`);
    this.#hashes.set(store.index, hash);
  }

  /** Where the value of a write stands: its index, `never`, or undefined if it has none. */
  fateOf({ action }: Operation): number | 'never' | undefined {
    return 'value' in action ? (this.#values.get(action.value) ?? 'never') : undefined;
  }

  event(index: number): Event | undefined {
    return this.#events[index];
  }

  /** The first event of a client's key at or above `index`. */
  nextUserEvent(index: number): number | undefined {
    for (let at = index; at < this.#events.length; at += 1) {
      if (this.#events[at]?.node.key.startsWith('/1/') === true) return at;
    }
    return undefined;
  }

  /** The last index up to `index` at which `key` changed; 0: it never did. */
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

  /** The first index above `index` at which `key` changed; Infinity: it has not yet. */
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
      // Machines write the same value again and again.
      if (value !== undefined && key.startsWith('/1/') && !key.startsWith('/1/fleet/')) {
        // Values of clients are unique, so a value that comes twice is a request that was applied twice.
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
