// Tests that entries, requests and records round-trip through their encodings, and that invalid
// bytes are rejected.
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  decodeEntries,
  encodeEntries,
  placeOf,
  readUint64,
  rememberBlock,
  writeUint64,
} from '../../src/disk/entry-codec.js';
import { encodeRecord, readRecord, recordType } from '../../src/disk/record.js';
import {
  decodeRequest,
  decodeV3Command,
  encodeRequest,
  isRequest,
  pathSetBelow,
  readRequestId,
} from '../../src/disk/request-codec.js';
import type { Request } from '../../src/disk/request-codec.js';
import { codeOf } from '../support/code-of.js';
import { entries, setEntry } from '../support/entries.js';

const count = fc.nat({ max: Number.MAX_SAFE_INTEGER });
const data = fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes));
const kind = fc.constantFrom('add', 'remove', 'update', 'addLearner');
const node = fc.stringMatching(/^[0-9a-f]{1,16}$/);
const entry = fc.oneof(
  fc.record({ term: count, kind: fc.constantFrom('command', 'empty'), data }).map((one) => ({
    ...one,
    change: undefined,
  })),
  fc.record({ term: count, change: fc.record({ kind, node, context: data }) }).map((one) => ({
    ...one,
    kind: 'membership' as const,
    data: new Uint8Array(0),
  })),
);
const block = fc
  .tuple(fc.nat({ max: 2 ** 50 }), fc.array(entry, { minLength: 1, maxLength: 8 }))
  .map(([first, list]) => list.map((one, i) => ({ index: first + i, ...one })));

const path = fc.string({ unit: 'grapheme', maxLength: 20 });
const value = fc.string({ unit: 'grapheme', maxLength: 40 });
const base = { path, value, dir: fc.boolean(), refresh: fc.boolean() };
const expiration = fc.option(fc.double({ noNaN: true }), { nil: undefined });
const prevValue = fc.option(value, { nil: undefined });
const request: fc.Arbitrary<Request> = fc.oneof(
  fc.record({ kind: fc.constantFrom('set', 'update'), ...base, expiration }),
  fc.record({ kind: fc.constant('create'), ...base, expiration, unique: fc.boolean() }),
  fc.record({
    kind: fc.constant('compareAndSwap'),
    ...base,
    expiration,
    prevValue,
    prevIndex: count,
  }),
  fc.record({ kind: fc.constant('delete'), path, dir: fc.boolean(), recursive: fc.boolean() }),
  fc.record({ kind: fc.constant('compareAndDelete'), path, prevValue, prevIndex: count }),
  fc.record({ kind: fc.constant('expire'), now: fc.double({ noNaN: true }) }),
  fc.constant({ kind: 'barrier' as const }),
);

