import { Store } from '@corral/store';
import type { Event } from '@corral/store';
import { describe, expect, it } from 'vitest';
import { set, snapshotOf } from './commands.js';

function listen(store: Store, path: string, more: { stream?: boolean; since?: number } = {}) {
  const heard: Event[] = [];
  const state = { lost: 0 };
  const result = store.watch(
    { path, recursive: true, stream: more.stream ?? true, sinceIndex: more.since ?? 0 },
    (event) => heard.push(event),
    () => (state.lost += 1),
  );
  if (!result.ok) throw new Error(`watch rejected: ${result.error.cause}`);
  return { heard, state, close: () => result.watcher.close(), watcher: result.watcher };
}

function indexes(heard: readonly Event[]): number[] {
  return heard.map((event) => event.storeIndex);
}

describe('a watcher', () => {
  it('can close itself and other watchers from its listener', () => {
    const store = new Store();
    const heard: string[] = [];
    const closers: (() => void)[] = [];
    for (const name of ['first', 'second', 'third']) {
      const options = { path: '/a', recursive: false, stream: true, sinceIndex: 0 };
      const result = store.watch(options, () => {
        heard.push(name);
        for (const close of closers) close();
      });
      if (result.ok) closers.push(() => result.watcher.close());
    }
    store.apply(set('/a'));
    store.apply(set('/a'));

    expect(heard).toEqual(['first']);
    expect(store.stats().watchers).toBe(0);
  });

  it('is notified after the store has changed', () => {
    const store = new Store();
    const seen: number[] = [];
    const options = { path: '/a', recursive: false, stream: true, sinceIndex: 0 };
    store.watch(options, () => seen.push(store.index));
    store.apply(set('/a'));

    expect(seen).toEqual([1]);
  });
});

describe('watchers during a restore', () => {
  function pair(historyMax: number): { leader: Store; follower: Store } {
    const leader = new Store({ historyMax });
    const follower = new Store({ historyMax });
    for (const store of [leader, follower]) store.apply(set('/k', '1'));
    return { leader, follower };
  }

  it('delivers missed events once and continues without a gap', () => {
    const { leader, follower } = pair(10);
    const stream = listen(follower, '/k', { since: 1 });
    const future = listen(follower, '/k', { since: 4 });
    const once = listen(follower, '/k', { stream: false });
    const other = listen(follower, '/other');
    for (const value of ['2', '3', '4']) leader.apply(set('/k', value));

    follower.restore(snapshotOf(leader));
    follower.apply(set('/k', '5'));

    expect(indexes(stream.heard)).toEqual([1, 2, 3, 4, 5]);
    expect(indexes(future.heard)).toEqual([4, 5]);
    expect(indexes(once.heard)).toEqual([2]);
    expect(other.heard).toEqual([]);
    expect(follower.stats().watchers).toBe(3);
  });

  it('closes watchers that would miss events, and calls onLost', () => {
    const { leader, follower } = pair(3);
    const past = listen(follower, '/k');
    const future = listen(follower, '/k', { since: 9 });
    const silent: number[] = [];
    const options = { path: '/k', recursive: false, stream: true, sinceIndex: 0 };
    follower.watch(options, (event) => silent.push(event.storeIndex));
    for (const value of ['2', '3', '4', '5', '6']) leader.apply(set('/k', value));

    follower.restore(snapshotOf(leader));

    expect([past.state.lost, past.heard]).toEqual([1, []]);
    expect([future.state.lost, future.heard]).toEqual([0, []]);
    expect(silent).toEqual([4, 5, 6]);
    expect(follower.stats().watchers).toBe(2);
  });

  it('does not redeliver indexes after a restore to an older index', () => {
    const { leader, follower } = pair(10);
    follower.apply(set('/k', 'only here'));
    const { heard } = listen(follower, '/k');

    follower.restore(snapshotOf(leader));
    for (const value of ['2', '3']) follower.apply(set('/k', value));

    expect(indexes(heard)).toEqual([3]);
  });
});
