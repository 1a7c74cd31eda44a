// Detects whether a change made requests more expensive. It compares CPU time, which other
// processes on the host affect less than throughput. A suspected regression is measured again with
// twice as many rounds, and only that result counts.
import { ratioOf } from './report.js';
import type { Result } from './report.js';

/** Returns the results whose CPU time per request exceeds the other side's by more than `tolerance`, a fraction. */
export function dearer(results: readonly Result[], tolerance: number): readonly Result[] {
  return results.filter((result) => cpuRatio(result) > 1 + tolerance);
}

export function describeCost(result: Result): string {
  const percent = Math.round((cpuRatio(result) - 1) * 100);
  return `${result.what}: ${percent} % more CPU time per request`;
}

function cpuRatio({ figures }: Result): number {
  return Math.max(0, ...figures.filter(({ unit }) => unit.startsWith('µs')).map(ratioOf));
}
