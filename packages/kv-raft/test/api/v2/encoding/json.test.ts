import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { toGoJson, toGoJsonString } from '../../../../src/api/v2/encoding/json.js';

// Any code point but a surrogate. `unit: 'binary'` would take seconds to set up.
const unit = fc
  .nat(0x10f7ff)
  .map((code) => String.fromCodePoint(code < 0xd800 ? code : code + 0x800));
const text = fc.string({ unit, maxLength: 40 });

describe('Go-compatible JSON encoding', () => {
  it('round-trips any string through JSON.parse', async () => {
    await fc.assert(
      fc.property(text, (value) => {
        expect(JSON.parse(toGoJsonString(value))).toBe(value);
        expect(toGoJsonString(value)).toBe(toGoJson(value));
        expect(JSON.parse(toGoJson({ value }))).toEqual({ value });
      }),
    );
  });

  it('encodes each character identically in toGoJsonString and goJson', () => {
    const characters = Array.from({ length: 0xd800 }, (_, code) => String.fromCharCode(code));
    for (let code = 0xe000; code <= 0xffff; code += 1) characters.push(String.fromCharCode(code));

    expect(
      characters.filter((character) => toGoJsonString(character) !== toGoJson(character)),
    ).toEqual([]);
  });

  it('does not mistake a literal backslash before "b" or "f" for an escape', () => {
    expect(toGoJsonString('C:\\bin\\files')).toBe('"C:\\\\bin\\\\files"');
  });

  it.each([
    ['<a href="x">&', '"\\u003ca href=\\"x\\"\\u003e\\u0026"'],
    ['\b\f\u0001\u007f', '"\\u0008\\u000c\\u0001\u007f"'],
    ['\t\n\r', '"\\t\\n\\r"'],
    ['\u2028\u2029', '"\\u2028\\u2029"'],
    ['\ufffd', '"\\ufffd"'],
    ['é€😀', '"é€😀"'],
  ])('writes %j as %s', (value, expected) => {
    expect(toGoJsonString(value)).toBe(expected);
  });
});
