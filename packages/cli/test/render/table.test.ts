// Tests `pluralize`.
import { describe, expect, it } from 'vitest';
import { pluralize } from '../../src/render/table.js';

describe('a number of things', () => {
  it.each([
    [0, '0 nodes'],
    [1, '1 node'],
    [2, '2 nodes'],
  ])('%i is said as "%s"', (count, text) => {
    expect(pluralize(count, 'node')).toBe(text);
  });

  it('has the plural of its noun', () => {
    expect([1, 2].map((count) => pluralize(count, 'process', 'processes'))).toEqual([
      '1 process',
      '2 processes',
    ]);
  });
});
