import { Store } from '@corral/v2-store';
import type { Event } from '@corral/v2-store';
import { describe, expect, it } from 'vitest';
import { set, takeSnapshot } from '../support/commands.js';

function startWatch(
  store: Store,
  path: string,
  options: { stream?: boolean; since?: number } = {},
) {
  const received: Event[] = [];
  const state = { lost: 0 };
  const result = store.watch(
    { path, recursive: true, stream: options.stream ?? true, sinceIndex: options.since ?? 0 },
    (event) => received.push(event),
    () => (state.lost += 1),
  );
  if (!result.ok) throw new Error(`watch rejected: ${result.error.cause}`);
  return { received, state, close: () => result.watcher.close(), watcher: result.watcher };
}

function indexes(received: readonly Event[]): number[] {
  return received.map((event) => event.storeIndex);
}

describe('a watcher', () => {
  it('can close itself and other watchers from its listener', () => {
    const store = new Store();
    const received: string[] = [];
    const closers: (() => void)[] = [];
    for (const name of ['first', 'second', 'third']) {
      const options = { path: '/a', recursive: false, stream: true, sinceIndex: 0 };
      const result = store.watch(options, () => {
        received.push(name);
        for (const close of closers) close();
      });
      if (result.ok) closers.push(() => result.watcher.close());
    }
    store.apply(set('/a'));
    store.apply(set('/a'));

    expect(received).toEqual(['first']);
    expect(store.stats().watchers).toBe(0);
  });

  it('is notified after the store has changed', () => {
    const store = new Store();
    const observedIndexes: number[] = [];
    const options = { path: '/a', recursive: false, stream: true, sinceIndex: 0 };
    store.watch(options, () => observedIndexes.push(store.index));
    store.apply(set('/a'));

    expect(observedIndexes).toEqual([1]);
  });
});

describe('watchers during a restore', () => {
  function createStores(historyMax: number): { leader: Store; follower: Store } {
    const leader = new Store({ historyMax });
    const follower = new Store({ historyMax });
    for (const store of [leader, follower]) store.apply(set('/k', '1'));
    return { leader, follower };
  }

  it('receive the events that the snapshot adds, without gaps or duplicates', () => {
    const { leader, follower } = createStores(10);
    const streaming = startWatch(follower, '/k', { since: 1 });
    const fromFuture = startWatch(follower, '/k', { since: 4 });
    const oneShot = startWatch(follower, '/k', { stream: false });
    const unrelated = startWatch(follower, '/other');
    for (const value of ['2', '3', '4']) leader.apply(set('/k', value));

    follower.restore(takeSnapshot(leader));
    follower.apply(set('/k', '5'));

    expect(indexes(streaming.received)).toEqual([1, 2, 3, 4, 5]);
    expect(indexes(fromFuture.received)).toEqual([4, 5]);
    expect(indexes(oneShot.received)).toEqual([2]);
    expect(unrelated.received).toEqual([]);
    expect(follower.stats().watchers).toBe(3);
  });

  it('are closed with onLost if the restored history lacks events that they need', () => {
    const { leader, follower } = createStores(3);
    const lagging = startWatch(follower, '/k');
    const fromFuture = startWatch(follower, '/k', { since: 9 });
    const withoutOnLost: number[] = [];
    const options = { path: '/k', recursive: false, stream: true, sinceIndex: 0 };
    follower.watch(options, (event) => withoutOnLost.push(event.storeIndex));
    for (const value of ['2', '3', '4', '5', '6']) leader.apply(set('/k', value));

    follower.restore(takeSnapshot(leader));

    expect([lagging.state.lost, lagging.received]).toEqual([1, []]);
    expect([fromFuture.state.lost, fromFuture.received]).toEqual([0, []]);
    expect(withoutOnLost).toEqual([4, 5, 6]);
    expect(follower.stats().watchers).toBe(2);
  });

  it('receive no index twice after a restore to an older index', () => {
    const { leader, follower } = createStores(10);
    follower.apply(set('/k', 'only here'));
    const { received } = startWatch(follower, '/k');

    follower.restore(takeSnapshot(leader));
    for (const value of ['2', '3']) follower.apply(set('/k', value));

    expect(indexes(received)).toEqual([3]);
  });
});
