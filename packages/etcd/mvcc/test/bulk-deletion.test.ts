// Tests bulk deletions, whose individual tombstones are created lazily.
import type { Event, Result } from '@corral/mvcc';
import { MvccStore } from '@corral/mvcc';
import { countVisits } from '@corral/mvcc/testing';
import { beforeEach, expect, it } from 'vitest';
import { deleteRange, put, range, txn } from './support/requests.js';

const keys = Array.from({ length: 3000 }, (_, i) => String(i).padStart(4, '0'));

let store: MvccStore;
beforeEach(() => {
  store = new MvccStore();
  for (const key of keys) store.put(put(key, key));
});

function unwrap<Response>(result: Result<Response>): Response {
  if (!result.ok) throw new Error(`rejected: ${result.error}`);
  return result.response;
}

const readKeys = (overrides = {}): string[] =>
  unwrap(store.range(range('\0', '\0', overrides))).kvs.map(({ key }) => key);

function readEvents(startRevision: number): readonly Event[] {
  const options = { key: '', rangeEnd: '\0', startRevision, filters: [], prevKv: true };
  const noopListener = { onEvents: () => undefined, onBehind: () => undefined };
  const watcher = store.watch(options, noopListener);
  const result = watcher.read(Infinity);
  if (result.kind !== 'events') throw new Error('the revision is compacted');
  return result.events;
}

it('deletes a range of 3,000 keys without visiting them one by one', () => {
  let visits = 0;
  const stop = countVisits(() => (visits += 1));
  const { deleted } = unwrap(store.deleteRange(deleteRange('\0', '\0')));
  stop();

  expect([deleted, visits]).toEqual([3000, 0]);
  expect([readKeys(), store.keys]).toEqual([[], 0]);
});

it('notifies single-key watchers of a bulk deletion without visiting other keys', () => {
  const extraKeys = keys.map((key) => `more ${key}`);
  for (const key of extraKeys) store.put(put(key, key));
  const batches: (readonly Event[])[] = [];
  const listener = { onEvents: (events: readonly Event[]) => void batches.push(events) };
  const watched = [...keys, ...extraKeys].filter((_, i) => i % 300 === 0);
  for (const key of watched) {
    const options = { key, rangeEnd: '', startRevision: 0, filters: [], prevKv: true };
    store.watch(options, { ...listener, onBehind: () => undefined });
  }
  let visits = 0;
  const stop = countVisits(() => (visits += 1));
  store.deleteRange(deleteRange('\0', '\0'));
  stop();

  expect(batches).toMatchObject(watched.map((key) => [{ type: 1, prevKv: { key, value: key } }]));
  expect(visits).toBeLessThan(10 * watched.length);
});

it('records a bulk deletion in the history as individual deletions', () => {
  store.deleteRange(deleteRange('0010', '2990'));
  const { revision } = store;

  expect(readKeys()).toEqual([...keys.slice(0, 10), ...keys.slice(2990)]);
  expect(readKeys({ revision: revision - 1 })).toEqual(keys);
  expect(readEvents(revision)).toMatchObject(
    keys.slice(10, 2990).map((key) => ({
      type: 1,
      kv: { key, modRevision: revision, value: '' },
      prevKv: { key, value: key, version: 1 },
    })),
  );
});

it('treats a key that is put after a bulk deletion as new', () => {
  store.deleteRange(deleteRange('\0', '\0'));
  store.put(put('1000', 'again'));
  store.deleteRange(deleteRange('\0', '\0'));
  store.put(put('1000', 'and again'));

  const { kvs } = unwrap(store.range(range('\0', '\0')));
  expect(kvs).toMatchObject([{ key: '1000', value: 'and again', version: 1 }]);
  expect(readEvents(store.revision - 2).map(({ type, kv }) => [type, kv.key])).toEqual([
    [0, '1000'],
    [1, '1000'],
    [0, '1000'],
  ]);
});

it('recreates single keys after a bulk deletion without visiting the others', () => {
  store.deleteRange(deleteRange('\0', '\0'));
  const recreatedKeys = keys.filter((_, i) => i % 300 === 0);
  let visits = 0;
  const stop = countVisits(() => (visits += 1));
  for (const key of recreatedKeys) store.put(put(key, 'again'));
  stop();

  expect(readKeys()).toEqual(recreatedKeys);
  expect(visits).toBeLessThan(10 * recreatedKeys.length);
  expect(readKeys({ revision: store.revision - recreatedKeys.length - 1 })).toEqual(keys);
});

it('gives two bulk deletions and a put in one transaction the same revision', () => {
  const deleteAll = { requestDeleteRange: deleteRange('\0', '\0') };
  const { responses } = unwrap(
    store.txn(txn({ success: [deleteAll, { requestPut: put('0001') }, deleteAll] })),
  );

  expect(responses.map((response) => response.responseDeleteRange?.deleted)).toEqual([
    3000,
    undefined,
    1,
  ]);
  expect(readEvents(store.revision)).toHaveLength(3002);
});

it('frees everything after a bulk deletion is compacted', () => {
  store.deleteRange(deleteRange('\0', '\0'));
  store.compact(store.revision);
  while (store.continueCompaction());

  expect(store.bytes).toBe(0);
  const restored = new MvccStore();
  const snapshot = store.beginSnapshot();
  const chunks: Uint8Array[] = [];
  for (let chunk = snapshot.next(1e6); chunk !== undefined; chunk = snapshot.next(1e6)) {
    chunks.push(chunk);
  }
  restored.restore(chunks);
  expect([restored.revision, restored.keys]).toEqual([store.revision, 0]);
});

it('detaches deleted keys from their lease', () => {
  store.grant(7n, 60);
  for (const key of ['1000', '2000']) store.put(put(key, '', { lease: 7n }));
  store.deleteRange(deleteRange('0', '1500'));

  expect([...(store.lease(7n)?.keys ?? [])]).toEqual(['2000']);
  store.revoke([7n]);
  expect(readKeys()).toEqual(keys.slice(1500).filter((key) => key !== '2000'));
});
