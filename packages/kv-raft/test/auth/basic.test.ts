// Parsing of valid and malformed Authorization headers.
import { describe, expect, it } from 'vitest';
import { parseBasic } from '../../src/auth/basic.js';

function basic(text: string | Buffer): string {
  return `Basic ${Buffer.from(text).toString('base64')}`;
}

describe('an Authorization header', () => {
  it.each([
    [basic('bob:pw'), { name: 'bob', password: 'pw' }],
    [basic('bob:p:w'), { name: 'bob', password: 'p:w' }],
    [basic('bob:'), { name: 'bob', password: '' }],
    [basic(':pw'), { name: '', password: 'pw' }],
    [basic('é:\u{1F600}'), { name: 'é', password: '\u{1F600}' }],
    [basic('\uFEFFbob:pw'), { name: '\uFEFFbob', password: 'pw' }],
    [basic('__proto__:x'), { name: '__proto__', password: 'x' }],
    [basic('bob:a\0b'), { name: 'bob', password: 'a\0b' }],
    ['bASIC Ym9iOnB3', { name: 'bob', password: 'pw' }],
  ])('%j is read', (header, expected) => {
    expect(parseBasic(header)).toEqual(expected);
  });

  it.each([
    ['nothing', ''],
    ['the scheme alone', 'Basic'],
    ['the scheme and a blank', 'Basic '],
    ['another scheme', 'Bearer Ym9iOnB3'],
    ['a scheme that begins alike', 'BasicX Ym9iOnB3'],
    ['two blanks', 'Basic  Ym9iOnB3'],
    ['a blank behind it', 'Basic Ym9iOnB3 '],
    ['no colon', basic('bob')],
    ['a wrong alphabet', 'Basic Ym9iOnB3!'],
    ['the URL alphabet', `Basic ${Buffer.from('??>:>>').toString('base64url')}_-`],
    ['padding left out', 'Basic Ym9iOnA6dw'],
    ['padding in the middle', 'Basic Ym9i=OnB3'],
    ['padding alone', 'Basic ===='],
    ['bytes that are no UTF-8', basic(Buffer.from([0x62, 0xff, 0x3a, 0x78]))],
    ['an overlong form', basic(Buffer.from([0xc0, 0xba, 0x3a, 0x78]))],
    ['half of a pair', basic(Buffer.from([0xed, 0xa0, 0x80, 0x3a]))],
  ])('with %s is refused', (_what, header) => {
    expect(parseBasic(header)).toBeUndefined();
  });
});
