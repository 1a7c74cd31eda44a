// The timeline's view state: the visible time range and the selected event.
import { computed, signal } from '@preact/signals';
import { events, now, standing } from '../common/state.js';
import { lanesOf } from './lanes.js';
import { moved, zoomed } from './stretch.js';
import type { Stretch } from './stretch.js';

const minute = 60_000;

/** The range that the user navigated to. Null while the timeline is live and follows the present. */
const fixedRange = signal<Stretch | null>(null);
/**
 * The length of the live range after the user has zoomed. Null selects the default, which covers
 * the recorded events up to five minutes back.
 */
const liveLengthOverrideMs = signal<number | null>(null);
const liveLengthMs = computed(() => {
  if (liveLengthOverrideMs.value !== null) return liveLengthOverrideMs.value;
  const age = now.value - (events.value[0]?.at ?? now.value);
  return Math.min(5 * minute, Math.max(minute / 2, age * 1.1));
});

export const shown = computed<Stretch>(() => {
  if (fixedRange.value !== null) return fixedRange.value;
  const length = liveLengthMs.value;
  // Include a little of the future, so that current events are not squeezed against the edge.
  return { from: now.value - length * 0.97, to: now.value + length * 0.03 };
});

export const isLive = computed(() => fixedRange.value === null);

export const chosenEvent = signal<number | null>(null);

/**
 * The IDs are joined into a string so that an unchanged list compares equal. That avoids rebuilding
 * the lanes, which is slow with many events.
 */
const activeFaultIds = computed(() => (standing.value?.faults ?? []).map(({ id }) => id).join(' '));

const hasLeader = computed(() => standing.value === null || standing.value.status.leader !== null);

export const lanes = computed(() =>
  lanesOf(events.value, {
    inForce: activeFaultIds.value.split(' ').map(Number),
    hasLeader: hasLeader.value,
  }),
);

/** Zooms by `factor`. A live timeline stays live unless the zoom has an `anchor`. */
export function zoom(factor: number, anchor?: number): void {
  if (fixedRange.value === null && anchor === undefined) {
    const { from, to } = zoomed(shown.value, factor);
    liveLengthOverrideMs.value = to - from;
  } else fixedRange.value = zoomed(shown.value, factor, anchor);
}

export function move(fraction: number): void {
  const next = moved(shown.value, fraction);
  if (next.to < now.value + (next.to - next.from) * 0.03) {
    fixedRange.value = next;
    return;
  }
  if (fixedRange.value !== null) liveLengthOverrideMs.value = next.to - next.from;
  fixedRange.value = null;
}

export function show(range: Stretch): void {
  fixedRange.value = range;
}

/** Follows the present again, at the default zoom level. */
export function follow(): void {
  fixedRange.value = null;
  liveLengthOverrideMs.value = null;
}

export function showAll(): void {
  const [first] = events.value;
  if (first === undefined) return;
  fixedRange.value = null;
  liveLengthOverrideMs.value = Math.max(minute, (now.value - first.at) * 1.05);
}
