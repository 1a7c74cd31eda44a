// Parsing of valid and malformed Authorization headers.
import { describe, expect, it } from 'vitest';
import { parseBasicAuth } from '../../src/auth/basic.js';

function basicAuth(text: string | Buffer): string {
  return `Basic ${Buffer.from(text).toString('base64')}`;
}

describe('parseBasicAuth', () => {
  it.each([
    [basicAuth('bob:pw'), { name: 'bob', password: 'pw' }],
    [basicAuth('bob:p:w'), { name: 'bob', password: 'p:w' }],
    [basicAuth('bob:'), { name: 'bob', password: '' }],
    [basicAuth(':pw'), { name: '', password: 'pw' }],
    [basicAuth('é:\u{1F600}'), { name: 'é', password: '\u{1F600}' }],
    [basicAuth('\uFEFFbob:pw'), { name: '\uFEFFbob', password: 'pw' }],
    [basicAuth('__proto__:x'), { name: '__proto__', password: 'x' }],
    [basicAuth('bob:a\0b'), { name: 'bob', password: 'a\0b' }],
    ['bASIC Ym9iOnB3', { name: 'bob', password: 'pw' }],
  ])('parses %j', (header, expected) => {
    expect(parseBasicAuth(header)).toEqual(expected);
  });

  it.each([
    ['no content', ''],
    ['only the scheme', 'Basic'],
    ['only the scheme and a space', 'Basic '],
    ['another scheme', 'Bearer Ym9iOnB3'],
    ['a scheme that only starts with Basic', 'BasicX Ym9iOnB3'],
    ['two spaces', 'Basic  Ym9iOnB3'],
    ['a trailing space', 'Basic Ym9iOnB3 '],
    ['no colon', basicAuth('bob')],
    ['a non-base64 character', 'Basic Ym9iOnB3!'],
    ['base64url characters', `Basic ${Buffer.from('??>:>>').toString('base64url')}_-`],
    ['missing padding', 'Basic Ym9iOnA6dw'],
    ['padding in the middle', 'Basic Ym9i=OnB3'],
    ['only padding', 'Basic ===='],
    ['invalid UTF-8', basicAuth(Buffer.from([0x62, 0xff, 0x3a, 0x78]))],
    ['an overlong UTF-8 sequence', basicAuth(Buffer.from([0xc0, 0xba, 0x3a, 0x78]))],
    ['a lone surrogate', basicAuth(Buffer.from([0xed, 0xa0, 0x80, 0x3a]))],
  ])('rejects a header with %s', (_label, header) => {
    expect(parseBasicAuth(header)).toBeUndefined();
  });
});
