// Tests how far the heap may grow between two full garbage collections.
import { expect, it } from 'vitest';
import { growthPercent } from '../src/heap-growth.js';

it.each([
  [10, 300],
  [48, 200],
  [192, 50],
  [2_000, 30],
])('lets a heap of %i MiB grow by %i percent', (mib, percent) => {
  expect(growthPercent(mib * 1024 * 1024)).toBe(percent);
});
