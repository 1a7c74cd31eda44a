// A watcher that checks every delivery against the model. Each delivery must continue where the
// previous one ended, with no gaps.
import type { Event, MvccStore, WatchOptions, Watcher } from '@corral/mvcc';
import type { NaiveStore } from '@corral/mvcc/testing';
import { expect } from 'vitest';

export class CheckedWatcher {
  readonly #store: MvccStore;
  /** The model has the complete history. The store may lag behind it. */
  readonly #model: NaiveStore;
  readonly #options: WatchOptions;
  readonly #watcher: Watcher;
  /** All events before this revision have been delivered. */
  #nextRevision: number;
  #isClosed = false;

  /** `onDelivered` may pause watchers, as a server does when its socket is full. */
  constructor(store: MvccStore, model: NaiveStore, options: WatchOptions, onDelivered: () => void) {
    this.#store = store;
    this.#model = model;
    this.#options = options;
    this.#nextRevision = options.startRevision || store.revision + 1;
    this.#watcher = store.watch(options, {
      onEvents: (events, revision) => {
        expect(this.#watcher.isBehind).toBe(false);
        expect(events).not.toEqual([]);
        this.#checkDelivery(events, revision);
        onDelivered();
      },
      onBehind: () => expect(this.#watcher.isBehind).toBe(true),
    });
  }

  pause(): void {
    this.#watcher.pause();
  }

  close(): void {
    this.#watcher.close();
    this.#isClosed = true;
  }

  read(maxBytes: number): void {
    if (this.#isClosed) return;
    const isCompacted = this.#nextRevision < this.#store.compactRevision;
    const { isBehind } = this.#watcher;
    const result = this.#watcher.read(maxBytes);
    if (result.kind === 'compacted') {
      expect(isCompacted).toBe(true);
      expect(result.compactRevision).toBe(this.#store.compactRevision);
      this.#isClosed = true;
      return;
    }
    expect(result.isLive).toBe(!this.#watcher.isBehind);
    if (isBehind) this.#checkDelivery(result.events, this.#watcher.nextRevision - 1);
    else expect(result.events).toEqual([]);
  }

  /** Catches up, then checks that no event was missed. */
  finish(): void {
    while (!this.#isClosed && this.#watcher.isBehind) this.read(200);
    if (this.#isClosed) return;
    expect(this.#watcher.nextRevision).toBe(Math.max(this.#nextRevision, this.#store.revision + 1));
    expect(this.#expectedEvents(this.#store.revision)).toEqual([]);
  }

  #checkDelivery(events: readonly Event[], lastRevision: number): void {
    expect(events).toEqual(this.#expectedEvents(lastRevision));
    this.#nextRevision = Math.max(this.#nextRevision, lastRevision + 1);
  }

  #expectedEvents(lastRevision: number): Event[] {
    return this.#model.events(
      this.#options,
      this.#nextRevision,
      lastRevision,
      this.#store.compactRevision,
    );
  }
}
