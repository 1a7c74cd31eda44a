// Tests the request errors that can be detected without a store, following etcd 3.4.
import type { MvccError, RequestOp, TxnRequest } from '@corral/mvcc';
import {
  checkDeleteRange,
  checkLeaseGrant,
  checkPut,
  checkRange,
  checkTxn,
  isReadOnly,
  isSerializable,
} from '@corral/mvcc';
import { describe, expect, it } from 'vitest';
import { compare, deleteRange, put, range, txn } from './support/requests.js';

const putOp = (key: string): RequestOp => ({ requestPut: put(key) });
const deleteOp = (key: string, rangeEnd = ''): RequestOp => ({
  requestDeleteRange: deleteRange(key, rangeEnd),
});
const nestedTxn = (success: RequestOp[], failure: RequestOp[] = []): RequestOp => ({
  requestTxn: txn({ success, failure }),
});
const putOps = (count: number, from = 0): RequestOp[] =>
  Array.from({ length: count }, (_, i) => putOp(`k${from + i}`));

describe('request validation', () => {
  it('rejects an empty key', () => {
    expect(checkPut(put(''))).toBe('emptyKey');
    expect(checkRange(range('', '\0'))).toBe('emptyKey');
    expect(checkDeleteRange(deleteRange('', '\0'))).toBe('emptyKey');
  });

  it('rejects a put with both a value and ignoreValue, or a lease and ignoreLease', () => {
    expect(checkPut(put('a', 'x', { ignoreValue: true }))).toBe('valueProvided');
    expect(checkPut(put('a', '', { ignoreLease: true, lease: 1n }))).toBe('leaseProvided');
    expect(checkPut(put('a', '', { ignoreValue: true, ignoreLease: true }))).toBeUndefined();
  });

  it('rejects unknown sort options', () => {
    expect(checkRange(range('a', 'b', { sortTarget: 5 }))).toBe('invalidSortOption');
    expect(checkRange(range('a', 'b', { sortOrder: 3 }))).toBe('invalidSortOption');
    expect(checkRange(range('a', 'b', { sortOrder: 2, sortTarget: 4 }))).toBeUndefined();
  });

  it('rejects a lease TTL of more than about 285 years', () => {
    expect(checkLeaseGrant({ ttl: 9_000_000_001, id: 0n })).toBe('leaseTtlTooLarge');
    expect(checkLeaseGrant({ ttl: 9_000_000_000, id: 0n })).toBeUndefined();
  });
});

describe('transaction validation', () => {
  const ok = undefined;
  const cases: readonly [string, TxnRequest, MvccError | undefined][] = [
    ['128 operations', txn({ success: putOps(128) }), ok],
    ['129 operations', txn({ failure: putOps(129) }), 'tooManyOperations'],
    ['127 operations in a nested transaction', txn({ success: [nestedTxn(putOps(127))] }), ok],
    [
      '128 operations in a nested transaction',
      txn({ success: [nestedTxn(putOps(128))] }),
      'tooManyOperations',
    ],
    [
      '64 nested transactions of 64 operations each',
      txn({ success: Array.from({ length: 64 }, (_, i) => nestedTxn(putOps(64, i * 64))) }),
      ok,
    ],
    ['a compare without a key', txn({ compare: [compare('')] }), 'emptyKey'],
    ['an empty operation', txn({ failure: [{}] }), 'keyNotFound'],
    [
      'both an empty key and a duplicate key',
      txn({ success: [...putOps(1), ...putOps(1), putOp('')] }),
      'emptyKey',
    ],
    ['the same key twice', txn({ success: [putOp('a'), putOp('a')] }), 'duplicateKey'],
    ['the same key in both branches', txn({ success: [putOp('a')], failure: [putOp('a')] }), ok],
    [
      'the same key in both nested branches',
      txn({ success: [nestedTxn([putOp('a')], [putOp('a')])] }),
      ok,
    ],
    [
      'the same key inside and outside a nested transaction',
      txn({ success: [putOp('a'), nestedTxn([], [putOp('a')])] }),
      'duplicateKey',
    ],
    [
      'the same key in two nested transactions',
      txn({ success: [nestedTxn([putOp('a')]), nestedTxn([putOp('a')])] }),
      'duplicateKey',
    ],
    [
      'a put in a deleted range',
      txn({ success: [putOp('b'), deleteOp('a', 'c')] }),
      'duplicateKey',
    ],
    ['a put just past a deleted range', txn({ success: [deleteOp('a', 'b'), putOp('b')] }), ok],
    ['a put of a deleted key', txn({ failure: [deleteOp('b'), putOp('b')] }), 'duplicateKey'],
    [
      'a nested put in a deleted range',
      txn({ success: [nestedTxn([putOp('b')]), deleteOp('a', 'c')] }),
      'duplicateKey',
    ],
    [
      'a put in a nested deletion',
      txn({ success: [putOp('b'), nestedTxn([deleteOp('a', 'c')])] }),
      'duplicateKey',
    ],
    ['deletions that overlap', txn({ success: [deleteOp('a', 'c'), deleteOp('b', 'd')] }), ok],
    [
      'a put between deletions',
      txn({ success: [deleteOp('a', 'c'), deleteOp('d', 'f'), putOp('c')] }),
      ok,
    ],
    [
      'a nested deletion followed by a nested put',
      txn({ success: [nestedTxn([deleteOp('b')]), nestedTxn([putOp('b')])] }),
      'duplicateKey',
    ],
    // etcd accepts the next two cases, because its overlap check misses them.
    [
      'a nested put followed by a nested deletion',
      txn({ success: [nestedTxn([putOp('b')]), nestedTxn([deleteOp('b')])] }),
      ok,
    ],
    ['a put in an open-ended deletion', txn({ success: [putOp('b'), deleteOp('a', '\0')] }), ok],
  ];

  it.each(cases)('checks a transaction with %s', (_, request, error) => {
    expect(checkTxn(request, 128)).toBe(error);
  });

  it('considers every branch in isReadOnly and isSerializable', () => {
    const read = { requestRange: range('a') };
    const serializableRead = { requestRange: range('a', '', { serializable: true }) };
    expect(isReadOnly(txn({ success: [read, nestedTxn([read])] }))).toBe(true);
    expect(isReadOnly(txn({ success: [read], failure: [nestedTxn([], [putOp('a')])] }))).toBe(
      false,
    );
    expect(
      isSerializable(txn({ success: [serializableRead, nestedTxn([serializableRead])] })),
    ).toBe(true);
    expect(isSerializable(txn({ success: [serializableRead], failure: [nestedTxn([read])] }))).toBe(
      false,
    );
  });
});
