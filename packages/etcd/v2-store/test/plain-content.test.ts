// Tests `Store.load`, which imports another program's nodes and events and preserves their indexes.
import { Store } from '@corral/v2-store';
import type { Event, PlainContent, PlainNode } from '@corral/v2-store';
import { describe, expect, it } from 'vitest';
import { set } from './support/commands.js';

function plainNode(
  path: string,
  value: string | undefined,
  index: number,
  expiration?: number,
): PlainNode {
  return { path, value, createdIndex: index, modifiedIndex: index + 1, expiration };
}

/** Applies `count` writes to a store and returns all events except the first. */
function recordEvents(count: number): readonly Event[] {
  const received: Event[] = [];
  const store = new Store({ namespaces: ['/1'] });
  const watchOptions = { path: '/', recursive: true, stream: true, sinceIndex: 0 };
  store.watch(watchOptions, (event) => received.push(event));
  for (let i = 0; i < count; i += 1) store.apply(set('/1/a', `v${i}`));
  return received.slice(1);
}

function loadStore(content: Partial<PlainContent>): Store {
  const store = new Store({ namespaces: ['/1'] });
  store.load({ index: 4, nodes: [], events: [], ...content });
  return store;
}

describe('Store.load', () => {
  it('preserves indexes and expirations, and skips the namespace directories', () => {
    const nodes = [
      plainNode('/', undefined, 0),
      plainNode('/1', undefined, 0),
      plainNode('/1/dir', undefined, 2, 5_000),
      plainNode('/1/dir/file', 'väl', 3),
    ];

    const store = loadStore({ nodes, counters: { getsFail: 7 } });

    const result = store.get('/1', { recursive: true, sorted: true });
    const file = { key: '/1/dir/file', value: 'väl', createdIndex: 3, modifiedIndex: 4 };
    const dir = { key: '/1/dir', expiration: 5_000, createdIndex: 2, nodes: [file] };
    expect(result).toMatchObject({ ok: true, event: { storeIndex: 4, node: { nodes: [dir] } } });
    expect(store.stats().getsFail).toBe(7);
    expect(store.expire(5_000).map((event) => event.storeIndex)).toEqual([5]);
  });

  it.each([
    ['all consecutive events', recordEvents(4), [2, 3, 4]],
    ['only the events after a gap', recordEvents(4).filter((event) => event.storeIndex !== 3), [4]],
    ['no events if they end before the store index', recordEvents(3), []],
  ])('imports %s', (_label, importedEvents, expected) => {
    const store = loadStore({ events: importedEvents });

    const received: number[] = [];
    const firstIndex = expected[0] ?? 5;
    const watchOptions = { path: '/1/a', recursive: false, stream: true, sinceIndex: firstIndex };
    expect(store.watch(watchOptions, (event) => received.push(event.storeIndex)).ok).toBe(true);
    expect(store.watch({ ...watchOptions, sinceIndex: 1 }, () => undefined).ok).toBe(false);
    store.apply(set('/1/a', 'next'));
    expect(received).toEqual([...expected, 5]);
    const copy = new Store({ namespaces: ['/1'] });
    const snapshot = store.beginSnapshot();
    copy.restore([snapshot.next(1e6)!, ...[snapshot.next(1e6)].flatMap((chunk) => chunk ?? [])]);
    expect(copy.hash()).toBe(store.hash());
  });

  it.each([
    ['has no parent directory', [plainNode('/1/a/b', 'x', 1)], '/1/a/b has no parent directory'],
    ['appears twice', [plainNode('/1/a', 'x', 1), plainNode('/1/a', 'y', 1)], '/1/a appears twice'],
  ])('rejects a node that %s', (_label, nodes, message) => {
    expect(() => loadStore({ nodes })).toThrow(message);
  });
});
