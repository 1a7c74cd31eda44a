// Tests which results count as a CPU regression.
import { expect, it } from 'vitest';
import { findRegressions, formatRegression } from '../src/regressions.js';
import type { BenchmarkResult } from '../src/report.js';

const makeResult = (id: string, corralMicros: number, otherMicros: number): BenchmarkResult => ({
  id,
  what: id.toUpperCase(),
  figures: [
    { what: 'requests', unit: '/s', values: [[1], [9]] },
    { what: 'CPU', unit: 'µs/request', values: [[corralMicros], [otherMicros]] },
  ],
});

it('reports only CPU time regressions that exceed the tolerance', () => {
  const results = [
    makeResult('get', 55, 50),
    makeResult('put', 65, 50),
    makeResult('watch', 40, 50),
  ];

  expect(findRegressions(results, 0.2).map(formatRegression)).toEqual([
    'PUT: 30 % more CPU time per request',
  ]);
  expect(findRegressions(results, 0.05)).toHaveLength(2);
});
