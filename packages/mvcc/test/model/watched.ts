// A watcher that checks every delivery against the model. Each delivery must continue where the
// previous one ended, with no gaps.
import type { Event, MvccStore, WatchOptions, Watcher } from '@corral/mvcc';
import type { NaiveStore } from '@corral/mvcc/testing';
import { expect } from 'vitest';

export class Watched {
  readonly #store: MvccStore;
  /** The model has the complete history. The store may lag behind it. */
  readonly #model: NaiveStore;
  readonly #options: WatchOptions;
  readonly #watcher: Watcher;
  /** All events before this revision have been delivered. */
  #next: number;
  #isOver = false;

  /** `onDelivered` may pause watchers, as a server does when its socket is full. */
  constructor(store: MvccStore, model: NaiveStore, options: WatchOptions, onTold: () => void) {
    this.#store = store;
    this.#model = model;
    this.#options = options;
    this.#next = options.startRevision || store.revision + 1;
    this.#watcher = store.watch(options, {
      onEvents: (events, revision) => {
        expect(this.#watcher.isBehind).toBe(false);
        expect(events).not.toEqual([]);
        this.#take(events, revision);
        onTold();
      },
      onBehind: () => expect(this.#watcher.isBehind).toBe(true),
    });
  }

  pause(): void {
    this.#watcher.pause();
  }

  close(): void {
    this.#watcher.close();
    this.#isOver = true;
  }

  read(maxBytes: number): void {
    if (this.#isOver) return;
    const isGone = this.#next < this.#store.compactRevision;
    const { isBehind } = this.#watcher;
    const reading = this.#watcher.read(maxBytes);
    if (reading.kind === 'compacted') {
      expect(isGone).toBe(true);
      expect(reading.compactRevision).toBe(this.#store.compactRevision);
      this.#isOver = true;
      return;
    }
    expect(reading.isLive).toBe(!this.#watcher.isBehind);
    if (isBehind) this.#take(reading.events, this.#watcher.nextRevision - 1);
    else expect(reading.events).toEqual([]);
  }

  /** Catches up, then checks that no event was missed. */
  finish(): void {
    while (!this.#isOver && this.#watcher.isBehind) this.read(200);
    if (this.#isOver) return;
    expect(this.#watcher.nextRevision).toBe(Math.max(this.#next, this.#store.revision + 1));
    expect(this.#expected(this.#store.revision)).toEqual([]);
  }

  #take(events: readonly Event[], upTo: number): void {
    expect(events).toEqual(this.#expected(upTo));
    this.#next = Math.max(this.#next, upTo + 1);
  }

  #expected(upTo: number): Event[] {
    return this.#model.events(this.#options, this.#next, upTo, this.#store.compactRevision);
  }
}
