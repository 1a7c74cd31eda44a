// Computes write latencies, write gaps and failures from a workload's history.
import type { History, Operation } from '@corral/history-checker';
import { systemClock } from '@corral/kit';

/** On the same clock as the history. */
type TimeRange = { readonly from: number; readonly to?: number };

/**
 * The longest time without an acknowledged write, including the time from the last write to the end
 * of the range.
 */
export function longestGapMs(
  history: History,
  { from, to = systemClock.now() }: TimeRange,
): number {
  const times = acknowledgedWrites(history, { from, to }).map(({ returnedAt = 0 }) => returnedAt);
  times.sort((a, b) => a - b);
  let previous = from;
  let longestMs = 0;
  for (const time of times) {
    longestMs = Math.max(longestMs, time - previous);
    previous = time;
  }
  return Math.max(longestMs, to - previous);
}

export async function measureMs(action: () => Promise<unknown>): Promise<number> {
  const startMs = systemClock.now();
  await action();
  return systemClock.now() - startMs;
}

/** Counts only acknowledged writes. The quantiles are NaN if there are none. */
export function writeLatencyMs(
  history: History,
  range: TimeRange,
): { readonly p50: number; readonly p99: number } {
  const times = acknowledgedWrites(history, range).map(
    (operation) => (operation.returnedAt ?? 0) - operation.invokedAt,
  );
  times.sort((a, b) => a - b);
  const quantile = (fraction: number): number =>
    times[Math.floor(times.length * fraction)] ?? Number.NaN;
  return { p50: quantile(0.5), p99: quantile(0.99) };
}

/** Returns the operations started in the range that no member accepted, or whose outcome is unknown. */
export function failedOperations(
  history: History,
  { from, to = Infinity }: TimeRange,
): readonly Operation[] {
  return history.operations.filter(
    ({ invokedAt, outcome }) =>
      invokedAt >= from &&
      invokedAt < to &&
      (outcome.kind === 'unknown' || outcome.kind === 'not-taken'),
  );
}

/** The medians of the first and the last third of `values`. */
export function compareThirds(values: readonly number[]): { first: number; last: number } {
  const length = Math.ceil(values.length / 3);
  return { first: median(values.slice(0, length)), last: median(values.slice(-length)) };
}

export function median(values: readonly number[]): number {
  return [...values].sort((a, b) => a - b)[Math.floor(values.length / 2)] ?? Number.NaN;
}

function acknowledgedWrites(
  history: History,
  { from, to = Infinity }: TimeRange,
): readonly Operation[] {
  return history.operations.filter(
    ({ action, outcome, returnedAt }) =>
      action.kind !== 'get' &&
      outcome.kind === 'ok' &&
      returnedAt !== undefined &&
      returnedAt >= from &&
      returnedAt < to,
  );
}
