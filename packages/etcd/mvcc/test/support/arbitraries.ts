// fast-check arbitraries for requests over a few short keys, covering every option of the protocol.
import type { Compare, RequestOp, TxnRequest } from '@corral/mvcc';
import * as fc from 'fast-check';

export const keys = ['a', 'aa', 'ab', 'b', 'b\0', 'b\u00ff', 'c', 'd', '\0', '\u00ff\u00ff'];
export const key = fc.constantFrom(...keys);
export const rangeEnd = fc.constantFrom('', '', '\0', 'b', 'c', 'd', 'ab', '\u00ff');
export const value = fc.constantFrom('', 'x', 'y', '\u00ff\0');
export const lease = fc.constantFrom(0n, 0n, 0n, 7n, -8n, 9n);
const rarelyTrue = (): fc.Arbitrary<boolean> => fc.integer({ min: 0, max: 7 }).map((n) => n === 7);
const usuallyZero = (max: number): fc.Arbitrary<number> =>
  fc.oneof({ weight: 4, arbitrary: fc.constant(0) }, { weight: 1, arbitrary: fc.nat({ max }) });

export const put = fc
  .record({
    key,
    value,
    lease,
    prevKv: fc.boolean(),
    ignoreValue: rarelyTrue(),
    ignoreLease: rarelyTrue(),
  })
  .map((request) => ({
    ...request,
    value: request.ignoreValue ? '' : request.value,
    lease: request.ignoreLease ? 0n : request.lease,
  }));

export const deleteRange = fc.record({ key, rangeEnd, prevKv: fc.boolean() });

export const range = fc.record({
  key,
  rangeEnd,
  limit: usuallyZero(4),
  revision: usuallyZero(24),
  sortOrder: fc.nat({ max: 2 }),
  sortTarget: fc.nat({ max: 4 }),
  serializable: fc.boolean(),
  keysOnly: rarelyTrue(),
  countOnly: rarelyTrue(),
  minModRevision: usuallyZero(20),
  maxModRevision: usuallyZero(20),
  minCreateRevision: usuallyZero(20),
  maxCreateRevision: usuallyZero(20),
});

const compare: fc.Arbitrary<Compare> = fc.record({
  result: fc.nat({ max: 3 }),
  target: fc.nat({ max: 4 }),
  key,
  rangeEnd,
  version: fc.nat({ max: 3 }),
  createRevision: fc.nat({ max: 12 }),
  modRevision: fc.nat({ max: 12 }),
  value,
  lease,
});

const readBranch = (depth: number): fc.Arbitrary<RequestOp[]> =>
  fc.array(
    fc.oneof(
      { weight: 4, arbitrary: range.map((requestRange) => ({ requestRange })) },
      ...(depth === 0
        ? []
        : [
            {
              weight: 1,
              arbitrary: readTxnWithDepth(depth - 1).map((requestTxn) => ({ requestTxn })),
            },
          ]),
    ),
    { maxLength: 3 },
  );

const readTxnWithDepth = (depth: number): fc.Arbitrary<TxnRequest> =>
  fc.record({
    compare: fc.array(compare, { maxLength: 2 }),
    success: readBranch(depth),
    failure: readBranch(depth),
  });

export const readTxn = readTxnWithDepth(2);

const branch = (depth: number): fc.Arbitrary<RequestOp[]> =>
  fc.array(
    fc.oneof(
      { weight: 4, arbitrary: put.map((requestPut) => ({ requestPut })) },
      { weight: 2, arbitrary: range.map((requestRange) => ({ requestRange })) },
      {
        weight: 2,
        arbitrary: deleteRange.map((requestDeleteRange) => ({ requestDeleteRange })),
      },
      ...(depth === 0
        ? []
        : [
            { weight: 2, arbitrary: txnWithDepth(depth - 1).map((requestTxn) => ({ requestTxn })) },
          ]),
    ),
    { maxLength: 3 },
  );

const txnWithDepth = (depth: number): fc.Arbitrary<TxnRequest> =>
  fc.record({
    compare: fc.array(compare, { maxLength: 2 }),
    success: branch(depth),
    failure: branch(depth),
  });

export const txn = txnWithDepth(2);

const toSingleKey = <Request>(request: Request): Request => ({ ...request, rangeEnd: '' });
const shortBranch: fc.Arbitrary<RequestOp[]> = fc.array(
  fc.oneof(
    put.map((requestPut) => ({ requestPut })),
    range.map((request) => ({ requestRange: toSingleKey(request) })),
  ),
  { maxLength: 3 },
);

/** Transactions that take the store's fast path. */
export const shortTxn: fc.Arbitrary<TxnRequest> = fc.record({
  compare: fc.array(compare.map(toSingleKey), { maxLength: 2 }),
  success: shortBranch,
  failure: shortBranch,
});

export const watch = fc.record({
  key: fc.oneof(key, fc.constant('')),
  rangeEnd: fc.constantFrom('', '\0', 'c', 'd'),
  startRevision: usuallyZero(20),
  filters: fc.constantFrom([], [], [], [0], [1]),
  prevKv: fc.boolean(),
});

/**
 * A transaction that puts enough adjacent keys to qualify for a bulk deletion. It either deletes
 * them itself or leaves them for a later request.
 */
export const bulkDeletableKeys: fc.Arbitrary<TxnRequest> = fc
  .record({ key, value, isDeleted: fc.boolean() })
  .map((params) => {
    const deleteAll = { requestDeleteRange: { key: '\0', rangeEnd: '\0', prevKv: false } };
    const puts = Array.from({ length: 40 }, (_, i) => {
      const requestPut = {
        key: `${params.key}${i}`,
        value: params.value,
        lease: 0n,
        prevKv: false,
      };
      return { requestPut: { ...requestPut, ignoreValue: false, ignoreLease: false } };
    });
    const success = [deleteAll, ...puts, ...(params.isDeleted ? [deleteAll] : [])];
    return { compare: [], success, failure: [] };
  });
