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

const putOf = (key: string): RequestOp => ({ requestPut: put(key) });
const deletionOf = (key: string, rangeEnd = ''): RequestOp => ({
  requestDeleteRange: deleteRange(key, rangeEnd),
});
const nested = (success: RequestOp[], failure: RequestOp[] = []): RequestOp => ({
  requestTxn: txn({ success, failure }),
});
const puts = (count: number, from = 0): RequestOp[] =>
  Array.from({ length: count }, (_, at) => putOf(`k${from + at}`));

describe('single requests', () => {
  it('need a key', () => {
    expect(checkPut(put(''))).toBe('emptyKey');
    expect(checkRange(range('', '\0'))).toBe('emptyKey');
    expect(checkDeleteRange(deleteRange('', '\0'))).toBe('emptyKey');
  });

  it('give no value or lease that they want to have ignored', () => {
    expect(checkPut(put('a', 'x', { ignoreValue: true }))).toBe('valueProvided');
    expect(checkPut(put('a', '', { ignoreLease: true, lease: 1n }))).toBe('leaseProvided');
    expect(checkPut(put('a', '', { ignoreValue: true, ignoreLease: true }))).toBeUndefined();
  });

  it('sort by what exists', () => {
    expect(checkRange(range('a', 'b', { sortTarget: 5 }))).toBe('invalidSortOption');
    expect(checkRange(range('a', 'b', { sortOrder: 3 }))).toBe('invalidSortOption');
    expect(checkRange(range('a', 'b', { sortOrder: 2, sortTarget: 4 }))).toBeUndefined();
  });

  it('ask for no lease of more than 285 years', () => {
    expect(checkLeaseGrant({ ttl: 9_000_000_001, id: 0n })).toBe('leaseTtlTooLarge');
    expect(checkLeaseGrant({ ttl: 9_000_000_000, id: 0n })).toBeUndefined();
  });
});

describe('a transaction', () => {
  const ok = undefined;
  const cases: readonly [string, TxnRequest, MvccError | undefined][] = [
    ['128 operations', txn({ success: puts(128) }), ok],
    ['129 operations', txn({ failure: puts(129) }), 'tooManyOperations'],
    ['1 and 127 nested', txn({ success: [nested(puts(127))] }), ok],
    ['1 and 128 nested', txn({ success: [nested(puts(128))] }), 'tooManyOperations'],
    [
      '64 with 64 nested in each',
      txn({ success: Array.from({ length: 64 }, (_, at) => nested(puts(64, at * 64))) }),
      ok,
    ],
    ['a compare without a key', txn({ compare: [compare('')] }), 'emptyKey'],
    ['an operation without content', txn({ failure: [{}] }), 'keyNotFound'],
    [
      'an empty key before an equal one',
      txn({ success: [...puts(1), ...puts(1), putOf('')] }),
      'emptyKey',
    ],
    ['the same key twice', txn({ success: [putOf('a'), putOf('a')] }), 'duplicateKey'],
    ['the same key in both branches', txn({ success: [putOf('a')], failure: [putOf('a')] }), ok],
    [
      'the same key in both nested branches',
      txn({ success: [nested([putOf('a')], [putOf('a')])] }),
      ok,
    ],
    [
      'the same key nested and not',
      txn({ success: [putOf('a'), nested([], [putOf('a')])] }),
      'duplicateKey',
    ],
    [
      'the same key in two nested ones',
      txn({ success: [nested([putOf('a')]), nested([putOf('a')])] }),
      'duplicateKey',
    ],
    [
      'a put in a deleted range',
      txn({ success: [putOf('b'), deletionOf('a', 'c')] }),
      'duplicateKey',
    ],
    ['a put behind a deleted range', txn({ success: [deletionOf('a', 'b'), putOf('b')] }), ok],
    ['a put of a deleted key', txn({ failure: [deletionOf('b'), putOf('b')] }), 'duplicateKey'],
    [
      'a nested put in a deleted range',
      txn({ success: [nested([putOf('b')]), deletionOf('a', 'c')] }),
      'duplicateKey',
    ],
    [
      'a put in a nested deletion',
      txn({ success: [putOf('b'), nested([deletionOf('a', 'c')])] }),
      'duplicateKey',
    ],
    ['deletions that overlap', txn({ success: [deletionOf('a', 'c'), deletionOf('b', 'd')] }), ok],
    [
      'a put between deletions',
      txn({ success: [deletionOf('a', 'c'), deletionOf('d', 'f'), putOf('c')] }),
      ok,
    ],
    [
      'nested: deletion, then put',
      txn({ success: [nested([deletionOf('b')]), nested([putOf('b')])] }),
      'duplicateKey',
    ],
    // etcd accepts the next two cases, because its overlap check misses them.
    [
      'nested: put, then deletion',
      txn({ success: [nested([putOf('b')]), nested([deletionOf('b')])] }),
      ok,
    ],
    ['a deletion without an end', txn({ success: [putOf('b'), deletionOf('a', '\0')] }), ok],
  ];

  it.each(cases)('with %s', (_, request, error) => {
    expect(checkTxn(request, 128)).toBe(error);
  });

  it('only reads when no branch can write', () => {
    const read = { requestRange: range('a') };
    const local = { requestRange: range('a', '', { serializable: true }) };
    expect(isReadOnly(txn({ success: [read, nested([read])] }))).toBe(true);
    expect(isReadOnly(txn({ success: [read], failure: [nested([], [putOf('a')])] }))).toBe(false);
    expect(isSerializable(txn({ success: [local, nested([local])] }))).toBe(true);
    expect(isSerializable(txn({ success: [local], failure: [nested([read])] }))).toBe(false);
  });
});
