// Tests that entries, requests and records round-trip through their encodings, and that invalid
// bytes are rejected.
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  decodeEntries,
  encodeEntries,
  readBlockRange,
  readUint64,
  cacheBlock,
  writeUint64,
} from '../../src/disk/entry-codec.js';
import { encodeRecord, readRecord, recordType } from '../../src/disk/record.js';
import {
  decodeRequest,
  decodeV3Command,
  encodeRequest,
  isValidRequest,
  readSetPathUnder,
  readRequestId,
} from '../../src/disk/request-codec.js';
import type { Request } from '../../src/disk/request-codec.js';
import { thrownErrorCode } from '../support/error-code.js';
import { entries, setEntry } from '../support/disk/entries.js';

const safeInteger = fc.nat({ max: Number.MAX_SAFE_INTEGER });
const data = fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes));
const kind = fc.constantFrom('add', 'remove', 'update', 'addLearner');
const node = fc.stringMatching(/^[0-9a-f]{1,16}$/);
const entry = fc.oneof(
  fc
    .record({ term: safeInteger, kind: fc.constantFrom('command', 'empty'), data })
    .map((fields) => ({
      ...fields,
      change: undefined,
    })),
  fc
    .record({ term: safeInteger, change: fc.record({ kind, node, context: data }) })
    .map((fields) => ({
      ...fields,
      kind: 'membership' as const,
      data: new Uint8Array(0),
    })),
);
const block = fc
  .tuple(fc.nat({ max: 2 ** 50 }), fc.array(entry, { minLength: 1, maxLength: 8 }))
  .map(([firstIndex, logEntries]) =>
    logEntries.map((fields, i) => ({ index: firstIndex + i, ...fields })),
  );

const path = fc.string({ unit: 'grapheme', maxLength: 20 });
const value = fc.string({ unit: 'grapheme', maxLength: 40 });
const baseFields = { path, value, dir: fc.boolean(), refresh: fc.boolean() };
const expiration = fc.option(fc.double({ noNaN: true }), { nil: undefined });
const prevValue = fc.option(value, { nil: undefined });
const request: fc.Arbitrary<Request> = fc.oneof(
  fc.record({ kind: fc.constantFrom('set', 'update'), ...baseFields, expiration }),
  fc.record({ kind: fc.constant('create'), ...baseFields, expiration, unique: fc.boolean() }),
  fc.record({
    kind: fc.constant('compareAndSwap'),
    ...baseFields,
    expiration,
    prevValue,
    prevIndex: safeInteger,
  }),
  fc.record({ kind: fc.constant('delete'), path, dir: fc.boolean(), recursive: fc.boolean() }),
  fc.record({ kind: fc.constant('compareAndDelete'), path, prevValue, prevIndex: safeInteger }),
  fc.record({ kind: fc.constant('expire'), now: fc.double({ noNaN: true }) }),
  fc.constant({ kind: 'barrier' as const }),
);

