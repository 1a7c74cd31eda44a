import { describe, expect, it } from 'vitest';
import { parsePattern } from '../../src/model/pattern.js';

describe('parsePattern', () => {
  it.each([
    ['web.service', 'web.service', true],
    ['web.service', 'web1service', false],
    ['web@*.service', 'web@.service', true],
    ['web@*.service', 'web@1.service', true],
    ['web@*.service', 'db@1.service', false],
    ['*', 'web.service', true],
    ['*a*b*.service', 'xxabab.service', true],
    ['*a*b*.service', 'xxbbaa.service', false],
    ['web@?.service', 'web@10.service', false],
    ['web@[0-35].service', 'web@2.service', true],
    ['web@[0-35].service', 'web@4.service', false],
    ['web@[^0-3].service', 'web@4.service', true],
    [String.raw`a\x2db.service`, 'ax2db.service', true],
    [String.raw`a\\x2db.service`, String.raw`a\x2db.service`, true],
    [String.raw`a[\]\-].service`, 'a].service', true],
    ['a[z-a].service', 'am.service', false],
  ])('matches %s against %s: %s', (pattern, name, isMatch) => {
    expect(parsePattern(pattern)?.matches(name)).toBe(isMatch);
  });

  it.each(['web@[.service', 'web@[].service', 'web@[a-].service', 'web\\'])(
    'rejects the malformed pattern %s',
    (pattern) => {
      expect(parsePattern(pattern)).toBeUndefined();
    },
  );

  it('extracts the literal prefix', () => {
    expect(parsePattern('web@*.service')).toMatchObject({ prefix: 'web@' });
    expect(parsePattern('web.service')).toMatchObject({ prefix: 'web.service' });
  });

  it('does not take exponential time', () => {
    const pattern = parsePattern(`${'*a'.repeat(100)}b`);

    expect(pattern?.matches('a'.repeat(250))).toBe(false);
  });
});
