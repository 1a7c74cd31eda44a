import { expect, it } from 'vitest';
import { increment } from './cautious.js';

it('increments a small count', () => {
  expect(increment(1)).toBe(2);
});

it('returns 0 for a large count', () => {
  expect(increment(4)).toBe(0);
});
