// Detects whether a change made requests more expensive. It compares CPU time, which other
// processes on the host affect less than throughput. A suspected regression is measured again with
// twice as many rounds, and only that result counts.
import type { Metric } from './harness/benchmark.js';
import { median } from './harness/statistics.js';
import type { BenchmarkResult } from './report.js';

export function findRegressions(
  results: readonly BenchmarkResult[],
  tolerance: number,
): readonly BenchmarkResult[] {
  return results.filter((result) => cpuRatio(result) > 1 + tolerance);
}

export function formatRegression(result: BenchmarkResult): string {
  const percent = Math.round((cpuRatio(result) - 1) * 100);
  return `${result.what}: ${percent} % more CPU time per request`;
}

function cpuRatio({ figures }: BenchmarkResult): number {
  return Math.max(0, ...figures.filter(({ unit }) => unit.startsWith('µs')).map(pairedRatio));
}

/** Compares the sides within each round, so that noise which affects both cancels out. */
function pairedRatio({ values: [corralValues, otherValues] }: Metric): number {
  return median(corralValues.map((value, i) => value / (otherValues[i] ?? Number.NaN)));
}
