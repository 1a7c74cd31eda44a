import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parseForm, unescape } from '../../../../src/api/v2/encoding/form.js';

function parseValues(text: string): Record<string, string> {
  const result = parseForm(text);
  if (!result.ok) throw new Error(result.message);
  return Object.fromEntries(result.values);
}

describe('form and query parsing', () => {
  it('round-trips whatever URLSearchParams encodes', async () => {
    const names = fc.string({ unit: 'grapheme', minLength: 1, maxLength: 8 });
    const pairs = fc.uniqueArray(fc.tuple(names, fc.string({ unit: 'grapheme' })), {
      selector: ([name]) => name,
    });
    await fc.assert(
      fc.property(pairs, (expected) => {
        const encoded = new URLSearchParams(
          expected.map(([name, value]): [string, string] => [name, value]),
        );

        expect(parseValues(encoded.toString())).toEqual(Object.fromEntries(expected));
      }),
    );
  });

  it.each([
    ['', {}],
    ['a', { a: '' }],
    ['a=', { a: '' }],
    ['=x', { '': 'x' }],
    ['a=1&a=2', { a: '1' }],
    ['&&a=1&', { a: '1' }],
    ['a=1;b=2&c=3', { a: '1', b: '2', c: '3' }],
    ['a=b=c', { a: 'b=c' }],
    ['a=x+y%2B', { a: 'x y+' }],
  ])('parses %j as %j', (text, expected) => {
    expect(parseValues(text)).toEqual(expected);
  });

  it.each([
    ['a=%zz', 'invalid URL escape "%zz"'],
    ['a=%2', 'invalid URL escape "%2"'],
    ['%=1', 'invalid URL escape "%"'],
  ])("rejects %j with Go's error message", (text, message) => {
    expect(parseForm(text)).toEqual({ ok: false, message });
  });

  it('parses a million names without values', () => {
    expect(parseValues('a&'.repeat(1024 * 1024))).toEqual({ a: '' });
  });

  it('replaces each invalid UTF-8 byte with U+FFFD', () => {
    expect(unescape('a%ff%fe%C3%A9é', false)).toBe('a\ufffd\ufffdéé');
  });

  it('keeps a surrogate pair next to an invalid UTF-8 byte', () => {
    expect(unescape('😀%ff😀', false)).toBe('😀\ufffd😀');
  });

  it('decodes a plus as a space in a form, but not in a path', () => {
    expect(unescape('a+b', true)).toBe('a b');
    expect(unescape('a+b', false)).toBe('a+b');
  });
});
