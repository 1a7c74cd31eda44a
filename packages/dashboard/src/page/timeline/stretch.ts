// Zooms and pans a time range, and computes the ticks of its axis. Pure.
import { clockTime, day, hour, minute, second } from '../words/time.js';

/** A time range in Unix milliseconds. */
export type Stretch = { readonly from: number; readonly to: number };

const shortestMs = 20;
const longestMs = 30 * 24 * 3_600_000;

/**
 * Scales the range by `factor`, so a value below 1 zooms in. The time at `anchor` (0 is the left
 * edge, 1 the right) stays in place.
 */
export function zoomed({ from, to }: Stretch, factor: number, around = 0.5): Stretch {
  const length = Math.min(longestMs, Math.max(shortestMs, (to - from) * factor));
  const still = from + (to - from) * around;
  return { from: still - length * around, to: still + length * (1 - around) };
}

/** Shifts the range by a fraction of its length. For example, -0.5 goes back half a screen. */
export function moved({ from, to }: Stretch, part: number): Stretch {
  const by = (to - from) * part;
  return { from: from + by, to: to + by };
}

const steps = [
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

export type Tick = { readonly x: number; readonly text: string };

/** Returns ticks at round local times, far enough apart for their labels. */
export function ticksOf({ from, to }: Stretch, width: number): readonly Tick[] {
  const roomPx = 90;
  const least = ((to - from) * roomPx) / width;
  const step = steps.find((one) => one >= least) ?? 30 * day;
  const offset = new Date(from).getTimezoneOffset() * minute;
  const first = Math.ceil((from - offset) / step) * step + offset;
  const ticks: Tick[] = [];
  for (let at = first; at <= to; at += step) {
    ticks.push({ x: ((at - from) * width) / (to - from), text: clockTime(at, step) });
  }
  return ticks;
}
