import { Store, StoreSnapshotError } from '@corral/store';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { crc32 } from '../src/crc32.js';
import { remove, rest, set, setDirectory, snapshotOf, update } from './commands.js';

const namespaces = ['/0', '/1'];

function sample(): Store {
  const store = new Store({ namespaces });
  store.apply(set('/1/a/b/c', 'väl😀ue', 1234.5));
  store.apply(setDirectory('/1/empty'));
  store.apply(set('/0/members/x', ''));
  store.apply(set('/1/\ud800lone', '\udc00'));
  store.apply(set('/1/gone/x/y'));
  store.apply(remove('/1/gone'));
  store.apply(update('/1/a', '', 99999));
  store.apply(set('/1/_h', 'x'.repeat(500)));
  return store;
}

function joined(chunks: readonly Uint8Array[]): Uint8Array {
  return Uint8Array.from(chunks.flatMap((chunk) => [...chunk]));
}

function restored(bytes: Iterable<Uint8Array>): Store {
  const store = new Store({ namespaces });
  store.restore(bytes);
  return store;
}

describe('snapshots', () => {
  it('preserves the tree, index, expirations, history and counters', () => {
    const store = sample();
    const copy = restored(snapshotOf(store));

    expect(copy.hash()).toBe(store.hash());
    expect([copy.index, copy.expiringNodes]).toEqual([store.index, 2]);
    expect(copy.stats()).toEqual(store.stats());
    const everything = { path: '/', recursive: true, stream: true, sinceIndex: 1 };
    const heard = [store, copy].map((each) => {
      const events: unknown[] = [];
      each.watch(everything, (event) => events.push(event));
      each.watch({ ...everything, path: '/1/gone/x' }, (event) => events.push(event));
      return events;
    });
    expect(heard[0]).toHaveLength(9);
    expect(heard[1]).toEqual(heard[0]);
    expect(copy.expire(1e6)).toEqual(store.expire(1e6));
  });

  it('round-trips an empty store', () => {
    expect(restored(snapshotOf(new Store({ namespaces }))).hash()).toBe(
      new Store({ namespaces }).hash(),
    );
  });

  it('restores from chunks split at any position', () => {
    const store = sample();
    const bytes = joined(snapshotOf(store));
    fc.assert(
      fc.property(fc.array(fc.nat(bytes.length), { maxLength: 20 }), (cuts) => {
        const places = [0, ...cuts.sort((a, b) => a - b), bytes.length];
        const chunks = places.slice(1).map((end, at) => bytes.subarray(places[at], end));
        expect(restored(chunks).hash()).toBe(store.hash());
      }),
      { numRuns: 50 },
    );
  });

  it.each([0, 1, 100, 1e9])('writes nonempty chunks of about %d bytes', (maxBytes) => {
    const store = sample();
    const chunks = snapshotOf(store, maxBytes);

    expect(chunks.every((chunk) => chunk.length > 0 && chunk.length < maxBytes + 3000)).toBe(true);
    expect(restored(chunks).hash()).toBe(store.hash());
  });

  it('skips nodes created after the start, with bounded work per chunk', () => {
    const store = new Store();
    store.apply(set('/n/first'));
    const snapshot = store.beginSnapshot();
    for (let number = 0; number < 2_000; number += 1) store.apply(set(`/n/${number}`, 'new'));
    const chunks = rest(snapshot, 1024);

    expect(chunks.length).toBeGreaterThan(10);
    expect(restored(chunks).index).toBe(1);
  });

  it('captures the state at its start despite concurrent changes', () => {
    const store = new Store({ namespaces });
    for (let number = 0; number < 3_000; number += 1) {
      store.apply(set(`/1/d${number % 30}/k${number}`, `v${number}`, number % 7 ? undefined : 1e9));
    }
    const hash = store.hash();
    const snapshot = store.beginSnapshot();
    const chunks: Uint8Array[] = [];
    let turn = 0;
    for (let chunk = snapshot.next(500); chunk; chunk = snapshot.next(500)) {
      chunks.push(chunk);
      turn += 1;
      store.apply(set(`/1/d${turn % 30}/k${turn * 7}`, 'changed'));
      store.apply(update(`/1/d${(turn * 3) % 30}`, '', 2e9 + turn));
      store.apply(remove(`/1/d${(turn * 11) % 30}/k${turn}`));
      if (turn % 20 === 0) store.apply(remove(`/1/d${turn % 30}`));
      if (turn % 25 === 0) store.apply(set(`/1/d${turn % 30}/again`, 'new'));
      if (turn === 100) store.expire(1e9);
    }

    expect(turn).toBeGreaterThan(100);
    expect(restored(chunks).hash()).toBe(hash);
    expect(restored(snapshotOf(store, 5_000)).hash()).toBe(store.hash());
  });

  it('can start while the cleanup of a large removal is pending', () => {
    const store = new Store({ namespaces });
    const count = 5_000;
    for (let i = 0; i < count; i += 1) store.apply(set(`/1/d/${i % 3}/k${i}`, 'v', 1e9 + i));
    store.apply(set('/1/left', 'v', 2e9));
    store.apply(remove('/1/d'));
    const before = store.expiringNodes;
    const chunks = snapshotOf(store);
    const heard: string[] = [];

    const copy = restored(chunks);
    const options = { path: '/1/d/1/k4000', recursive: false, stream: true, sinceIndex: count + 2 };
    copy.watch(options, ({ action }) => heard.push(action));
    while (!store.tidy());

    expect(before).toBeGreaterThan(1);
    expect([store.expiringNodes, copy.expiringNodes, heard]).toEqual([1, 1, ['delete']]);
    expect(store.expire(1.5e9)).toEqual([]);
    expect(copy.hash()).toBe(store.hash());
  });

  it('continues with the old content if the store is restored meanwhile', () => {
    const store = sample();
    const hash = store.hash();
    const snapshot = store.beginSnapshot();
    const chunks = [snapshot.next(10)].filter((chunk) => chunk !== undefined);
    const other = new Store({ namespaces });
    other.apply(set('/1/other'));

    store.restore(snapshotOf(other));
    store.apply(set('/1/other', 'changed'));
    const second = snapshotOf(store);

    expect(restored([...chunks, ...rest(snapshot)]).hash()).toBe(hash);
    expect(restored(second).hash()).toBe(store.hash());
  });

  it('allows only one snapshot at a time, until it finishes or is canceled', () => {
    const store = sample();
    const first = store.beginSnapshot();
    expect(() => store.beginSnapshot()).toThrow(
      expect.objectContaining({ code: 'E_SNAPSHOT_BUSY' }),
    );
    first.cancel();
    expect(first.next(10)).toBeUndefined();
    store.apply(set('/1/a/b/c', 'after'));

    const second = store.beginSnapshot();
    const hash = store.hash();
    first.cancel();
    store.apply(set('/1/a/b/c', 'later'));
    expect(restored(rest(second)).hash()).toBe(hash);
    expect(snapshotOf(store).length).toBeGreaterThan(0);
  });
});

