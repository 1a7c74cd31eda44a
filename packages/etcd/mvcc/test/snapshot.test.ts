// Tests snapshots, imports, revision bumps and the content hash.
import { MvccSnapshotError, MvccStore } from '@corral/mvcc';
import type { KeyValue } from '@corral/mvcc';
import { describe, expect, it } from 'vitest';
import { deleteRange, put, range } from './support/requests.js';
import { watch } from './support/recorded-watch.js';

function createFilledStore(): MvccStore {
  const store = new MvccStore();
  store.grant(-5n, 60);
  for (const key of ['a', 'b\u00ff', 'c']) store.put(put(key, 'x'.repeat(100), { lease: -5n }));
  store.put(put('a', '\0'));
  store.deleteRange(deleteRange('c'));
  store.compact(4);
  store.put(put('b\u00ff', 'y'));
  return store;
}

function takeSnapshot(store: MvccStore, maxBytes = 50): Uint8Array[] {
  const snapshot = store.beginSnapshot();
  const chunks: Uint8Array[] = [];
  for (;;) {
    const chunk = snapshot.next(maxBytes);
    if (chunk === undefined) return chunks;
    chunks.push(chunk);
  }
}

const snapshotBytes = (store: MvccStore): Uint8Array =>
  Uint8Array.from(takeSnapshot(store).flatMap((chunk) => [...chunk]));

/** Creates a version as another store would export it. Without a value, it is a deletion. */
const importedVersion = (modRevision: number, key: string, value?: string): KeyValue => ({
  key,
  createRevision: value === undefined ? 0 : modRevision,
  modRevision,
  version: value === undefined ? 0 : 1,
  value: value ?? '',
  lease: 0n,
});

describe('MvccStore.load', () => {
  it('imports content from an interrupted compaction that also dropped a deletion', () => {
    const store = new MvccStore();
    const baseVersions = [
      importedVersion(2, 'a', '1'),
      importedVersion(3, 'a', '2'),
      importedVersion(4, 'b', '1'),
      importedVersion(5, 'b'),
    ];
    // Revision 6 was a deletion, which the source's compaction has dropped.
    store.load({
      compactRevision: 6,
      versions: [...baseVersions, importedVersion(7, 'c', '1')],
      leases: [],
    });
    const restored = new MvccStore();
    restored.restore(takeSnapshot(store));

    for (const candidate of [store, restored]) {
      const result = candidate.range(range('\0', '\0'));
      expect(result.ok && result.response.kvs.map(({ key, value }) => key + value)).toEqual([
        'a2',
        'c1',
      ]);
      expect([candidate.revision, candidate.compactRevision]).toEqual([7, 6]);
    }
  });

  it('continues from the compacted revision even if no later change exists', () => {
    const store = new MvccStore();

    store.load({ compactRevision: 9, versions: [importedVersion(2, 'a', '1')], leases: [] });
    store.put(put('b'));

    expect([store.revision, store.keys]).toEqual([10, 2]);
  });
});

describe('MvccStore.leaveOutRevisions', () => {
  it('makes the skipped revisions unreadable, also after a snapshot is restored', () => {
    const store = createFilledStore();
    const before = store.range(range('\0', '\0'));
    const { revision } = store;
    store.leaveOutRevisions(1_000);
    const restored = new MvccStore();
    restored.restore(takeSnapshot(store));

    for (const candidate of [store, restored]) {
      const pastRequest = { ...range('a'), revision: revision + 500 };
      const result = candidate.range(range('\0', '\0'));
      expect([candidate.revision, candidate.compactRevision]).toEqual([
        revision + 1_000,
        revision + 1_000,
      ]);
      expect(candidate.range(pastRequest)).toMatchObject({ ok: false, error: 'compacted' });
      expect(result.ok && result.response.kvs).toEqual(before.ok && before.response.kvs);
      expect(candidate.put(put('new'))).toMatchObject({
        response: { header: { revision: revision + 1_001 } },
      });
    }
  });
});

