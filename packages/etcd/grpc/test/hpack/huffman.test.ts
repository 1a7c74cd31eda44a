import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decodeHuffman } from '../../src/hpack/huffman.js';

const decode = (hex: string): string | undefined => {
  const bytes = Buffer.from(hex, 'hex');
  return decodeHuffman(bytes, 0, bytes.length);
};

it.each([
  ['f1e3c2e5f23a6ba0ab90f4ff', 'www.example.com'],
  ['a8eb10649cbf', 'no-cache'],
  ['25a849e95bb8e8b4bf', 'custom-value'],
  ['d07abe941054d444a8200595040b8166e082a62d1bff', 'Mon, 21 Oct 2013 20:13:21 GMT'],
  ['', ''],
])('decodes %s as %s, as in the RFC', (hex, text) => {
  expect(decode(hex)).toBe(text);
});

it.each([
  ['padding that is not all ones', 'a8eb10649cb0'],
  ['padding of a whole byte', 'a8eb10649cbfff'],
  ['the EOS symbol', 'ffffffff'],
  ['a truncated code', 'fffe'],
])('rejects %s', (_what, hex) => {
  expect(decode(hex)).toBeUndefined();
});

it('returns a string of bounded length, or undefined, for arbitrary bytes', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
      const text = decodeHuffman(bytes, 0, bytes.length);
      expect((text ?? '').length).toBeLessThanOrEqual((bytes.length * 8) / 5);
    }),
  );
});