describe('a damaged snapshot', () => {
  const good = joined(snapshotOf(sample()));

  function expectRefused(chunks: Iterable<Uint8Array>, reason?: string): void {
    const store = new Store({ namespaces });
    store.apply(set('/1/present', 'untouched'));
    const before = [store.hash(), store.stats()];

    expect(() => store.restore(chunks)).toThrow(StoreSnapshotError);
    if (reason !== undefined) expect(() => store.restore(chunks)).toThrow(reason);
    expect([store.hash(), store.stats()]).toEqual(before);
    expect(store.apply(set('/1/present/x'))).toMatchObject({ error: { code: 104 } });
  }

  it('is rejected if truncated at any position', () => {
    for (let end = 0; end < good.length; end += 1) expectRefused([good.subarray(0, end)]);
  });

  it('is rejected if a bit is flipped in any byte', () => {
    for (let at = 0; at < good.length; at += 1) {
      const bad = good.slice();
      bad[at] = (bad[at] ?? 0) ^ (1 << (at % 8));
      expectRefused([bad]);
    }
  });

  it.each([
    ['empty input', [], 'is truncated within its header'],
    ['data in another format', [Buffer.from('{"not":"a snapshot"}')], 'no valid snapshot header'],
    ['a later version', [Uint8Array.from([...good.subarray(0, 8), 9])], 'version 9'],
    ['trailing data', [good, Uint8Array.of(0)], 'data after its end'],
    ['a missing last frame', snapshotOf(sample()).slice(0, -1), 'final record is missing'],
    ['a missing frame of history', snapshotOf(sample(), 1).toSpliced(2, 1), 'gap'],
  ])('is rejected for %s', (_name, chunks, reason) => {
    expectRefused(chunks, reason);
  });

  it('fails with E_SNAPSHOT_DAMAGED and suggests a fix', () => {
    expect(() => new Store().restore([])).toThrow(
      expect.objectContaining({
        code: 'E_SNAPSHOT_DAMAGED',
        message: expect.stringContaining('take another snapshot') as string,
      }),
    );
  });

  // Records for frames with valid checksums but invalid content, as only a buggy writer would produce.
  const head = [1, 0, 0];
  const end = (nodes: number): number[] => [5, nodes, 0];
  const file = (name: string): number[] => [4, 1, name.length, ...Buffer.from(name), 0, 0, 1, 120];
  const down = (name: string): number[] => [3, 0, 1, name.length, ...Buffer.from(name)];
  const up = (levels: number): number[] => [3, levels, 0];

  it.each([
    ['a missing head record', [...end(0)], 'header is misplaced'],
    ['two head records', [...head, ...head, ...end(0)], 'header is misplaced'],
    ['an unknown record', [...head, 77], 'unknown kind 77'],
    ['an unknown action', [...head, 2, 99], 'unknown action'],
    ['a duplicate node', [...head, ...file('a'), ...file('a')], 'twice'],
    ['a file with children', [...head, ...file('a'), ...down('a')], 'has children'],
    [
      'a file that follows its children',
      [...head, ...down('a'), ...up(1), ...file('a')],
      'has children',
    ],
    ['a directory without a record', [...head, ...down('q'), ...file('a'), ...end(1)], 'missing'],
    ['an empty name', [...head, ...file('')], 'invalid name'],
    ['a slash in a name', [...head, ...file('a/b')], 'invalid name'],
    ['an empty path segment', [...head, ...down('')], 'invalid name'],
    ['a move above the root', [...head, ...up(1)], 'above the root'],
    ['wrong counts', [...head, ...file('a'), ...end(2)], 'counts'],
    ['an index without history', [1, 5, 0, ...end(0)], 'history'],
    ['records after the end', [...head, ...end(0), ...file('a')], 'after its end'],
    ['a record for a namespace directory', [...head, 4, 0, 1, 49, 0, 0], 'twice'],
  ])('is rejected for %s', (_name, payload, reason) => {
    expectRefused([good.subarray(0, 9), frame(payload)], reason);
  });

  it('is accepted once the same hand-built records are valid', () => {
    const payload = [...head, ...down('1'), ...file('a'), ...end(1)];
    const store = restored([good.subarray(0, 9), frame(payload)]);

    expect(store.get('/1/a', { recursive: false, sorted: false })).toMatchObject({
      event: { node: { value: 'x' } },
    });
  });

  function frame(payload: readonly number[]): Uint8Array {
    const bytes = Uint8Array.from([0, 0, 0, 0, 0, 0, 0, 0, ...payload]);
    const view = new DataView(bytes.buffer);
    view.setUint32(0, payload.length, true);
    view.setUint32(4, crc32(bytes, 8, bytes.length), true);
    return bytes;
  }
});
