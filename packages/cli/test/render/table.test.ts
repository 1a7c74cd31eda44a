import { describe, expect, it } from 'vitest';
import { pluralize } from '../../src/render/table.js';

describe('pluralize', () => {
  it.each([
    [0, '0 nodes'],
    [1, '1 node'],
    [2, '2 nodes'],
  ])('formats %i as "%s"', (count, text) => {
    expect(pluralize(count, 'node')).toBe(text);
  });

  it('uses the given irregular plural', () => {
    expect([1, 2].map((count) => pluralize(count, 'process', 'processes'))).toEqual([
      '1 process',
      '2 processes',
    ]);
  });
});
