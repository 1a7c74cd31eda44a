import { expect, it } from 'vitest';
import {
  hasRawBytes,
  percentEncodeRawText,
  decodeRawText,
  encodeRawText,
  seededPrng,
} from '../../src/index.js';

const latin1Bytes = (text: string): Buffer => Buffer.from(text, 'latin1');

it.each([
  ['plain text', 'aü€😀\ufffd', Buffer.from('aü€😀\ufffd')],
  ['bytes that are not valid UTF-8', 'a\udcffü\udc80', latin1Bytes('a\xff\xc3\xbc\x80')],
  ['a truncated character', '\udce2\udc82a', latin1Bytes('\xe2\x82a')],
  ['an encoded lone surrogate', '\udced\udca0\udc80', latin1Bytes('\xed\xa0\x80')],
  ['a code point beyond Unicode', '\udcf4\udc90\udc80\udc80', latin1Bytes('\xf4\x90\x80\x80')],
  ['an overlong encoding', '\udcc0\udc80', latin1Bytes('\xc0\x80')],
])('round-trips %s', (_, text, encoded) => {
  expect(decodeRawText(encoded)).toBe(text);
  expect(encodeRawText(text)).toEqual(encoded);
});

it('round-trips random byte sequences', () => {
  const prng = seededPrng(1);
  const byteChoices = [0x41, 0x80, 0xbf, 0xc3, 0xe2, 0xed, 0xf0, 0xf4, 0xff];
  for (let round = 0; round < 200; round += 1) {
    const encoded = Buffer.from(
      Array.from({ length: 8 }, () => byteChoices[prng.below(byteChoices.length)] ?? 0),
    );
    const text = decodeRawText(encoded);

    expect(encodeRawText(text)).toEqual(encoded);
    // Valid UTF-8 sequences are decoded as ordinary text.
    expect(text.replace(/[\udc80-\udcff]/gu, '')).toBe(encoded.toString().replaceAll('\ufffd', ''));
  }
});

it('does not mistake a surrogate pair for a raw byte', () => {
  expect(hasRawBytes('😀')).toBe(false);
  expect(hasRawBytes('😀\udcff')).toBe(true);
});

it('percent-encodes raw bytes for URLs', () => {
  expect(percentEncodeRawText('a/ü\udcff\udc80')).toBe('a%2F%C3%BC%ff%80');
});
