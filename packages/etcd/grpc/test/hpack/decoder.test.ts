// Tests HPACK decoding with the RFC's examples, our encoder's output, and invalid input.
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { HpackDecoder, HpackError } from '../../src/hpack/decoder.js';
import { encodeFields } from '../../src/hpack/encoder.js';

const generousLimits = { tableBytesMax: 4_096, listBytesMax: 1_000_000 };

function decodeHex(decoder: HpackDecoder, hex: string): string[] {
  const bytes = Buffer.from(hex.replaceAll(' ', ''), 'hex');
  return decoder.decode(bytes, 0, bytes.length).map(({ name, value }) => `${name}: ${value}`);
}

describe('request examples of RFC 7541, C.3 and C.4', () => {
  const first = [':method: GET', ':scheme: http', ':path: /', ':authority: www.example.com'];
  const second = [...first, 'cache-control: no-cache'];
  const third = [
    ':method: GET',
    ':scheme: https',
    ':path: /index.html',
    ':authority: www.example.com',
    'custom-key: custom-value',
  ];

  it.each([
    [
      'without Huffman coding',
      '8286 8441 0f77 7777 2e65 7861 6d70 6c65 2e63 6f6d',
      '8286 84be 5808 6e6f 2d63 6163 6865',
      '8287 85bf 400a 6375 7374 6f6d 2d6b 6579 0c63 7573 746f 6d2d 7661 6c75 65',
    ],
    [
      'with Huffman coding',
      '8286 8441 8cf1 e3c2 e5f2 3a6b a0ab 90f4 ff',
      '8286 84be 5886 a8eb 1064 9cbf',
      '8287 85bf 4088 25a8 49e9 5ba9 7d7f 8925 a849 e95b b8e8 b4bf',
    ],
  ])('decodes the requests %s', (_label, firstHex, secondHex, thirdHex) => {
    const decoder = new HpackDecoder(generousLimits);

    expect(decodeHex(decoder, firstHex)).toEqual(first);
    expect(decodeHex(decoder, secondHex)).toEqual(second);
    expect(decodeHex(decoder, thirdHex)).toEqual(third);
  });
});

it('evicts the oldest fields from a full table, as in RFC 7541, C.5', () => {
  const decoder = new HpackDecoder({ ...generousLimits, tableBytesMax: 256 });
  decodeHex(
    decoder,
    `4803 3330 3258 0770 7269 7661 7465 611d 4d6f 6e2c 2032 3120 4f63 7420 3230 3133
     2032 303a 3133 3a32 3120 474d 546e 1768 7474 7073 3a2f 2f77 7777 2e65 7861 6d70
     6c65 2e63 6f6d`.replaceAll('\n', ''),
  );

  expect(decodeHex(decoder, '4803 3330 37c1 c0bf')).toEqual([
    ':status: 307',
    'cache-control: private',
    'date: Mon, 21 Oct 2013 20:13:21 GMT',
    'location: https://www.example.com',
  ]);
  // ":status: 302" was evicted to make room for ":status: 307".
  expect(() => decodeHex(decoder, 'c2')).toThrow('no header field has index 66');
});

it('increments `changes` only when a block modifies the dynamic table', () => {
  const decoder = new HpackDecoder(generousLimits);
  const before = decoder.changes;

  decodeHex(decoder, '8286 0001 6101 62');
  expect(decoder.changes).toBe(before);
  decodeHex(decoder, '4001 6101 62');
  expect(decoder.changes).not.toBe(before);
});

it.each([
  ['index 0', '80', 'no header field has index 0'],
  ['an index beyond the table', 'be', 'no header field has index 62'],
  ['an overlong integer', 'ffffffffffffffff', 'integer in the header block is too large'],
  ['a truncated integer', 'ff80', 'ends inside an integer'],
  ['a truncated string', '0001', 'ends inside a string'],
  ['a missing string', '00', 'ends before a string'],
  ['an invalid Huffman code', '0081ff', 'invalid Huffman code'],
  ['a table above the limit', '3fe21f', 'the header table size exceeds the limit'],
  ['a table size update after a field', '8220', 'in the middle'],
])('rejects %s', (_label, hex, message) => {
  expect(() => decodeHex(new HpackDecoder(generousLimits), hex)).toThrow(message);
});

it('rejects a block whose repeated table references exceed the header list limit', () => {
  const decoder = new HpackDecoder({ ...generousLimits, listBytesMax: 20_000 });
  const field = Buffer.concat([Buffer.from('400161', 'hex'), Buffer.from([0x7f, 0xa1, 0x1e])]);
  const block = Buffer.concat([field, Buffer.alloc(4_000, 'v'), Buffer.alloc(10, 0xbe)]);

  expect(() => decoder.decode(block, 0, block.length)).toThrow(
    expect.objectContaining({ isTooLarge: true }) as Error,
  );
});

it('throws nothing but HpackError for arbitrary bytes', async () => {
  const decoder = new HpackDecoder(generousLimits);
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 100 }), (bytes) => {
      try {
        decoder.decode(Buffer.from(bytes), 0, bytes.length);
      } catch (error) {
        expect(error).toBeInstanceOf(HpackError);
      }
    }),
  );
});

it('decodes what the encoder writes', async () => {
  const text = fc.string({
    unit: fc.integer({ min: 0, max: 255 }).map((c) => String.fromCharCode(c)),
    maxLength: 300,
  });
  const fieldName = fc.constantFrom('content-type', ':status', 'x-other');
  await fc.assert(
    fc.property(fc.array(fc.tuple(fieldName, fc.oneof(text, fc.constant('200')))), (fields) => {
      const block = encodeFields(fields);
      const decoded = new HpackDecoder(generousLimits).decode(block, 0, block.length);
      expect(decoded.map(({ name, value }) => [name, value])).toEqual(fields);
    }),
  );
});
