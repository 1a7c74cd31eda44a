// Converts metric samples to the column arrays that a chart takes. Does no I/O.
import type { WriteRates } from '@corral/cluster';

/** Samples arrive about every two seconds. A sample older than this is stale. */
export const sampleAgeMaxMs = 10_000;
const timeRangeMinSeconds = 60;

type Series = [seconds: number[], values: (number | null)[]];

/** Inserts a null to break the line where samples are missing, for example because the tab was hidden. */
export function toSeries(
  rates: readonly WriteRates[],
  getValue: (rates: WriteRates) => number | null,
): Series {
  const series: Series = [[], []];
  const [seconds, values] = series;
  let previousTime = Infinity;
  for (const sample of rates) {
    if (sample.at - previousTime > sampleAgeMaxMs) {
      seconds.push((previousTime + 1) / 1_000);
      values.push(null);
    }
    seconds.push(sample.at / 1_000);
    values.push(getValue(sample));
    previousTime = sample.at;
  }
  return series;
}

/**
 * Returns the range of the time axis, in seconds. Without samples it ends at `nowMs`, since the
 * chart would otherwise default to 1970.
 */
export function computeTimeRange(seconds: ArrayLike<number>, nowMs: number): [number, number] {
  const last = seconds[seconds.length - 1] ?? nowMs / 1_000;
  return [Math.min(seconds[0] ?? last, last - timeRangeMinSeconds), last];
}
