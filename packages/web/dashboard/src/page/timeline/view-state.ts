// The timeline's view state: the visible time range and the selected event.
import { computed, signal } from '@preact/signals';
import { events, now, clusterState } from '../common/state.js';
import { buildLanes } from './lanes.js';
import { panRange, zoomRange } from './time-range.js';
import type { TimeRange } from './time-range.js';

const minute = 60_000;

/** The range that the user navigated to. Null while the timeline is live and follows the present. */
const fixedRange = signal<TimeRange | null>(null);
/**
 * The length of the visible range while the timeline is live, once the user has zoomed. If null,
 * the range covers the recorded events, up to five minutes back.
 */
const liveLengthOverrideMs = signal<number | null>(null);
const liveLengthMs = computed(() => {
  if (liveLengthOverrideMs.value !== null) return liveLengthOverrideMs.value;
  const age = now.value - (events.value[0]?.at ?? now.value);
  return Math.min(5 * minute, Math.max(minute / 2, age * 1.1));
});

export const visibleRange = computed<TimeRange>(() => {
  if (fixedRange.value !== null) return fixedRange.value;
  const length = liveLengthMs.value;
  // Include a little of the future, so that current events are not squeezed against the edge.
  return { from: now.value - length * 0.97, to: now.value + length * 0.03 };
});

export const isLive = computed(() => fixedRange.value === null);

export const selectedEventId = signal<number | null>(null);

/**
 * The IDs of the active faults, joined into a string so that an unchanged list compares equal. That
 * avoids rebuilding the lanes, which is slow with many events.
 */
const activeFaultIds = computed(() =>
  (clusterState.value?.faults ?? []).map(({ id }) => id).join(' '),
);

const hasLeader = computed(
  () => clusterState.value === null || clusterState.value.status.leader !== null,
);

export const lanes = computed(() =>
  buildLanes(events.value, {
    activeFaultIds: activeFaultIds.value.split(' ').map(Number),
    hasLeader: hasLeader.value,
  }),
);

/** Zooms by `factor`. Without an `anchor`, a timeline that is following the present keeps doing so. */
export function zoom(factor: number, anchor?: number): void {
  if (fixedRange.value === null && anchor === undefined) {
    const { from, to } = zoomRange(visibleRange.value, factor);
    liveLengthOverrideMs.value = to - from;
  } else fixedRange.value = zoomRange(visibleRange.value, factor, anchor);
}

export function pan(fraction: number): void {
  const next = panRange(visibleRange.value, fraction);
  if (next.to < now.value + (next.to - next.from) * 0.03) {
    fixedRange.value = next;
    return;
  }
  if (fixedRange.value !== null) liveLengthOverrideMs.value = next.to - next.from;
  fixedRange.value = null;
}

export function showRange(range: TimeRange): void {
  fixedRange.value = range;
}

export function resetToLive(): void {
  fixedRange.value = null;
  liveLengthOverrideMs.value = null;
}

export function showAll(): void {
  const [first] = events.value;
  if (first === undefined) return;
  fixedRange.value = null;
  liveLengthOverrideMs.value = Math.max(minute, (now.value - first.at) * 1.05);
}
