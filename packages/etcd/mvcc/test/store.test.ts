// Example-based tests for keys, revisions and transactions.
import type { Result } from '@corral/mvcc';
import { MvccStore } from '@corral/mvcc';
import { describe, expect, it } from 'vitest';
import { runToCompletion } from '../src/keyspace/incremental.js';
import { compare, deleteRange, put, range, txn } from './support/requests.js';

function unwrap<Response>(result: Result<Response>): Response {
  if (!result.ok) throw new Error(`rejected: ${result.error}`);
  return result.response;
}

const readKeys = (store: MvccStore, overrides = {}): string[] =>
  unwrap(store.range(range('\0', '\0', overrides))).kvs.map(({ key }) => key);

describe('revisions', () => {
  it('starts at 1 and increments once per request that changes a key', () => {
    const store = new MvccStore();
    const before = store.revision;
    store.deleteRange(deleteRange('a', 'z'));
    const afterEmptyDelete = store.revision;
    store.txn(txn({ success: ['a', 'b', 'c'].map((key) => ({ requestPut: put(key) })) }));
    store.deleteRange(deleteRange('a', 'c'));

    expect([before, afterEmptyDelete, store.revision]).toEqual([1, 1, 3]);
  });

  it('resets the version and create revision of a key after its deletion', () => {
    const store = new MvccStore();
    store.put(put('a', 'x'));
    store.put(put('a', 'y'));
    store.deleteRange(deleteRange('a'));
    store.put(put('a', 'z'));

    const readAt = (revision: number): unknown =>
      unwrap(store.range(range('a', '', { revision }))).kvs;

    expect(readAt(3)).toMatchObject([
      { createRevision: 2, modRevision: 3, version: 2, value: 'y' },
    ]);
    expect(readAt(4)).toEqual([]);
    expect(readAt(5)).toMatchObject([
      { createRevision: 5, modRevision: 5, version: 1, value: 'z' },
    ]);
    expect(store.range(range('a', '', { revision: 6 }))).toEqual({
      ok: false,
      error: 'futureRevision',
    });
  });
});

describe('range reads', () => {
  it('sorts before applying the limit', () => {
    const store = new MvccStore();
    for (const [key, value] of ['ac', 'bd', 'cb']) store.put(put(key!, value));

    const { kvs, more, count } = unwrap(store.range(range('a', 'z', { limit: 1, sortTarget: 4 })));

    expect([kvs[0]?.key, more, count]).toEqual(['c', true, 3]);
  });

  it('reads and sorts incrementally, ignoring concurrent writes', () => {
    const store = new MvccStore();
    const keys = Array.from({ length: 10_000 }, (_, i) => String(i).padStart(5, '0'));
    for (const key of keys) store.put(put(key, key.slice(-1)));
    const request = range('0', 'z', { sortTarget: 4, sortOrder: 2 });
    const task = store.rangeInParts(request, 1000);
    const expected = keys.toSorted((a, b) => Number(b.slice(-1)) - Number(a.slice(-1)));

    let pauses = 0;
    let progress = task.next();
    for (; progress.done !== true; progress = task.next()) {
      store.deleteRange(deleteRange(keys[pauses * 2]!));
      store.put(put(`0000${pauses}x`));
      store.compact(store.revision);
      store.continueCompaction();
      pauses += 1;
    }

    expect(pauses).toBeGreaterThan(20);
    expect(unwrap(progress.value).kvs.map(({ key }) => key)).toEqual(expected);
  });

  it('yields between many short reads, because they share one step budget', () => {
    const store = new MvccStore();
    for (let i = 0; i < 1_000; i += 1) store.put(put(String(i)));

    let pauses = 0;
    for (let round = 0; round < 50; round += 1) {
      const task = store.rangeInParts(range('0', 'z'));
      while (task.next().done !== true) pauses += 1;
    }

    expect(pauses).toBeGreaterThanOrEqual(10);
  });

  it('does not let overlapping reads block an earlier compaction', () => {
    const store = new MvccStore();
    for (let i = 0; i < 20; i += 1) store.put(put('a', String(i)));
    const startRead = (): Iterator<undefined> => store.rangeInParts(range('\0', '\0'), 1);
    const first = startRead();
    first.next();

    store.compact(store.revision);
    const second = startRead();
    second.next();
    while (first.next().done !== true);
    store.continueCompaction();

    expect(store.isCompacting).toBe(false);
  });

  it('returns nothing if the range end is not after the key', () => {
    const store = new MvccStore();
    store.put(put('b'));

    expect(unwrap(store.range(range('b', 'b'))).count).toBe(0);
    expect(unwrap(store.range(range('b', 'a'))).kvs).toEqual([]);
  });

  it('keeps thousands of keys in order', () => {
    const store = new MvccStore();
    const numbers = Array.from({ length: 3000 }, (_, i) => (i * 1009) % 3000);
    const keyName = (n: number): string => `k${String(n).padStart(4, '0')}`;
    for (const n of numbers) store.put(put(keyName(n)));
    store.deleteRange(deleteRange('k1', 'k2'));

    const expected = numbers
      .map(keyName)
      .sort()
      .filter((key) => !key.startsWith('k1'));

    expect(readKeys(store)).toEqual(expected);
    expect(unwrap(store.range(range('k05', 'k25', { countOnly: true }))).count).toBe(1000);
    expect(readKeys(store, { revision: 3001 })).toHaveLength(3000);
  });
});

