// Zooms and pans a time range, and computes the ticks of its axis. Does no I/O.
import { formatClockTime, day, hour, minute, second } from '../format/time.js';

/** A time range in Unix milliseconds. */
export type TimeRange = { readonly from: number; readonly to: number };

const lengthMinMs = 20;
const lengthMaxMs = 30 * 24 * 3_600_000;

/**
 * Scales the range by `factor`, so a value below 1 zooms in. The time at `anchor` (0 is the left
 * edge, 1 the right) stays in place.
 */
export function zoomRange({ from, to }: TimeRange, factor: number, anchor = 0.5): TimeRange {
  const length = Math.min(lengthMaxMs, Math.max(lengthMinMs, (to - from) * factor));
  const anchorTime = from + (to - from) * anchor;
  return { from: anchorTime - length * anchor, to: anchorTime + length * (1 - anchor) };
}

/** Shifts the range by a fraction of its length. For example, -0.5 goes back half a screen. */
export function panRange({ from, to }: TimeRange, fraction: number): TimeRange {
  const shiftMs = (to - from) * fraction;
  return { from: from + shiftMs, to: to + shiftMs };
}

const tickIntervals = [
  1,
  2,
  5,
  10,
  20,
  50,
  100,
  200,
  500,
  ...[1, 2, 5, 10, 15, 30].map((count) => count * second),
  ...[1, 2, 5, 10, 15, 30].map((count) => count * minute),
  ...[1, 2, 3, 6, 12].map((count) => count * hour),
  ...[1, 2, 7].map((count) => count * day),
];

type Tick = { readonly x: number; readonly text: string };

/** Returns ticks at round times, far enough apart for their labels. */
export function computeTicks({ from, to }: TimeRange, width: number): readonly Tick[] {
  const labelWidthPx = 90;
  const intervalMin = ((to - from) * labelWidthPx) / width;
  const step = tickIntervals.find((interval) => interval >= intervalMin) ?? 30 * day;
  const first = Math.ceil(from / step) * step;
  const ticks: Tick[] = [];
  for (let time = first; time <= to; time += step) {
    ticks.push({ x: ((time - from) * width) / (to - from), text: formatClockTime(time, step) });
  }
  return ticks;
}
