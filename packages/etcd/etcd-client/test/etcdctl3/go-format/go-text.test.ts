// Tests Go-compatible quoting and formatting.
import { expect, it } from 'vitest';
import {
  formatGoDuration,
  quote,
  formatSize,
  unquote,
} from '../../../src/etcdctl3/go-format/go-text.js';

const bytes = (text: string): string => Buffer.from(text).toString('latin1');

it.each([
  ['plain "text" \\', '"plain \\"text\\" \\\\"'],
  ['\u0000\u0007\n\t\u007f', '"\\x00\\a\\n\\t\\x7f"'],
  ['\u00ff\u00c3', '"\\xff\\xc3"'],
  [bytes('grün 日本 😀'), bytes('"grün 日本 😀"')],
  [bytes('\u200b'), '"\\u200b"'],
])('quotes %j as %s, and unquotes it again', (text, quotedText) => {
  expect(quote(text)).toBe(quotedText);
  expect(unquote(quotedText)).toBe(text);
});

it.each(['', 'a', '"a', '"\\q"', '"a"b"'])('does not unquote %j', (text) => {
  expect(unquote(text)).toBeUndefined();
});

it("formats durations and sizes as Go's etcdctl does", () => {
  expect([0.0125, 2.5, 1_234.5].map(formatGoDuration)).toEqual(['12.5µs', '2.5ms', '1.2345s']);
  expect([9, 32_768, 1_240_000, 104_857_600].map(formatSize)).toEqual([
    '9 B',
    '33 kB',
    '1.2 MB',
    '105 MB',
  ]);
});