describe('transactions', () => {
  it("evaluates comparisons before any write, while reads see the transaction's own writes", () => {
    const store = new MvccStore();
    const ifMissing = { compare: [compare('a')], success: [{ requestRange: range('a') }] };
    const request = txn({
      success: [
        { requestRange: range('a') },
        { requestPut: put('a', 'x') },
        { requestTxn: txn(ifMissing) },
      ],
    });

    const { header, responses } = unwrap(store.txn(request));

    expect(header).toEqual({ revision: 2 });
    expect(responses[0]?.responseRange).toMatchObject({ header: { revision: 1 }, count: 0 });
    const inner = responses[2]?.responseTxn;
    expect(inner).toMatchObject({ header: { revision: 0 }, succeeded: true });
    expect(inner?.responses[0]?.responseRange).toMatchObject({ header: { revision: 2 }, count: 1 });
  });

  it('changes nothing if an operation in the chosen branch is invalid', () => {
    const store = new MvccStore();
    const invalidOperations = [
      [{ requestPut: put('b', '', { ignoreValue: true }) }, 'keyNotFound'],
      [{ requestPut: put('b', '', { lease: 5n }) }, 'leaseNotFound'],
      [{ requestRange: range('a', '', { revision: 2 }) }, 'futureRevision'],
    ] as const;

    for (const [operation, error] of invalidOperations) {
      const branch = [{ requestPut: put('a') }, operation];
      expect(store.txn(txn({ success: branch }))).toEqual({ ok: false, error });
      expect(store.revision).toBe(1);
    }
    const inOtherBranch = txn({
      success: [],
      failure: invalidOperations.map(([operation]) => operation),
    });
    expect(unwrap(store.txn(inOtherBranch)).succeeded).toBe(true);
  });

  it('fails every value comparison on a missing key', () => {
    const store = new MvccStore();
    const succeeds = (overrides: object): boolean =>
      unwrap(runToCompletion(store.readTxnInParts(txn({ compare: [compare('a', overrides)] }))))
        .succeeded;

    expect([0, 1, 2, 3].map((result) => succeeds({ target: 3, result }))).not.toContain(true);
    expect(succeeds({ target: 4, result: 0 })).toBe(true);
  });

  it('yields before starting if earlier writes have used up the step budget', () => {
    const store = new MvccStore();
    const keys = Array.from({ length: 2000 }, (_, i) => ({ requestPut: put(`key-${i}`) }));
    const finishedWithoutYield = Array.from({ length: 5 }, () => {
      const task = store.txnInParts(txn({ success: keys }));
      const first = task.next();
      while (task.next().done !== true) continue;
      return first.done;
    });

    expect(finishedWithoutYield).toEqual([true, true, false, true, false]);
  });

  it('throws if readTxnInParts gets a transaction that may write', () => {
    const request = txn({ failure: [{ requestPut: put('a') }] });
    expect(() => new MvccStore().readTxnInParts(request)).toThrow('may write');
  });
});

it('accepts a compaction at revision 0 once, like etcd', () => {
  const store = new MvccStore();

  expect(store.compact(-1)).toEqual({ ok: false, error: 'compacted' });
  expect(store.compact(0)).toMatchObject({ ok: true });
  expect(store.compact(0)).toEqual({ ok: false, error: 'compacted' });
});

it('returns a hash that ignores all keys when asked for a negative revision', () => {
  const store = new MvccStore();
  const { hash, hashRevision } = unwrap(store.hash(-1));
  store.put(put('a'));

  expect(hashRevision).toBe(-1);
  expect(unwrap(store.hash(-1))).toMatchObject({ hash, hashRevision });
});

it('hashes incrementally without being affected by concurrent writes and compactions', () => {
  const store = new MvccStore();
  for (let i = 0; i < 30; i += 1) store.put(put(`key-${i % 10}`, String(i)));
  store.compact(12);
  const expected = store.hash(0);

  const task = store.hashInParts(0, 4);
  let count = 0;
  let progress = task.next();
  for (; progress.done !== true; progress = task.next()) {
    count += 1;
    store.put(put(`key-${count}`, 'later'));
    store.compact(store.revision);
    expect(store.continueCompaction()).toBe(false);
  }

  expect(progress.value).toEqual(expected);
  expect(count).toBeGreaterThan(3);
  store.continueCompaction();
  expect(store.isCompacting).toBe(false);
});
