// The store's responses and errors can be sent without conversion.
import type { MvccError, RangeResponse, TxnResponse } from '@corral/mvcc';
import { expect, it } from 'vitest';
import type { Failure } from '../src/index.js';
import { failures, rangeResponse, txnResponse } from '../src/index.js';

it('has a code and a message for every store error', () => {
  const storeFailures: Readonly<Record<MvccError, Failure>> = failures;
  expect(storeFailures.emptyKey.message).toBe('etcdserver: key is not provided');
});

it("encodes the store's responses without conversion", () => {
  const range: RangeResponse = { header: { revision: 4 }, kvs: [], more: false, count: 3 };
  const responses = [{ responseRange: range }];
  const txn: TxnResponse = { header: { revision: 4 }, succeeded: true, responses };
  const header = { ...txn.header, clusterId: 9n, memberId: 8n, raftTerm: 2 };
  expect(txnResponse.decode(txnResponse.encode({ ...txn, header }))).toMatchObject({
    header: { clusterId: 9n, revision: 4 },
    responses: [{ responseRange: { header: { clusterId: 0n, revision: 4 }, count: 3 } }],
  });
  expect(rangeResponse.decode(rangeResponse.encode(range)).count).toBe(3);
});
