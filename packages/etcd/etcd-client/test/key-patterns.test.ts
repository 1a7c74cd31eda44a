// Tests the conversion of permission keys between v3 ranges and v2 patterns.
import { expect, it } from 'vitest';
import { rangeToPattern, patternToRange, formatRange } from '../src/both-apis/key-patterns.js';

it.each([
  ['/a', '', '/a'],
  ['a', '', '/a'],
  ['app/', 'app0', '/app/*'],
  ['/app', '/apq', '/app*'],
  ['\0', '\0', '/*'],
  ['\u00c3\u00a4', '', '/ä'],
  // v2 would read the star as a wildcard.
  ['a*', '', undefined],
  ['a', 'c', undefined],
  ['a', '\0', undefined],
  ['\u00ff', '', undefined],
])('converts the v3 range [%j, %j) to the v2 pattern %j', (key, rangeEnd, pattern) => {
  expect(rangeToPattern({ key, rangeEnd })).toBe(pattern);
});

it.each(['/a', '/app/*', '/app*', '/*', '/ä*', '/a*b'])(
  'converts the v2 pattern %s to a v3 range and back unchanged',
  (pattern) => {
    expect(rangeToPattern(patternToRange(pattern))).toBe(pattern);
  },
);

it('formats the range of all keys without a prefix suffix, as etcd does', () => {
  expect(formatRange({ key: '', rangeEnd: '\0' })).toBe('[, <open ended>');
});
