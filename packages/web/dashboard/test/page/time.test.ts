import { expect, it } from 'vitest';
import { formatDuration, formatRemaining } from '../../src/page/format/time.js';

it.each([
  [33.4, '33 ms'],
  [1_440, '1.4 s'],
  [65_000, '1 min 5 s'],
  [120_000, '2 min'],
  [12_000_000, '3 h 20 min'],
  [445_000_000, '5 d 3 h'],
])('formats %d ms as %s', (ms, text) => expect(formatDuration(ms)).toBe(text));

it.each([
  [-5_000, '0 s'],
  [1, '1 s'],
  [44_200, '45 s'],
  [3_599_001, '1 h'],
])('formats a remaining time of %d ms as %s', (ms, text) =>
  expect(formatRemaining(ms, 0)).toBe(text),
);
