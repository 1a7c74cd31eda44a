// Tests malformed transactions from callers that are not type-checked.
import { expect, it } from 'vitest';
import { toTxnRequest } from '../../src/v3/transaction.js';
import type { Transaction } from '../../src/v3/transaction.js';

it.each([
  [{ if: [{ key: 'a', value: '1', is: '==' }] }, 'must be =, !=, < or >, not =='],
  [
    { if: [{ key: 'a', vlue: '1' }] },
    'a condition has the unknown field vlue; valid fields: key, is, value',
  ],
  [{ if: [{ key: 'a' }] }, 'a condition must have exactly one of value, version'],
  [
    { if: [{ key: 'a', value: '1', version: 1 }] },
    'a condition must have exactly one of value, version',
  ],
  [{ thn: [] }, 'a transaction has the unknown field thn; valid fields: if, then, else'],
  [{ then: [{ set: 'a', value: '1' }] }, 'an operation has the unknown field set'],
  [{ then: [{ put: 'a', value: 1 }] }, 'keys and values must be strings or bytes, not 1'],
])('rejects %j before sending it', (transaction, message) => {
  expect(() => toTxnRequest(transaction as unknown as Transaction)).toThrow(message);
});

it('encodes a comparison with version 0, which tests that a key is absent', () => {
  const { compare, success } = toTxnRequest({
    if: [{ key: 'a', version: 0 }],
    then: [{ put: 'a', value: '1', previous: true }],
  });

  expect(compare).toEqual([{ key: 'a', result: 0, target: 0, version: 0 }]);
  expect(success).toMatchObject([{ requestPut: { key: 'a', value: '1', prevKv: true } }]);
});
