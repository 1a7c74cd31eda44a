import type { TxnRequest } from '@corral/mvcc';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  WireError,
  compare,
  keyValue,
  leaseGrantRequest,
  putRequest,
  rangeRequest,
  rangeResponse,
  requestOp,
  responseHeader,
  txnRequest,
  watchCreateRequest,
  watchRequest,
  watchResponse,
} from '../src/index.js';
import type { Sparse } from '../src/index.js';
import { arbitraryMessage } from './support/arbitrary.js';
import { messageTypes } from './support/message-types.js';

function hex(text: string): Buffer {
  return Buffer.from(text.replaceAll(' ', ''), 'hex');
}

describe.each(messageTypes)('$name', (type) => {
  it('round-trips through protobuf', async () => {
    await fc.assert(
      fc.property(arbitraryMessage(type), (message) => {
        expect(type.decode(type.encode(message))).toEqual(message);
      }),
    );
  });

  it('decodes empty input to all zero values', () => {
    const zeros = Object.entries(type.fields).map(([name, { zero }]) => [name, zero]);
    expect(type.decode(Buffer.alloc(0))).toStrictEqual(Object.fromEntries(zeros));
    expect(type.encode({})).toHaveLength(type.name === 'Compare' ? 2 : 0);
  });

  it('throws only WireError for arbitrary bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
        try {
          type.decode(bytes);
        } catch (error) {
          expect(error).toBeInstanceOf(WireError);
        }
      }),
    );
  });
});

describe('encode', () => {
  it('omits zero fields', () => {
    const put = { key: 'foo', value: '', lease: 0n, prevKv: false };
    expect(putRequest.encode(put)).toEqual(hex('0a 03 666f6f'));
  });

  it('writes the selected oneof field even if it is zero', () => {
    expect(compare.encode({ key: 'a', target: 0 })).toEqual(hex('1a0161 2000'));
    expect(compare.encode({ key: 'a', target: 3, value: '' })).toEqual(hex('1003 1a0161 3a00'));
    expect(requestOp.encode({ requestRange: {} })).toEqual(hex('0a00'));
    expect(watchRequest.encode({ progressRequest: {} })).toEqual(hex('1a00'));
  });

  it('writes a two-byte tag for the range end of a compare', () => {
    const bytes = compare.encode({ key: 'a', rangeEnd: 'b', version: 1 });
    expect(bytes).toEqual(hex('1a0161 2001 8204 0162'));
  });

  it('writes negative numbers as ten bytes', () => {
    expect(leaseGrantRequest.encode({ ttl: -1 })).toEqual(hex('08 ffffffffffffffffff01'));
    expect(leaseGrantRequest.encode({ id: -1n })).toEqual(hex('10 ffffffffffffffffff01'));
  });

  it('does not overflow when re-encoding the maximum int64', () => {
    const maxLimit = hex('18 ffffffffffffffff7f');
    const { limit } = rangeRequest.decode(maxLimit);
    expect(rangeRequest.encode({ limit })).toEqual(maxLimit);
  });

  it('handles messages of several megabytes', () => {
    const value = 'x'.repeat(3_000_000);
    const kvs = [{ key: 'a', value }, { key: 'b' }, { key: 'c', value }];
    const sizes = rangeResponse
      .decode(rangeResponse.encode({ kvs }))
      .kvs.map((kv) => kv.value.length);
    expect(sizes).toEqual([3_000_000, 0, 3_000_000]);
    expect(keyValue.encode({ key: 'a' })).toEqual(hex('0a0161'));
  });
});

describe('decode', () => {
  it('skips unknown fields, including groups', () => {
    const unknownFields = '9801 05' + '9a01 02 ffff' + '9901 0102030405060708' + '9d01 01020304';
    const group = '9b01 0805 9b01 9c01 9c01';
    const bytes = hex(`${unknownFields} 0a0161 ${group} 120162`);
    expect(putRequest.decode(bytes)).toMatchObject({ key: 'a', value: 'b' });
  });

  it('reads repeated numbers both packed and unpacked', () => {
    expect(watchCreateRequest.decode(hex('2a 02 0001')).filters).toEqual([0, 1]);
    expect(watchCreateRequest.decode(hex('2800 2801')).filters).toEqual([0, 1]);
  });

  it('merges concatenated messages', () => {
    // The server relies on this to encode events once and combine them with each watcher's own fields.
    const headerPart = watchResponse.encode({ header: { revision: 7 }, watchId: 3 });
    const events = watchResponse.encode({ events: [{ kv: { key: 'a' } }] });
    const joined = watchResponse.decode(Buffer.concat([headerPart, events]));
    expect(joined).toMatchObject({ watchId: 3, events: [{ type: 0, kv: { key: 'a' } }] });

    const splitHeader = hex('0a02 0801 0a02 1802');
    expect(watchResponse.decode(splitHeader).header).toMatchObject({ clusterId: 1n, revision: 2 });
  });

  it('keeps only the last value if several fields of a oneof are set', () => {
    const concatenated = Buffer.concat([
      requestOp.encode({ requestPut: { key: 'a' } }),
      requestOp.encode({ requestRange: { key: 'b' } }),
    ]);
    const { requestPut, requestRange } = requestOp.decode(concatenated);
    expect([requestPut, requestRange?.key]).toEqual([undefined, 'b']);
    expect(compare.decode(hex('2005 3003'))).toMatchObject({ version: 0, modRevision: 3 });
  });

  it('reads 64-bit IDs exactly', () => {
    const header = { clusterId: 2n ** 64n - 1n, memberId: 7_550_111_310_386_227_130n };
    expect(responseHeader.decode(responseHeader.encode(header))).toMatchObject(header);
  });

  it('does not read past the end of a nested message', () => {
    // The nested message ends in the middle of a varint, although more bytes follow.
    expect(() => requestOp.decode(hex('0a02 18ff 01'))).toThrow('unexpected EOF');
  });

  it.each([
    ['0a', 'unexpected EOF'],
    ['0a05 61', 'unexpected EOF'],
    ['0aff', 'unexpected EOF'],
    ['0a ffffffffffffffffff01', 'proto: negative length found during unmarshaling'],
    ['ffffffffffffffffffffff01', 'proto: integer overflow'],
    ['0801', 'proto: wrong wireType = 0 for field Key'],
    ['1a00', 'proto: wrong wireType = 2 for field Lease'],
    ['0c', 'proto: PutRequest: wiretype end group for non-group'],
    ['02', 'proto: PutRequest: illegal tag 0 (wire type 2)'],
    ['9f01', 'proto: illegal wireType 7'],
  ])('rejects %s: %s', (bytes, message) => {
    expect(() => putRequest.decode(hex(bytes))).toThrow(new WireError(message));
  });

  it('decodes 200 nested transactions, but rejects excessive nesting', () => {
    expect(nestingDepth(txnRequest.decode(encodeNestedTxn(200)))).toBe(200);
    expect(() => txnRequest.decode(encodeNestedTxn(600))).toThrow(
      'exceeded maximum recursion depth',
    );
  });
});

function encodeNestedTxn(depth: number): Buffer {
  let txn: Sparse<TxnRequest> = {};
  for (let level = 0; level < depth; level++) txn = { success: [{ requestTxn: txn }] };
  return txnRequest.encode(txn);
}

function nestingDepth(txn: TxnRequest): number {
  const next = txn.success[0]?.requestTxn;
  return next === undefined ? 0 : 1 + nestingDepth(next);
}
