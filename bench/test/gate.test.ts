// Tests which results count as a CPU regression.
import { expect, it } from 'vitest';
import { dearer, describeCost } from '../src/gate.js';
import type { Result } from '../src/report.js';

const makeResult = (id: string, ours: number, theirs: number): Result => ({
  id,
  what: id.toUpperCase(),
  figures: [
    { what: 'requests', unit: '/s', values: [[1], [9]] },
    { what: 'CPU', unit: 'µs/request', values: [[ours], [theirs]] },
  ],
});

it('reports only CPU time regressions that exceed the tolerance', () => {
  const results = [
    makeResult('get', 55, 50),
    makeResult('put', 65, 50),
    makeResult('watch', 40, 50),
  ];

  expect(dearer(results, 0.2).map(describeCost)).toEqual(['PUT: 30 % more CPU time per request']);
  expect(dearer(results, 0.05)).toHaveLength(2);
});
