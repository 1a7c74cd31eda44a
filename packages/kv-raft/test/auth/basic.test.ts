// Parsing of valid and malformed Authorization headers.
import { describe, expect, it } from 'vitest';
import { parseBasic } from '../../src/auth/basic.js';

function basic(text: string | Buffer): string {
  return `Basic ${Buffer.from(text).toString('base64')}`;
}

describe('parseBasic', () => {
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
  ])('parses %j', (header, expected) => {
    expect(parseBasic(header)).toEqual(expected);
  });

  it.each([
    ['no content', ''],
    ['only the scheme', 'Basic'],
    ['only the scheme and a space', 'Basic '],
    ['another scheme', 'Bearer Ym9iOnB3'],
    ['a scheme that only starts with Basic', 'BasicX Ym9iOnB3'],
    ['two spaces', 'Basic  Ym9iOnB3'],
    ['a trailing space', 'Basic Ym9iOnB3 '],
    ['no colon', basic('bob')],
    ['a non-base64 character', 'Basic Ym9iOnB3!'],
    ['base64url characters', `Basic ${Buffer.from('??>:>>').toString('base64url')}_-`],
    ['missing padding', 'Basic Ym9iOnA6dw'],
    ['padding in the middle', 'Basic Ym9i=OnB3'],
    ['only padding', 'Basic ===='],
    ['invalid UTF-8', basic(Buffer.from([0x62, 0xff, 0x3a, 0x78]))],
    ['an overlong UTF-8 sequence', basic(Buffer.from([0xc0, 0xba, 0x3a, 0x78]))],
    ['a lone surrogate', basic(Buffer.from([0xed, 0xa0, 0x80, 0x3a]))],
  ])('rejects a header with %s', (_what, header) => {
    expect(parseBasic(header)).toBeUndefined();
  });
});
