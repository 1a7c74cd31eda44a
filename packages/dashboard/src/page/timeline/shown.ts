// The timeline's view state: the visible time range and the selected event.
import { computed, signal } from '@preact/signals';
import { events, now, standing } from '../common/state.js';
import { lanesOf } from './lanes.js';
import { moved, zoomed } from './stretch.js';
import type { Stretch } from './stretch.js';

const minute = 60_000;

/** The range that the user navigated to. Null while the timeline is live and follows the present. */
const fixed = signal<Stretch | null>(null);
/**
 * The length of the live range after the user has zoomed. Null selects the default, which covers
 * the recorded events up to five minutes back.
 */
const followed = signal<number | null>(null);
const followedMs = computed(() => {
  if (followed.value !== null) return followed.value;
  const age = now.value - (events.value[0]?.at ?? now.value);
  return Math.min(5 * minute, Math.max(minute / 2, age * 1.1));
});

export const shown = computed<Stretch>(() => {
  if (fixed.value !== null) return fixed.value;
  const length = followedMs.value;
  // Include a little of the future, so that current events are not squeezed against the edge.
  return { from: now.value - length * 0.97, to: now.value + length * 0.03 };
});

export const isLive = computed(() => fixed.value === null);

export const chosenEvent = signal<number | null>(null);

/**
 * The IDs are joined into a string so that an unchanged list compares equal. That avoids rebuilding
 * the lanes, which is slow with many events.
 */
const inForce = computed(() => (standing.value?.faults ?? []).map(({ id }) => id).join(' '));

const hasLeader = computed(() => standing.value === null || standing.value.status.leader !== null);

export const lanes = computed(() =>
  lanesOf(events.value, {
    inForce: inForce.value.split(' ').map(Number),
    hasLeader: hasLeader.value,
  }),
);

/** Zooms by `factor`. A live timeline stays live unless the zoom has an `anchor`. */
export function zoom(factor: number, around?: number): void {
  if (fixed.value === null && around === undefined) {
    const { from, to } = zoomed(shown.value, factor);
    followed.value = to - from;
  } else fixed.value = zoomed(shown.value, factor, around);
}

export function move(part: number): void {
  const next = moved(shown.value, part);
  if (next.to < now.value + (next.to - next.from) * 0.03) {
    fixed.value = next;
    return;
  }
  if (fixed.value !== null) followed.value = next.to - next.from;
  fixed.value = null;
}

export function show(stretch: Stretch): void {
  fixed.value = stretch;
}

/** Follows the present again, at the default zoom level. */
export function follow(): void {
  fixed.value = null;
  followed.value = null;
}

export function showAll(): void {
  const [first] = events.value;
  if (first === undefined) return;
  fixed.value = null;
  followed.value = Math.max(minute, (now.value - first.at) * 1.05);
}
