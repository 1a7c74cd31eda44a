import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { goJsonError } from '../../../../src/api/v2/encoding/json-error.js';

describe('goJsonError', () => {
  it.each([
    ['unexpected end of JSON input', ''],
    ['unexpected end of JSON input', '{"a":[1,'],
    ['unexpected end of JSON input', '"a'],
    ["invalid character 'x' looking for beginning of value", 'x'],
    ["invalid character '\\'' looking for beginning of value", "'"],
    ["invalid character 'é' looking for beginning of value", 'é'],
    ["invalid character ']' looking for beginning of value", '[1,]'],
    ["invalid character '2' after array element", '[1 2]'],
    ["invalid character 'a' looking for beginning of object key string", '{a'],
    ["invalid character '1' after object key", '{"a" 1}'],
    [`invalid character '"' after object key:value pair`, '{"a":1 "b":2}'],
    ["invalid character '}' after top-level value", '{}}'],
    ["invalid character 'E' in literal true (expecting 'e')", 'truE'],
    ["invalid character 'x' in numeric literal", '-x'],
    ["invalid character '1' after top-level value", '01'],
    ["invalid character 'x' after decimal point in numeric literal", '1.x'],
    ["invalid character 'x' in exponent of numeric literal", '1ex'],
    ["invalid character 'q' in string escape code", '"\\q"'],
    ["invalid character 'g' in \\u hexadecimal character escape", '"\\u12g4"'],
    ['exceeded max depth', '['.repeat(1_000_000)],
    ['exceeded max depth', '{"a":'.repeat(100_000)],
    ["invalid character '\\n' in string literal", '"a\nb"'],
  ])('reports: %s', (message, text) => {
    expect(goJsonError(text)).toBe(message);
  });

  it('finds a syntax error exactly when JSON.parse does', async () => {
    const characters = '{ } [ ] " , : \\ \n 1 - . e E 0 t f n u x'.split(' ');
    const tokens = fc.constantFrom(' ', ...characters, 'true', 'false', 'null', '"a"');
    const texts = fc.array(tokens, { maxLength: 12 }).map((parts) => parts.join(''));

    await fc.assert(
      fc.property(texts, (text) => {
        const hasSpecificError = goJsonError(text) !== 'invalid character in JSON input';
        expect(hasSpecificError).toBe(!isJson(text));
      }),
      { numRuns: 2_000 },
    );
  });
});

function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
