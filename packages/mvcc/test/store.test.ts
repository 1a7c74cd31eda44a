// Example-based tests for keys, revisions and transactions.
import type { Result } from '@corral/mvcc';
import { MvccStore } from '@corral/mvcc';
import { describe, expect, it } from 'vitest';
import { compare, deleteRange, put, range, txn } from './support/requests.js';

function sure<Response>(result: Result<Response>): Response {
  if (!result.ok) throw new Error(`rejected: ${result.error}`);
  return result.response;
}

const keysOf = (store: MvccStore, more = {}): string[] =>
  sure(store.range(range('\0', '\0', more))).kvs.map(({ key }) => key);

describe('revisions', () => {
  it('starts at 1 and increments once per request that changes a key', () => {
    const store = new MvccStore();
    const before = store.revision;
    store.deleteRange(deleteRange('a', 'z'));
    const afterNothing = store.revision;
    store.txn(txn({ success: ['a', 'b', 'c'].map((key) => ({ requestPut: put(key) })) }));
    store.deleteRange(deleteRange('a', 'c'));

    expect([before, afterNothing, store.revision]).toEqual([1, 1, 3]);
  });

  it('resets the version and create revision of a key after its deletion', () => {
    const store = new MvccStore();
    store.put(put('a', 'x'));
    store.put(put('a', 'y'));
    store.deleteRange(deleteRange('a'));
    store.put(put('a', 'z'));

    const at = (revision: number): unknown => sure(store.range(range('a', '', { revision }))).kvs;

    expect(at(3)).toMatchObject([{ createRevision: 2, modRevision: 3, version: 2, value: 'y' }]);
    expect(at(4)).toEqual([]);
    expect(at(5)).toMatchObject([{ createRevision: 5, modRevision: 5, version: 1, value: 'z' }]);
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

    const { kvs, more, count } = sure(store.range(range('a', 'z', { limit: 1, sortTarget: 4 })));

    expect([kvs[0]?.key, more, count]).toEqual(['c', true, 3]);
  });

  it('reads and sorts incrementally, ignoring concurrent writes', () => {
    const store = new MvccStore();
    const keys = Array.from({ length: 10_000 }, (_, i) => String(i).padStart(5, '0'));
    for (const key of keys) store.put(put(key, key.slice(-1)));
    const request = range('0', 'z', { sortTarget: 4, sortOrder: 2 });
    const parts = store.rangeInParts(request, 1000);
    const expected = keys.toSorted((a, b) => Number(b.slice(-1)) - Number(a.slice(-1)));

    let pauses = 0;
    let part = parts.next();
    for (; part.done !== true; part = parts.next()) {
      store.deleteRange(deleteRange(keys[pauses * 2]!));
      store.put(put(`0000${pauses}x`));
      store.compact(store.revision);
      store.continueCompaction();
      pauses += 1;
    }

    expect(pauses).toBeGreaterThan(20);
    expect(sure(part.value).kvs.map(({ key }) => key)).toEqual(expected);
  });

  it('yields across many short reads as it does within one long read', () => {
    const store = new MvccStore();
    for (let i = 0; i < 1_000; i += 1) store.put(put(String(i)));

    let pauses = 0;
    for (let list = 0; list < 50; list += 1) {
      const parts = store.rangeInParts(range('0', 'z'));
      while (parts.next().done !== true) pauses += 1;
    }

    expect(pauses).toBeGreaterThanOrEqual(10);
  });

  it('does not let overlapping reads block an earlier compaction', () => {
    const store = new MvccStore();
    for (let i = 0; i < 20; i += 1) store.put(put('a', String(i)));
    const read = (): Iterator<undefined> => store.rangeInParts(range('\0', '\0'), 1);
    const first = read();
    first.next();

    store.compact(store.revision);
    const second = read();
    second.next();
    while (first.next().done !== true);
    store.continueCompaction();

    expect(store.isCompacting).toBe(false);
  });

  it('returns nothing if the range end is not after the key', () => {
    const store = new MvccStore();
    store.put(put('b'));

    expect(sure(store.range(range('b', 'b'))).count).toBe(0);
    expect(sure(store.range(range('b', 'a'))).kvs).toEqual([]);
  });

  it('keeps thousands of keys in order', () => {
    const store = new MvccStore();
    const numbers = Array.from({ length: 3000 }, (_, at) => (at * 1009) % 3000);
    const name = (number: number): string => `k${String(number).padStart(4, '0')}`;
    for (const number of numbers) store.put(put(name(number)));
    store.deleteRange(deleteRange('k1', 'k2'));

    const wanted = numbers
      .map(name)
      .sort()
      .filter((key) => !key.startsWith('k1'));

    expect(keysOf(store)).toEqual(wanted);
    expect(sure(store.range(range('k05', 'k25', { countOnly: true }))).count).toBe(1000);
    expect(keysOf(store, { revision: 3001 })).toHaveLength(3000);
  });
});

