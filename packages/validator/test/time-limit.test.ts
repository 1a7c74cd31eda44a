// Tests the timeout for synchronous work.
import { expect, it } from 'vitest';
import { withinTime } from '../src/time-limit.js';

it('stops an infinite loop', () => {
  const infiniteLoop = (): object => {
    for (;;);
  };

  expect(withinTime(20, infiniteLoop)).toBeUndefined();
});

it('passes on the result or the error of work that finishes in time', () => {
  const result = {};

  expect(withinTime(10_000, () => result)).toBe(result);
  expect(() =>
    withinTime(10_000, () => {
      throw new Error('no');
    }),
  ).toThrow('no');
});
