// Which stretch of time is shown: zooming, moving, and the marks of its scale. Pure.
import { clockTime, day, hour, minute, second } from '../words/time.js';

/** Milliseconds since 1970. */
export type Stretch = { readonly from: number; readonly to: number };

const shortestMs = 20;
const longestMs = 30 * 24 * 3_600_000;

/** `factor` below 1 shows less; what is at `anchor`, 0 to 1 from the left, stays where it is. */
export function zoomed({ from, to }: Stretch, factor: number, around = 0.5): Stretch {
  const length = Math.min(longestMs, Math.max(shortestMs, (to - from) * factor));
  const still = from + (to - from) * around;
  return { from: still - length * around, to: still + length * (1 - around) };
}

/** By a part of what is shown: -0.5 is half a screen back. */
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

/** Round times of this place, with room for their text. */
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
