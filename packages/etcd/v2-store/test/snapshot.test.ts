import { Store, StoreSnapshotError } from '@corral/v2-store';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { crc32 } from '../src/encoding/crc32.js';
import {
  remove,
  drainSnapshot,
  set,
  setDirectory,
  takeSnapshot,
  update,
} from './support/commands.js';

const namespaces = ['/0', '/1'];

function createSampleStore(): Store {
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

function concatChunks(chunks: readonly Uint8Array[]): Uint8Array {
  return Uint8Array.from(chunks.flatMap((chunk) => [...chunk]));
}

function restoreStore(bytes: Iterable<Uint8Array>): Store {
  const store = new Store({ namespaces });
  store.restore(bytes);
  return store;
}

describe('snapshots', () => {
  it('preserves the tree, index, expirations, history and counters', () => {
    const store = createSampleStore();
    const copy = restoreStore(takeSnapshot(store));

    expect(copy.hash()).toBe(store.hash());
    expect([copy.index, copy.expiringNodes]).toEqual([store.index, 2]);
    expect(copy.stats()).toEqual(store.stats());
    const watchAll = { path: '/', recursive: true, stream: true, sinceIndex: 1 };
    const received = [store, copy].map((watched) => {
      const events: unknown[] = [];
      watched.watch(watchAll, (event) => events.push(event));
      watched.watch({ ...watchAll, path: '/1/gone/x' }, (event) => events.push(event));
      return events;
    });
    expect(received[0]).toHaveLength(9);
    expect(received[1]).toEqual(received[0]);
    expect(copy.expire(1e6)).toEqual(store.expire(1e6));
  });

  it('round-trips an empty store', () => {
    expect(restoreStore(takeSnapshot(new Store({ namespaces }))).hash()).toBe(
      new Store({ namespaces }).hash(),
    );
  });

  it('restores from chunks split at any position', async () => {
    const store = createSampleStore();
    const bytes = concatChunks(takeSnapshot(store));
    await fc.assert(
      fc.property(fc.array(fc.nat(bytes.length), { maxLength: 20 }), (splitPoints) => {
        const offsets = [0, ...splitPoints.sort((a, b) => a - b), bytes.length];
        const chunks = offsets.slice(1).map((end, i) => bytes.subarray(offsets[i], end));
        expect(restoreStore(chunks).hash()).toBe(store.hash());
      }),
      { numRuns: 50 },
    );
  });

  it.each([0, 1, 100, 1e9])('writes nonempty chunks of about %d bytes', (maxBytes) => {
    const store = createSampleStore();
    const chunks = takeSnapshot(store, maxBytes);

    expect(chunks.every((chunk) => chunk.length > 0 && chunk.length < maxBytes + 3000)).toBe(true);
    expect(restoreStore(chunks).hash()).toBe(store.hash());
  });

  it('limits the work per chunk while skipping nodes created after the snapshot started', () => {
    const store = new Store();
    store.apply(set('/n/first'));
    const snapshot = store.beginSnapshot();
    for (let i = 0; i < 2_000; i += 1) store.apply(set(`/n/${i}`, 'new'));
    const chunks = drainSnapshot(snapshot, 1024);

    expect(chunks.length).toBeGreaterThan(10);
    expect(restoreStore(chunks).index).toBe(1);
  });

  it('captures the state at its start despite concurrent changes', () => {
    const store = new Store({ namespaces });
    for (let i = 0; i < 3_000; i += 1) {
      store.apply(set(`/1/d${i % 30}/k${i}`, `v${i}`, i % 7 ? undefined : 1e9));
    }
    const hash = store.hash();
    const snapshot = store.beginSnapshot();
    const chunks: Uint8Array[] = [];
    let round = 0;
    for (let chunk = snapshot.next(500); chunk; chunk = snapshot.next(500)) {
      chunks.push(chunk);
      round += 1;
      store.apply(set(`/1/d${round % 30}/k${round * 7}`, 'changed'));
      store.apply(update(`/1/d${(round * 3) % 30}`, '', 2e9 + round));
      store.apply(remove(`/1/d${(round * 11) % 30}/k${round}`));
      if (round % 20 === 0) store.apply(remove(`/1/d${round % 30}`));
      if (round % 25 === 0) store.apply(set(`/1/d${round % 30}/again`, 'new'));
      if (round === 100) store.expire(1e9);
    }

    expect(round).toBeGreaterThan(100);
    expect(restoreStore(chunks).hash()).toBe(hash);
    expect(restoreStore(takeSnapshot(store, 5_000)).hash()).toBe(store.hash());
  });

  it('can start while the cleanup of a large removal is pending', () => {
    const store = new Store({ namespaces });
    const count = 5_000;
    for (let i = 0; i < count; i += 1) store.apply(set(`/1/d/${i % 3}/k${i}`, 'v', 1e9 + i));
    store.apply(set('/1/left', 'v', 2e9));
    store.apply(remove('/1/d'));
    const before = store.expiringNodes;
    const chunks = takeSnapshot(store);
    const received: string[] = [];

    const copy = restoreStore(chunks);
    const options = { path: '/1/d/1/k4000', recursive: false, stream: true, sinceIndex: count + 2 };
    copy.watch(options, ({ action }) => received.push(action));
    while (!store.tidy());

    expect(before).toBeGreaterThan(1);
    expect([store.expiringNodes, copy.expiringNodes, received]).toEqual([1, 1, ['delete']]);
    expect(store.expire(1.5e9)).toEqual([]);
    expect(copy.hash()).toBe(store.hash());
  });

  it('keeps writing the old content if the store is restored during the snapshot', () => {
    const store = createSampleStore();
    const hash = store.hash();
    const snapshot = store.beginSnapshot();
    const chunks = [snapshot.next(10)].filter((chunk) => chunk !== undefined);
    const other = new Store({ namespaces });
    other.apply(set('/1/other'));

    store.restore(takeSnapshot(other));
    store.apply(set('/1/other', 'changed'));
    const second = takeSnapshot(store);

    expect(restoreStore([...chunks, ...drainSnapshot(snapshot)]).hash()).toBe(hash);
    expect(restoreStore(second).hash()).toBe(store.hash());
  });

  it('allows only one snapshot at a time, until it finishes or is canceled', () => {
    const store = createSampleStore();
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
    expect(restoreStore(drainSnapshot(second)).hash()).toBe(hash);
    expect(takeSnapshot(store).length).toBeGreaterThan(0);
  });
});

describe('a damaged snapshot', () => {
  const validBytes = concatChunks(takeSnapshot(createSampleStore()));

  function expectRejected(chunks: Iterable<Uint8Array>, reason?: string): void {
    const store = new Store({ namespaces });
    store.apply(set('/1/present', 'untouched'));
    const before = [store.hash(), store.stats()];

    expect(() => store.restore(chunks)).toThrow(StoreSnapshotError);
    if (reason !== undefined) expect(() => store.restore(chunks)).toThrow(reason);
    expect([store.hash(), store.stats()]).toEqual(before);
    expect(store.apply(set('/1/present/x'))).toMatchObject({ error: { code: 104 } });
  }

  it('is rejected if truncated at any position', () => {
    for (let end = 0; end < validBytes.length; end += 1)
      expectRejected([validBytes.subarray(0, end)]);
  });

  it('is rejected if a bit is flipped in any byte', () => {
    for (let i = 0; i < validBytes.length; i += 1) {
      const corrupted = validBytes.slice();
      corrupted[i] = (corrupted[i] ?? 0) ^ (1 << (i % 8));
      expectRejected([corrupted]);
    }
  });

  it.each([
    ['empty input', [], 'is truncated within its header'],
    ['data in another format', [Buffer.from('{"not":"a snapshot"}')], 'no valid snapshot header'],
    ['a later version', [Uint8Array.from([...validBytes.subarray(0, 8), 9])], 'version 9'],
    ['trailing data', [validBytes, Uint8Array.of(0)], 'data after its end'],
    [
      'a missing last frame',
      takeSnapshot(createSampleStore()).slice(0, -1),
      'final record is missing',
    ],
    ['a missing frame of history', takeSnapshot(createSampleStore(), 1).toSpliced(2, 1), 'gap'],
  ])('is rejected for %s', (_label, chunks, reason) => {
    expectRejected(chunks, reason);
  });

  it('fails with E_SNAPSHOT_DAMAGED and suggests a fix', () => {
    expect(() => new Store().restore([])).toThrow(
      expect.objectContaining({
        code: 'E_SNAPSHOT_DAMAGED',
        message: expect.stringContaining('take another snapshot') as string,
      }),
    );
  });

  // Hand-built records. The tests below wrap them in frames with valid checksums, to simulate the
  // invalid content of a buggy writer.
  const headRecord = [1, 0, 0];
  const endRecord = (nodes: number): number[] => [5, nodes, 0];
  const fileRecord = (name: string): number[] => [
    4,
    1,
    name.length,
    ...Buffer.from(name),
    0,
    0,
    1,
    120,
  ];
  const moveDown = (name: string): number[] => [3, 0, 1, name.length, ...Buffer.from(name)];
  const moveUp = (levels: number): number[] => [3, levels, 0];

  it.each([
    ['a missing head record', [...endRecord(0)], 'header is misplaced'],
    ['two head records', [...headRecord, ...headRecord, ...endRecord(0)], 'header is misplaced'],
    ['an unknown record', [...headRecord, 77], 'unknown kind 77'],
    ['an unknown action', [...headRecord, 2, 99], 'unknown action'],
    ['a duplicate node', [...headRecord, ...fileRecord('a'), ...fileRecord('a')], 'twice'],
    ['a file with children', [...headRecord, ...fileRecord('a'), ...moveDown('a')], 'has children'],
    [
      'a file that follows its children',
      [...headRecord, ...moveDown('a'), ...moveUp(1), ...fileRecord('a')],
      'has children',
    ],
    [
      'a directory without a record',
      [...headRecord, ...moveDown('q'), ...fileRecord('a'), ...endRecord(1)],
      'missing',
    ],
    ['an empty name', [...headRecord, ...fileRecord('')], 'invalid name'],
    ['a slash in a name', [...headRecord, ...fileRecord('a/b')], 'invalid name'],
    ['an empty path segment', [...headRecord, ...moveDown('')], 'invalid name'],
    ['a move above the root', [...headRecord, ...moveUp(1)], 'above the root'],
    ['wrong counts', [...headRecord, ...fileRecord('a'), ...endRecord(2)], 'counts'],
    ['an index without history', [1, 5, 0, ...endRecord(0)], 'history'],
    [
      'records after the end',
      [...headRecord, ...endRecord(0), ...fileRecord('a')],
      'after its end',
    ],
    ['a record for a namespace directory', [...headRecord, 4, 0, 1, 49, 0, 0], 'twice'],
  ])('is rejected for %s', (_label, payload, reason) => {
    expectRejected([validBytes.subarray(0, 9), encodeFrame(payload)], reason);
  });

  it('control case: a snapshot built from valid hand-built records is accepted', () => {
    const payload = [...headRecord, ...moveDown('1'), ...fileRecord('a'), ...endRecord(1)];
    const store = restoreStore([validBytes.subarray(0, 9), encodeFrame(payload)]);

    expect(store.get('/1/a', { recursive: false, sorted: false })).toMatchObject({
      event: { node: { value: 'x' } },
    });
  });

  function encodeFrame(payload: readonly number[]): Uint8Array {
    const bytes = Uint8Array.from([0, 0, 0, 0, 0, 0, 0, 0, ...payload]);
    const view = new DataView(bytes.buffer);
    view.setUint32(0, payload.length, true);
    view.setUint32(4, crc32(bytes, 8, bytes.length), true);
    return bytes;
  }
});