describe('a block of log entries', () => {
  it('comes back as it was', () => {
    fc.assert(
      fc.property(block, (list) => {
        expect(decodeEntries(encodeEntries(list))).toEqual(list);
      }),
    );
  });

  it('is let go when many others were encoded since: their entries have the bytes already', () => {
    const list = entries(1, 1, 1);
    const first = encodeEntries(list);

    for (const index of [2, 3, 4]) encodeEntries([setEntry(index, 'a', 'x'.repeat(5_000_000))]);

    expect(encodeEntries(list)).not.toBe(first);
    expect(encodeEntries(list)).toEqual(first);
  });

  it('is encoded once for the log and every peer', () => {
    const list = entries(1, 5, 1);

    expect(encodeEntries(list)).toBe(encodeEntries(list));
    expect(encodeEntries(list.slice(0, 4))).not.toBe(encodeEntries(list));
  });

  it('is not taken for an older one that began with the same entry', () => {
    const [first, second] = entries(1, 2, 1);
    const lists = [
      [first!, second!],
      [first!, ...entries(2, 2, 3)],
    ];

    expect(lists.map((list) => decodeEntries(encodeEntries(list)))).toEqual(lists);
  });

  it('stays known while small ones are encoded', () => {
    const large = [setEntry(1, 'a', 'x'.repeat(5_000_000))];
    const lists = [large, ...[2, 3, 4, 5].map((index) => entries(index, index, 1))];

    const blocks = lists.map(encodeEntries);

    expect(lists.map((list, i) => encodeEntries(list) === blocks[i])).not.toContain(false);
  });

  it('may have no entries', () => {
    const block = Buffer.alloc(12);

    expect(decodeEntries(block)).toEqual([]);
    expect(() => rememberBlock([], block)).not.toThrow();
  });

  it.each([
    ['an entry of an unknown kind', 3, []],
    ['a change of no kind', 2, []],
    ['a change without a member', 2, [0]],
    ['a change of an unknown kind', 2, [9, 0]],
    ['a change whose member lacks its last byte', 2, [0, 2, 0x61]],
  ])('with %s is refused', (_what, kindByte, content) => {
    const command = { ...entries(1, 1, 1)[0]!, data: Buffer.from(content) };
    const bytes = Buffer.from(encodeEntries([command, ...entries(2, 2, 1)]));
    bytes.writeUInt8(kindByte, 12);

    expect(codeOf(() => decodeEntries(bytes))).toBe('E_ENTRY_BLOCK');
    expect(
      codeOf(() => placeOf(bytes)),
      'before any entry is made',
    ).toBe('E_ENTRY_BLOCK');
  });

  it('that was cut or changed is refused with E_ENTRY_BLOCK or is another block', () => {
    fc.assert(
      fc.property(block, fc.nat(), fc.nat({ max: 255 }), (list, at, byte) => {
        const bytes = Buffer.from(encodeEntries(list));
        const cut = bytes.subarray(0, at % bytes.length);
        bytes.writeUInt8(byte, at % bytes.length);

        expect(codeOf(() => decodeEntries(cut))).toBe('E_ENTRY_BLOCK');
        expect(['E_ENTRY_BLOCK', 'no error']).toContain(codeOf(() => decodeEntries(bytes)));
      }),
    );
  });

  it('needs an entry, and no number above 2^53', () => {
    expect(codeOf(() => encodeEntries([]))).toBe('E_ENTRY_BLOCK');
    expect(codeOf(() => readUint64(Buffer.from('0020000000000000', 'hex'), 0))).toBe(
      'E_ENTRY_BLOCK',
    );
    expect(readUint64(Buffer.from('001fffffffffffff', 'hex'), 0)).toBe(2 ** 53 - 1);
  });

  it('counts in 64 bits', () => {
    const bytes = Buffer.alloc(8);

    expect(writeUint64(bytes, 2 ** 40 + 7, 0)).toBe(8);
    expect(bytes.toString('hex')).toBe('0000010000000007');
    expect(readUint64(bytes, 0)).toBe(2 ** 40 + 7);
  });
});

