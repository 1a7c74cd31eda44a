// Tests the timeout for synchronous work.
import { expect, it } from 'vitest';
import { runWithTimeout } from '../src/time-limit.js';

it('stops an infinite loop', () => {
  const infiniteLoop = (): object => {
    for (;;);
  };

  expect(runWithTimeout(20, infiniteLoop)).toBeUndefined();
});

it('returns the result, or rethrows the error, if the work finishes in time', () => {
  const result = {};

  expect(runWithTimeout(10_000, () => result)).toBe(result);
  expect(() =>
    runWithTimeout(10_000, () => {
      throw new Error('no');
    }),
  ).toThrow('no');
});