describe('transactions', () => {
  it('evaluates comparisons on the prior state, but reads its own writes', () => {
    const store = new MvccStore();
    const isMissing = { compare: [compare('a')], success: [{ requestRange: range('a') }] };
    const request = txn({
      success: [
        { requestRange: range('a') },
        { requestPut: put('a', 'x') },
        { requestTxn: txn(isMissing) },
      ],
    });

    const { header, responses } = sure(store.txn(request));

    expect(header).toEqual({ revision: 2 });
    expect(responses[0]?.responseRange).toMatchObject({ header: { revision: 1 }, count: 0 });
    const inner = responses[2]?.responseTxn;
    expect(inner).toMatchObject({ header: { revision: 0 }, succeeded: true });
    expect(inner?.responses[0]?.responseRange).toMatchObject({ header: { revision: 2 }, count: 1 });
  });

  it('changes nothing if an operation in the chosen branch is invalid', () => {
    const store = new MvccStore();
    const impossible = [
      [{ requestPut: put('b', '', { ignoreValue: true }) }, 'keyNotFound'],
      [{ requestPut: put('b', '', { lease: 5n }) }, 'leaseNotFound'],
      [{ requestRange: range('a', '', { revision: 2 }) }, 'futureRevision'],
    ] as const;

    for (const [operation, error] of impossible) {
      const branch = [{ requestPut: put('a') }, operation];
      expect(store.txn(txn({ success: branch }))).toEqual({ ok: false, error });
      expect(store.revision).toBe(1);
    }
    const elsewhere = txn({ success: [], failure: impossible.map(([operation]) => operation) });
    expect(sure(store.txn(elsewhere)).succeeded).toBe(true);
  });

  it('fails every value comparison on a missing key', () => {
    const store = new MvccStore();
    const succeeds = (more: object): boolean =>
      sure(store.readTxn(txn({ compare: [compare('a', more)] }))).succeeded;

    expect([0, 1, 2, 3].map((result) => succeeds({ target: 3, result }))).not.toContain(true);
    expect(succeeds({ target: 4, result: 0 })).toBe(true);
  });

  it('yields first if earlier writes have used up the step budget', () => {
    const store = new MvccStore();
    const keys = Array.from({ length: 2000 }, (_, i) => ({ requestPut: put(`key-${i}`) }));
    const isDoneAtOnce = Array.from({ length: 5 }, () => {
      const parts = store.txnInParts(txn({ success: keys }));
      const first = parts.next();
      while (parts.next().done !== true) continue;
      return first.done;
    });

    expect(isDoneAtOnce).toEqual([true, true, false, true, false]);
  });

  it('throws if readTxn gets a transaction that may write', () => {
    const request = txn({ failure: [{ requestPut: put('a') }] });
    expect(() => new MvccStore().readTxn(request)).toThrow('may write');
  });
});

it('accepts a compaction at revision 0 once, like etcd', () => {
  const store = new MvccStore();

  expect(store.compact(-1)).toEqual({ ok: false, error: 'compacted' });
  expect(store.compact(0)).toMatchObject({ ok: true });
  expect(store.compact(0)).toEqual({ ok: false, error: 'compacted' });
});

it('hashes no versions for a negative revision, and reports that revision', () => {
  const store = new MvccStore();
  const { hash, hashRevision } = sure(store.hash(-1));
  store.put(put('a'));

  expect(hashRevision).toBe(-1);
  expect(sure(store.hash(-1))).toMatchObject({ hash, hashRevision });
});

it('computes a stable hash during concurrent writes, and holds back compaction', () => {
  const store = new MvccStore();
  for (let i = 0; i < 30; i += 1) store.put(put(`key-${i % 10}`, String(i)));
  store.compact(12);
  const expected = store.hash(0);

  const parts = store.hashInParts(0, 4);
  let count = 0;
  let part = parts.next();
  for (; part.done !== true; part = parts.next()) {
    count += 1;
    store.put(put(`key-${count}`, 'later'));
    store.compact(store.revision);
    expect(store.continueCompaction()).toBe(false);
  }

  expect(part.value).toEqual(expected);
  expect(count).toBeGreaterThan(3);
  store.continueCompaction();
  expect(store.isCompacting).toBe(false);
});
