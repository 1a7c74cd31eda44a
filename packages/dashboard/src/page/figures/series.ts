// Figures as the columns of a chart. Pure.
import type { Rates } from '@corral/cluster';

/** Figures come about once a second; older ones are not those of now. */
export const freshMs = 10_000;
const shortestSeconds = 60;

export type Series = [seconds: number[], values: (number | null)[]];

/** The line is broken where no figures came for a while, as when nobody looked. */
export function seriesOf(
  rates: readonly Rates[],
  valueOf: (rates: Rates) => number | null,
): Series {
  const series: Series = [[], []];
  const [seconds, values] = series;
  let last = Infinity;
  for (const one of rates) {
    if (one.at - last > freshMs) {
      seconds.push((last + 1) / 1_000);
      values.push(null);
    }
    seconds.push(one.at / 1_000);
    values.push(valueOf(one));
    last = one.at;
  }
  return series;
}

/** The ends of the axis of time, in seconds. A chart would take 1970 where it has no figure. */
export function timesOf(seconds: ArrayLike<number>, nowMs: number): [number, number] {
  const last = seconds[seconds.length - 1] ?? nowMs / 1_000;
  return [Math.min(seconds[0] ?? last, last - shortestSeconds), last];
}
