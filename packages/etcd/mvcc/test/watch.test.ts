// Tests live notifications and how lagging watchers catch up.
import type { WatchReadResult } from '@corral/mvcc';
import { MvccStore, checkWatch } from '@corral/mvcc';
import { expect, it } from 'vitest';
import { deleteRange, put, txn } from './support/requests.js';
import { formatEvents, watch } from './support/recorded-watch.js';

const formatReadResult = (result: WatchReadResult): string =>
  result.kind === 'events' ? formatEvents(result.events) : `compacted ${result.compactRevision}`;

it('delivers a revision as one batch, in operation order', () => {
  const store = new MvccStore();
  store.put(put('b'));
  store.put(put('a'));
  const { lines } = watch(store, {});

  store.txn(
    txn({
      success: [
        { requestPut: put('z', 'x') },
        { requestDeleteRange: deleteRange('a', 'c') },
        { requestPut: put('d', 'y') },
      ],
    }),
  );

  expect(lines).toEqual(['4: put z=x, delete a, delete b, put d=y']);
});

it('shares one event array among watchers with the same options', () => {
  const store = new MvccStore();
  const identical = [watch(store, { key: 'a' }), watch(store, { key: 'a' })];
  const keyWatch = watch(store, { key: 'a', rangeEnd: '' });
  const withPrevious = watch(store, { key: 'a', prevKv: true });

  store.put(put('a', 'x'));
  store.put(put('a', 'y'));

  expect(identical[0]?.batches[1]).toBe(identical[1]?.batches[1]);
  expect(identical[0]?.batches[1]).toBe(keyWatch.batches[1]);
  expect(withPrevious.batches[1]).toMatchObject([{ prevKv: { value: 'x', modRevision: 2 } }]);
  expect(identical[0]?.batches[1]).toMatchObject([{ prevKv: undefined }]);
});

it('sets prevKv to the value from before the whole revision', () => {
  const store = new MvccStore();
  store.put(put('a', 'old'));
  const { batches } = watch(store, { prevKv: true });
  const operations = [
    { requestPut: put('a', 'new') },
    { requestDeleteRange: deleteRange('a', '\0') },
  ];

  store.txn(txn({ success: operations }));

  expect(batches[0]).toMatchObject([{ prevKv: { value: 'old' } }, { prevKv: { value: 'old' } }]);
});

it('lets a watcher that starts in the past catch up and become live', () => {
  const store = new MvccStore();
  for (const value of ['v2', 'v3', 'v4']) store.put(put('a', value));
  const { watcher, lines } = watch(store, { startRevision: 3 });
  const wasBehind = watcher.isBehind;

  const first = formatReadResult(watcher.read(1));
  store.put(put('a', 'v5'));
  const second = formatReadResult(watcher.read(10_000));
  store.put(put('a', 'v6'));

  expect([wasBehind, first, second]).toEqual([true, 'put a=v3', 'put a=v4, put a=v5']);
  expect(lines).toEqual(['6: put a=v6']);
});

it('delivers nothing before a future start revision', () => {
  const store = new MvccStore();
  const { watcher, lines } = watch(store, { startRevision: 3 });

  store.put(put('a', 'x'));
  const { nextRevision } = watcher;
  store.put(put('a', 'y'));

  expect(nextRevision).toBe(3);
  expect(lines).toEqual(['3: put a=y']);
});

it('loses no events if a listener pauses all watchers during delivery', () => {
  const store = new MvccStore();
  const watchers = ['a', 'b', 'c'].map((key) => {
    const options = { key, rangeEnd: '\0', startRevision: 0, filters: [], prevKv: false };
    const pauseAll = (): void => watchers.forEach((watcher) => watcher.pause());
    return store.watch(options, { onEvents: pauseAll, onBehind: () => undefined });
  });

  store.put(put('x', 'y'));
  const texts = watchers.map((watcher) => formatReadResult(watcher.read(1000)));

  expect(texts.filter((text) => text === 'put x=y')).toHaveLength(2);
  expect(texts.filter((text) => text === '')).toHaveLength(1);
});

it('lets a watch start at the compacted revision, but not before it', () => {
  const store = new MvccStore();
  store.put(put('a', 'x'));
  store.deleteRange(deleteRange('a'));
  const slow = watch(store, { startRevision: 2 });
  store.compact(3);
  while (store.continueCompaction());

  const fromCompacted = watch(store, { startRevision: 3, prevKv: true }).watcher.read(1000);

  expect(fromCompacted).toMatchObject({
    events: [{ type: 1, kv: { key: 'a' }, prevKv: undefined }],
  });
  expect(slow.watcher.read(1000)).toEqual({ kind: 'compacted', compactRevision: 3 });
  expect(watch(store, { startRevision: -1 }).watcher.read(1).kind).toBe('compacted');
});

it('omits a compacted prevKv even before its memory is freed', () => {
  const store = new MvccStore();
  for (const value of ['v2', 'v3', 'v4']) store.put(put('a', value));
  store.compact(3);

  const result = watch(store, { startRevision: 3, prevKv: true }).watcher.read(1000);

  expect(result).toMatchObject({ events: [{ prevKv: undefined }, { prevKv: { value: 'v3' } }] });
});

it('rejects a watch on an empty range, but accepts an empty start key', () => {
  const request = {
    progressNotify: false,
    watchId: 0,
    fragment: false,
    filters: [],
    prevKv: false,
  };
  const check = (key: string, rangeEnd: string): unknown =>
    checkWatch({ ...request, startRevision: 0, key, rangeEnd });

  expect([check('b', 'a'), check('b', 'b')]).toEqual(['emptyRange', 'emptyRange']);
  expect([check('b', ''), check('', '\0'), check('b', 'c')]).toEqual(Array(3).fill(undefined));
});

it('lets range watchers read a very large revision incrementally without missing later events', () => {
  const store = new MvccStore();
  const keys = Array.from({ length: 6000 }, (_, i) => String(i).padStart(4, '0'));
  for (const key of keys) store.put(put(key, 'x'));
  const rangeWatch = watch(store, { prevKv: true });
  const keyWatch = watch(store, { key: '0007', rangeEnd: '', prevKv: true });
  const future = watch(store, { startRevision: store.revision + 2 });

  store.deleteRange(deleteRange('0', 'z'));
  const deleteRevision = store.revision;
  store.put(put('0007', 'y'));
  const task = rangeWatch.watcher.readInParts(1, 1000);
  let pauses = 0;
  let progress = task.next();
  for (; progress.done !== true; progress = task.next()) {
    store.put(put('new', String(pauses)));
    store.compact(deleteRevision + 1);
    store.continueCompaction();
    pauses += 1;
  }
  const events = progress.value.kind === 'events' ? progress.value.events : [];
  const remainingText = formatReadResult(rangeWatch.watcher.read(Infinity));

  expect(rangeWatch.lines).toEqual(['behind']);
  expect(events.map(({ type, kv }) => (type === 1 ? kv.key : undefined))).toEqual(keys);
  expect(events[0]).toMatchObject({ kv: { modRevision: deleteRevision }, prevKv: { value: 'x' } });
  expect(pauses).toBeGreaterThan(5);
  expect(remainingText).toMatch(/^put 0007=y, put new=0, put new=1, /);
  expect(keyWatch.lines).toEqual([
    `${deleteRevision}: delete 0007`,
    `${deleteRevision + 1}: put 0007=y`,
  ]);
  expect(keyWatch.batches[0]).toMatchObject([{ prevKv: { value: 'x' } }]);
  expect(future.lines[0]).toBe(`${deleteRevision + 1}: put 0007=y`);
});
