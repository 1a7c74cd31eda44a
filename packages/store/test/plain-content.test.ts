// Tests importing another program's nodes and events with their indexes.
import { Store } from '@corral/store';
import type { Event, PlainContent, PlainNode } from '@corral/store';
import { describe, expect, it } from 'vitest';
import { set } from './commands.js';

function node(path: string, value: string | undefined, index: number, ends?: number): PlainNode {
  return { path, value, createdIndex: index, modifiedIndex: index + 1, expiration: ends };
}

/** Applies `count` writes to a store and returns all events except the first. */
function events(count: number): readonly Event[] {
  const heard: Event[] = [];
  const store = new Store({ namespaces: ['/1'] });
  const all = { path: '/', recursive: true, stream: true, sinceIndex: 0 };
  store.watch(all, (event) => heard.push(event));
  for (let i = 0; i < count; i += 1) store.apply(set('/1/a', `v${i}`));
  return heard.slice(1);
}

function loaded(content: Partial<PlainContent>): Store {
  const store = new Store({ namespaces: ['/1'] });
  store.load({ index: 4, nodes: [], events: [], ...content });
  return store;
}

describe('Store.load', () => {
  it('preserves indexes and expirations, and skips the namespace directories', () => {
    const nodes = [
      node('/', undefined, 0),
      node('/1', undefined, 0),
      node('/1/dir', undefined, 2, 5_000),
      node('/1/dir/file', 'väl', 3),
    ];

    const store = loaded({ nodes, counters: { getsFail: 7 } });

    const read = store.get('/1', { recursive: true, sorted: true });
    const file = { key: '/1/dir/file', value: 'väl', createdIndex: 3, modifiedIndex: 4 };
    const dir = { key: '/1/dir', expiration: 5_000, createdIndex: 2, nodes: [file] };
    expect(read).toMatchObject({ ok: true, event: { storeIndex: 4, node: { nodes: [dir] } } });
    expect(store.stats().getsFail).toBe(7);
    expect(store.expire(5_000).map((event) => event.storeIndex)).toEqual([5]);
  });

  it.each([
    ['all consecutive events', events(4), [2, 3, 4]],
    ['only the events after a gap', events(4).filter((event) => event.storeIndex !== 3), [4]],
    ['no events if they end before the store index', events(3), []],
  ])('imports %s', (_which, given, expected) => {
    const store = loaded({ events: given });

    const heard: number[] = [];
    const first = expected[0] ?? 5;
    const since = { path: '/1/a', recursive: false, stream: true, sinceIndex: first };
    expect(store.watch(since, (event) => heard.push(event.storeIndex)).ok).toBe(true);
    expect(store.watch({ ...since, sinceIndex: 1 }, () => undefined).ok).toBe(false);
    store.apply(set('/1/a', 'next'));
    expect(heard).toEqual([...expected, 5]);
    const copy = new Store({ namespaces: ['/1'] });
    const snapshot = store.beginSnapshot();
    copy.restore([snapshot.next(1e6)!, ...[snapshot.next(1e6)].flatMap((one) => one ?? [])]);
    expect(copy.hash()).toBe(store.hash());
  });

  it.each([
    ['has no parent directory', [node('/1/a/b', 'x', 1)], '/1/a/b has no parent directory'],
    ['appears twice', [node('/1/a', 'x', 1), node('/1/a', 'y', 1)], '/1/a appears twice'],
  ])('rejects a node that %s', (_what, nodes, message) => {
    expect(() => loaded({ nodes })).toThrow(message);
  });
});