describe('snapshots', () => {
  it('captures the state at its start', () => {
    const store = createFilledStore();
    const expected = store.range(range('\0', '\0'));
    const { revision } = store;
    const snapshot = store.beginSnapshot();
    const chunks: Uint8Array[] = [];
    for (let chunk = snapshot.next(1); chunk !== undefined; chunk = snapshot.next(1)) {
      chunks.push(chunk);
      store.put(put('a', 'later'));
      store.put(put(`new ${chunks.length}`));
      store.deleteRange(deleteRange('b', 'c'));
      store.compact(store.revision);
      store.continueCompaction();
    }
    const restored = new MvccStore();
    restored.restore(chunks);

    expect(restored.revision).toBe(revision);
    expect(restored.range(range('\0', '\0'))).toEqual(expected);
    expect(chunks.length).toBeGreaterThan(3);
  });

  it('holds back compaction until it is finished or canceled', () => {
    const store = createFilledStore();
    const [first, second] = [store.beginSnapshot(), store.beginSnapshot()];
    store.compact(store.revision);
    first.cancel();
    first.cancel();
    const whileWriting = [store.continueCompaction(), store.isCompacting];
    while (second.next(1000) !== undefined);
    const afterwards = [store.continueCompaction(), store.isCompacting];

    expect([whileWriting, afterwards]).toEqual([
      [false, true],
      [false, false],
    ]);
  });

  it('rejects any corrupted or missing byte and leaves the store unchanged', () => {
    const bytes = snapshotBytes(createFilledStore());
    const store = new MvccStore();
    store.put(put('kept'));
    const tryRestore = (chunks: Uint8Array[]): unknown => {
      try {
        store.restore(chunks);
        return undefined;
      } catch (error) {
        return error instanceof MvccSnapshotError ? error.code : error;
      }
    };

    for (let offset = 0; offset < bytes.length; offset += 1) {
      const corrupted = bytes.slice();
      corrupted[offset]! ^= 1 << (offset % 8);
      expect([offset, tryRestore([corrupted])]).toEqual([offset, 'E_SNAPSHOT_DAMAGED']);
      expect([offset, tryRestore([bytes.subarray(0, offset)])]).toEqual([
        offset,
        'E_SNAPSHOT_DAMAGED',
      ]);
    }
    expect(tryRestore([bytes, Uint8Array.of(0)])).toBe('E_SNAPSHOT_DAMAGED');
    expect(store.range(range('kept'))).toMatchObject({ response: { count: 1 } });
    expect(tryRestore([...bytes].map((byte) => Uint8Array.of(byte)))).toBeUndefined();
    expect(store.revision).toBe(createFilledStore().revision);
  });

  it('rejects an unknown format version and names it', () => {
    const bytes = snapshotBytes(new MvccStore());
    bytes[8] = 2;
    expect(() => new MvccStore().restore([bytes])).toThrow('version 2 is not supported');
  });
});

it('resumes watchers from their next revision after a restore', () => {
  const leader = new MvccStore();
  const follower = new MvccStore();
  for (const store of [leader, follower]) store.put(put('a', 'v2'));
  const { watcher, lines } = watch(follower, {});
  const futureWatch = watch(follower, { startRevision: 9 });
  for (const value of ['v3', 'v4']) leader.put(put('a', value));

  follower.restore(takeSnapshot(leader));
  const result = watcher.read(1000);
  follower.put(put('a', 'v5'));

  expect(result).toMatchObject({ events: [{ kv: { value: 'v3' } }, { kv: { value: 'v4' } }] });
  expect(lines).toEqual(['behind', '5: put a=v5']);
  expect(futureWatch.lines).toEqual([]);
});

it('reports a compaction to a watcher whose next revision is missing from the restored snapshot', () => {
  const [leader, follower] = [new MvccStore(), new MvccStore()];
  const { watcher } = watch(follower, {});
  for (const value of ['v2', 'v3', 'v4']) leader.put(put('a', value));
  leader.compact(3);

  follower.restore(takeSnapshot(leader));

  expect(watcher.read(1000)).toEqual({ kind: 'compacted', compactRevision: 3 });
});

describe('MvccStore.hash', () => {
  it('is equal for equal content, whether it was written, compacted or restored', () => {
    const [store, compacted, restored] = [
      createFilledStore(),
      createFilledStore(),
      new MvccStore(),
    ];
    while (compacted.continueCompaction());
    restored.restore(takeSnapshot(store));

    const hashes = [store, compacted, restored].map((candidate) => candidate.hash(0));

    expect(hashes[1]).toEqual(hashes[0]);
    expect(hashes[2]).toEqual(hashes[0]);
    expect(hashes[0]).toMatchObject({ response: { compactRevision: 4 } });
  });

  it('depends on the key, value and lease', () => {
    const hashAfter = (write: (store: MvccStore) => unknown): unknown => {
      const store = new MvccStore();
      store.grant(1n, 60);
      write(store);
      return store.hash(2);
    };
    const hashes = [
      hashAfter((store) => store.put(put('a', 'b'))),
      hashAfter((store) => store.put(put('a', 'c'))),
      hashAfter((store) => store.put(put('ab', ''))),
      hashAfter((store) => store.put(put('a', 'b', { lease: 1n }))),
      hashAfter((store) => store.put(put('a', 'bbbbbbb'))),
    ];

    expect(new Set(hashes.map((hash) => JSON.stringify(hash))).size).toBe(hashes.length);
    expect(hashAfter(() => undefined)).toEqual({ ok: false, error: 'futureRevision' });
  });
});