describe('entry blocks', () => {
  it('round-trips any entries', async () => {
    await fc.assert(
      fc.property(block, (logEntries) => {
        expect(decodeEntries(encodeEntries(logEntries))).toEqual(logEntries);
      }),
    );
  });

  it('evicts a cached block after several large blocks are encoded', () => {
    const logEntries = entries(1, 1, 1);
    const first = encodeEntries(logEntries);

    for (const index of [2, 3, 4]) encodeEntries([setEntry(index, 'a', 'x'.repeat(5_000_000))]);

    expect(encodeEntries(logEntries)).not.toBe(first);
    expect(encodeEntries(logEntries)).toEqual(first);
  });

  it('returns the cached block when the same entries are encoded again', () => {
    const logEntries = entries(1, 5, 1);

    expect(encodeEntries(logEntries)).toBe(encodeEntries(logEntries));
    expect(encodeEntries(logEntries.slice(0, 4))).not.toBe(encodeEntries(logEntries));
  });

  it('does not reuse a cached block that only shares the first entry', () => {
    const [first, second] = entries(1, 2, 1);
    const entryLists = [
      [first!, second!],
      [first!, ...entries(2, 2, 3)],
    ];

    expect(entryLists.map((logEntries) => decodeEntries(encodeEntries(logEntries)))).toEqual(
      entryLists,
    );
  });

  it('keeps a large block cached while small ones are encoded', () => {
    const large = [setEntry(1, 'a', 'x'.repeat(5_000_000))];
    const entryLists = [large, ...[2, 3, 4, 5].map((index) => entries(index, index, 1))];

    const blocks = entryLists.map(encodeEntries);

    expect(
      entryLists.map((logEntries, i) => encodeEntries(logEntries) === blocks[i]),
    ).not.toContain(false);
  });

  it('accepts an empty block', () => {
    const block = Buffer.alloc(12);

    expect(decodeEntries(block)).toEqual([]);
    expect(() => cacheBlock([], block)).not.toThrow();
  });

  it.each([
    ['an entry of an unknown kind', 3, []],
    ['a change without a kind', 2, []],
    ['a change without a member', 2, [0]],
    ['a change of an unknown kind', 2, [9, 0]],
    ['a change with a truncated member ID', 2, [0, 2, 0x61]],
  ])('rejects %s', (_scenario, kindByte, content) => {
    const command = { ...entries(1, 1, 1)[0]!, data: Buffer.from(content) };
    const bytes = Buffer.from(encodeEntries([command, ...entries(2, 2, 1)]));
    bytes.writeUInt8(kindByte, 12);

    expect(thrownErrorCode(() => decodeEntries(bytes))).toBe('E_ENTRY_BLOCK');
    expect(
      thrownErrorCode(() => readBlockRange(bytes)),
      'without decoding the entries',
    ).toBe('E_ENTRY_BLOCK');
  });

  it('fails only with E_ENTRY_BLOCK on a truncated or corrupted block', async () => {
    await fc.assert(
      fc.property(block, fc.nat(), fc.nat({ max: 255 }), (logEntries, offset, byte) => {
        const bytes = Buffer.from(encodeEntries(logEntries));
        const truncated = bytes.subarray(0, offset % bytes.length);
        bytes.writeUInt8(byte, offset % bytes.length);

        expect(thrownErrorCode(() => decodeEntries(truncated))).toBe('E_ENTRY_BLOCK');
        expect(['E_ENTRY_BLOCK', 'no error']).toContain(
          thrownErrorCode(() => decodeEntries(bytes)),
        );
      }),
    );
  });

  it('rejects an empty entry list and numbers of 2^53 or more', () => {
    expect(thrownErrorCode(() => encodeEntries([]))).toBe('E_ENTRY_BLOCK');
    expect(thrownErrorCode(() => readUint64(Buffer.from('0020000000000000', 'hex'), 0))).toBe(
      'E_ENTRY_BLOCK',
    );
    expect(readUint64(Buffer.from('001fffffffffffff', 'hex'), 0)).toBe(2 ** 53 - 1);
  });

  it('reads and writes 64-bit integers', () => {
    const bytes = Buffer.alloc(8);

    expect(writeUint64(bytes, 2 ** 40 + 7, 0)).toBe(8);
    expect(bytes.toString('hex')).toBe('0000010000000007');
    expect(readUint64(bytes, 0)).toBe(2 ** 40 + 7);
  });
});