describe('a request in an entry', () => {
  it('comes back as it was, with its identity', () => {
    fc.assert(
      fc.property(request, count, count, count, (one, session, sequence, low) => {
        const bytes = encodeRequest({ session, sequence, low }, one);

        expect(decodeRequest(bytes)).toEqual(one);
        expect(readRequestId(bytes)).toEqual({ session, sequence, low });
      }),
    );
  });

  it('can be one of more than four thousand million of its session', () => {
    const id = { session: 1, sequence: 2 ** 32 + 5, low: 2 ** 32 };

    expect(readRequestId(encodeRequest(id, { kind: 'barrier' }))).toEqual(id);
  });

  it('is taken from another member exactly if every member can read it', () => {
    fc.assert(
      fc.property(request, fc.nat(), (one, at) => {
        const whole = encodeRequest({ session: 1, sequence: 2, low: 1 }, one);
        const cut = whole.subarray(0, at % whole.length);

        expect(isRequest(whole)).toBe(true);
        expect(isRequest(cut)).toBe(codeOf(() => decodeRequest(cut)) === 'no error');
      }),
    );
  });

  it.each<Request>([
    { kind: 'barrier' },
    { kind: 'expire', now: 5 },
    { kind: 'delete', path: '/1/a', dir: false, recursive: false },
    { kind: 'compareAndDelete', path: '/1/a', prevValue: 'old', prevIndex: 0 },
    { kind: 'update', path: '/1/a', value: '', dir: true, expiration: undefined, refresh: false },
  ])('is refused wherever it was cut: $kind', (one) => {
    const whole = encodeRequest({ session: 1, sequence: 2, low: 1 }, one);
    const cuts = Array.from(whole, (_, at) => whole.subarray(0, at));

    expect(cuts.filter(isRequest)).toEqual([]);
    expect(cuts.map((cut) => codeOf(() => decodeRequest(cut)))).toEqual(
      cuts.map(() => 'E_REQUEST_BYTES'),
    );
  });

  it('may come in whatever view of its bytes', () => {
    const [id, one] = [{ session: 1, sequence: 2, low: 1 }, { kind: 'expire', now: 5 } as const];
    const view = new Uint8Array(encodeRequest(id, one));

    expect([readRequestId(view), decodeRequest(view), isRequest(view)]).toEqual([id, one, true]);
  });

  it('of the v3 API holds the command of its machine', () => {
    const command = { type: 7, bytes: Buffer.alloc(50) };
    const bytes = encodeRequest({ session: 1, sequence: 2, low: 1 }, { kind: 'v3', ...command });

    expect(decodeV3Command(bytes)).toEqual(command);
    expect([bytes, bytes.subarray(0, -50), bytes.subarray(0, -51)].map(isRequest)).toEqual([
      true,
      true,
      false,
    ]);
    expect(codeOf(() => decodeV3Command(bytes.subarray(0, -51)))).toBe('E_REQUEST_BYTES');
    expect(codeOf(() => decodeRequest(bytes))).toBe('E_REQUEST_BYTES');
  });

  it('tells the path that it sets, if that is below a folder', () => {
    const id = { session: 1, sequence: 2, low: 1 };
    const content = { value: 'x', dir: false, expiration: undefined, refresh: false };
    const found = (kind: 'set' | 'update', path: string): string | undefined =>
      pathSetBelow(encodeRequest(id, { kind, path, ...content }), '/0/members');

    expect(found('set', '/0/members/a/ä')).toBe('/0/members/a/ä');
    expect(found('set', '/0/membership')).toBeUndefined();
    expect(found('set', '/0')).toBeUndefined();
    expect(found('update', '/0/members/a')).toBeUndefined();
    expect(pathSetBelow(encodeRequest(id, { kind: 'barrier' }), '/0/members')).toBeUndefined();
  });

  it('that is no request is refused with E_REQUEST_BYTES', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
        const unknown = Buffer.from([99, ...bytes]);

        expect(codeOf(() => decodeRequest(unknown))).toBe('E_REQUEST_BYTES');
        expect(isRequest(unknown)).toBe(false);
        expect(['E_REQUEST_BYTES', 'no error']).toContain(codeOf(() => decodeRequest(bytes)));
      }),
    );
    expect(codeOf(() => readRequestId(Buffer.alloc(10)))).toBe('E_REQUEST_BYTES');
    expect(codeOf(() => decodeRequest(Buffer.alloc(60, 99).fill(0, 1)))).toBe('E_REQUEST_BYTES');
    const id = { session: 1, sequence: 2, low: 1 };
    const expire = encodeRequest(id, { kind: 'expire', now: 5 });
    expect(codeOf(() => decodeV3Command(expire))).toBe('E_REQUEST_BYTES');
    expect(isRequest(expire.fill(0xff, 9, 10)), 'its sequence is above 2^53').toBe(false);
  });
});

it('a record of the log comes back as it was, from wherever it stands', () => {
  const parts = [Buffer.from('two '), Buffer.from('parts')];
  const { bytes, crc } = encodeRecord(recordType.batch, 5, 77, parts);
  const around = Buffer.concat([Buffer.from('before'), bytes, Buffer.from('behind')]);

  expect(readRecord(around, 6)).toEqual({
    type: recordType.batch,
    sequence: 5,
    previousCrc: 77,
    payload: Buffer.from('two parts'),
    crc,
    length: bytes.length,
  });
});
