import { expect, it } from 'vitest';
import { take } from './cautious.js';

it('increments a small count', () => {
  expect(take(1)).toBe(2);
});

it('returns 0 for a large count', () => {
  expect(take(4)).toBe(0);
});