describe('request encoding', () => {
  it('round-trips any request and its ID', async () => {
    await fc.assert(
      fc.property(
        request,
        safeInteger,
        safeInteger,
        safeInteger,
        (original, session, sequence, low) => {
          const bytes = encodeRequest({ session, sequence, low }, original);

          expect(decodeRequest(bytes)).toEqual(original);
          expect(readRequestId(bytes)).toEqual({ session, sequence, low });
        },
      ),
    );
  });

  it('supports sequence numbers above 2^32', () => {
    const id = { session: 1, sequence: 2 ** 32 + 5, low: 2 ** 32 };

    expect(readRequestId(encodeRequest(id, { kind: 'barrier' }))).toEqual(id);
  });

  it('reports a request as valid exactly when it can be decoded', async () => {
    await fc.assert(
      fc.property(request, fc.nat(), (original, offset) => {
        const encoded = encodeRequest({ session: 1, sequence: 2, low: 1 }, original);
        const truncated = encoded.subarray(0, offset % encoded.length);

        expect(isValidRequest(encoded)).toBe(true);
        expect(isValidRequest(truncated)).toBe(
          thrownErrorCode(() => decodeRequest(truncated)) === 'no error',
        );
      }),
    );
  });

  it.each<Request>([
    { kind: 'barrier' },
    { kind: 'expire', now: 5 },
    { kind: 'delete', path: '/1/a', dir: false, recursive: false },
    { kind: 'compareAndDelete', path: '/1/a', prevValue: 'old', prevIndex: 0 },
    { kind: 'update', path: '/1/a', value: '', dir: true, expiration: undefined, refresh: false },
  ])('rejects a $kind request truncated at any offset', (original) => {
    const encoded = encodeRequest({ session: 1, sequence: 2, low: 1 }, original);
    const truncations = Array.from(encoded, (_, offset) => encoded.subarray(0, offset));

    expect(truncations.filter(isValidRequest)).toEqual([]);
    expect(truncations.map((truncated) => thrownErrorCode(() => decodeRequest(truncated)))).toEqual(
      truncations.map(() => 'E_REQUEST_BYTES'),
    );
  });

  it('accepts a plain Uint8Array as well as a Buffer', () => {
    const [id, original] = [
      { session: 1, sequence: 2, low: 1 },
      { kind: 'expire', now: 5 } as const,
    ];
    const view = new Uint8Array(encodeRequest(id, original));

    expect([readRequestId(view), decodeRequest(view), isValidRequest(view)]).toEqual([
      id,
      original,
      true,
    ]);
  });

  it('round-trips a v3 command, and rejects it as a v2 request', () => {
    const command = { type: 7, bytes: Buffer.alloc(50) };
    const bytes = encodeRequest({ session: 1, sequence: 2, low: 1 }, { kind: 'v3', ...command });

    expect(decodeV3Command(bytes)).toEqual(command);
    expect([bytes, bytes.subarray(0, -50), bytes.subarray(0, -51)].map(isValidRequest)).toEqual([
      true,
      true,
      false,
    ]);
    expect(thrownErrorCode(() => decodeV3Command(bytes.subarray(0, -51)))).toBe('E_REQUEST_BYTES');
    expect(thrownErrorCode(() => decodeRequest(bytes))).toBe('E_REQUEST_BYTES');
  });

  it('extracts the path of a set command only if it is under the given directory', () => {
    const id = { session: 1, sequence: 2, low: 1 };
    const content = { value: 'x', dir: false, expiration: undefined, refresh: false };
    const pathSetBy = (kind: 'set' | 'update', path: string): string | undefined =>
      readSetPathUnder(encodeRequest(id, { kind, path, ...content }), '/0/members');

    expect(pathSetBy('set', '/0/members/a/ä')).toBe('/0/members/a/ä');
    expect(pathSetBy('set', '/0/membership')).toBeUndefined();
    expect(pathSetBy('set', '/0')).toBeUndefined();
    expect(pathSetBy('update', '/0/members/a')).toBeUndefined();
    expect(readSetPathUnder(encodeRequest(id, { kind: 'barrier' }), '/0/members')).toBeUndefined();
  });

  it('rejects invalid bytes with E_REQUEST_BYTES', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
        const unknownKind = Buffer.from([99, ...bytes]);

        expect(thrownErrorCode(() => decodeRequest(unknownKind))).toBe('E_REQUEST_BYTES');
        expect(isValidRequest(unknownKind)).toBe(false);
        expect(['E_REQUEST_BYTES', 'no error']).toContain(
          thrownErrorCode(() => decodeRequest(bytes)),
        );
      }),
    );
    expect(thrownErrorCode(() => readRequestId(Buffer.alloc(10)))).toBe('E_REQUEST_BYTES');
    expect(thrownErrorCode(() => decodeRequest(Buffer.alloc(60, 99).fill(0, 1)))).toBe(
      'E_REQUEST_BYTES',
    );
    const id = { session: 1, sequence: 2, low: 1 };
    const expire = encodeRequest(id, { kind: 'expire', now: 5 });
    expect(thrownErrorCode(() => decodeV3Command(expire))).toBe('E_REQUEST_BYTES');
    expect(isValidRequest(expire.fill(0xff, 9, 10)), 'a sequence number above 2^53').toBe(false);
  });
});

it('round-trips a WAL record at any offset', () => {
  const parts = [Buffer.from('two '), Buffer.from('parts')];
  const { bytes, crc } = encodeRecord(recordType.batch, 5, 77, parts);
  const padded = Buffer.concat([Buffer.from('before'), bytes, Buffer.from('behind')]);

  expect(readRecord(padded, 6)).toEqual({
    type: recordType.batch,
    sequence: 5,
    previousCrc: 77,
    payload: Buffer.from('two parts'),
    crc,
    length: bytes.length,
  });
});
