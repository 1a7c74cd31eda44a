import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ByteReader, ByteWriter } from '../src/bytes.js';
import { crc32 } from '../src/encoding/crc32.js';
import { anyString } from './support/any-string.js';

function fail(reason: string): never {
  throw new Error(reason);
}

function createReader(bytes: Uint8Array): ByteReader {
  return new ByteReader(bytes, fail);
}

describe('ByteWriter and ByteReader', () => {
  it('round-trips integers up to 2^53 - 1, floats, IDs and strings', async () => {
    const value = fc.record({
      integer: fc.maxSafeNat(),
      float: fc.double({ noNaN: true }),
      text: anyString({ maxLength: 300 }),
      bytes: fc
        .uint8Array({ maxLength: 300 })
        .map((bytes) => Buffer.from(bytes).toString('latin1')),
      id: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
    });
    await fc.assert(
      fc.property(fc.array(value), (values) => {
        const writer = new ByteWriter();
        for (const item of values) {
          writer.integer(item.integer);
          writer.float(item.float);
          writer.utf8(item.text);
          writer.latin1(item.bytes);
          writer.id(item.id);
        }
        const bytes = writer.written();
        const reader = new ByteReader(bytes, fail);
        const decoded = values.map(() => ({
          integer: reader.integer(),
          float: reader.float(),
          text: reader.utf8(),
          bytes: reader.latin1(),
          id: reader.id(),
        }));
        expect(decoded).toEqual(values);
      }),
    );
  });

  it.each([
    ['an integer above 2^53', [255, 255, 255, 255, 255, 255, 255, 127], 'too large'],
    ['an unterminated integer', [255, 255, 255, 255, 255, 255, 255, 255], 'does not end'],
    ['a truncated integer', [255], 'truncated'],
  ])('rejects %s', (_label, bytes, reason) => {
    expect(() => createReader(Uint8Array.from(bytes)).integer()).toThrow(reason);
  });

  it('rejects a truncated or invalid string', () => {
    expect(() => createReader(Uint8Array.from([200, 1, 97])).utf8()).toThrow('truncated');
    expect(() => createReader(Uint8Array.from([1, 0xff])).utf8()).toThrow('not UTF-8');
  });
});

describe('crc32', () => {
  it('matches the standard check value', () => {
    expect(crc32(Buffer.from('123456789'), 0, 9)).toBe(0xcbf43926);
    expect(crc32(Buffer.from(''), 0, 0)).toBe(0);
    expect(crc32(Buffer.from('xx123456789x'), 2, 11)).toBe(0xcbf43926);
  });
});
