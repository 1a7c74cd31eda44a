// Tests the timeout for synchronous work.
import { expect, it } from 'vitest';
import { withinTime } from '../src/time-limit.js';

it('work that does not end is stopped', () => {
  const endless = (): object => {
    for (;;);
  };

  expect(withinTime(20, endless)).toBeUndefined();
});

it('results and errors pass', () => {
  const result = {};

  expect(withinTime(10_000, () => result)).toBe(result);
  expect(() =>
    withinTime(10_000, () => {
      throw new Error('no');
    }),
  ).toThrow('no');
});
