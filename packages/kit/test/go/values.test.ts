// Tests that durations are parsed and formatted as in Go.
import { expect, it } from 'vitest';
import { formatGoDuration, parseGoDuration } from '../../src/index.js';

it.each([
  ['300ms', 300],
  ['1m30.5s', 90_500],
  ['5\u00b5s', 0.005],
  ['5\u03bcs', 0.005],
  ['0', 0],
  ['5', undefined],
  ['s', undefined],
])('parses the duration %s as %s ms', (text, ms) => {
  expect(parseGoDuration(text)).toBe(ms);
});

it.each([
  [0, '0s'],
  [1.5, '1.5ms'],
  [919.052304, '919.052304ms'],
  [1_000, '1s'],
  [110_750, '1m50.75s'],
  [3_600_000, '1h0m0s'],
  [7_203_000, '2h0m3s'],
])('formats %d ms as %s', (milliseconds, expected) => {
  expect(formatGoDuration(milliseconds)).toBe(expected);
});
