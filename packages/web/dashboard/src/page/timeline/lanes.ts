// Converts events into the lanes of the timeline chart: leaders, faults with their durations, and
// other changes. Does no I/O.
import type { ClusterEvent, ElectionStep } from '@corral/cluster';
import { eventEndTime, formatFaultLabel, formatEventTitle } from '@corral/cluster/events';
import { formatDuration } from '../format/time.js';
import type { TimeRange } from './time-range.js';

/** A time span in a lane. `to` is Infinity while the span is still open. */
export type LaneItem = {
  readonly from: number;
  readonly to: number;
  readonly kind: 'leader' | 'gap' | 'fault' | 'mark' | 'step';
  readonly text: string;
  readonly eventId: number;
};

type Lane = {
  /** Empty if the lane is an extra row of the lane above. */
  readonly title: string;
  /** Later layers are drawn on top of earlier ones. */
  readonly layers: readonly (readonly LaneItem[])[];
};

/** Overlapping faults beyond this many share the last row. */
const faultRowsMax = 3;

type CurrentState = {
  /** The IDs of the active faults. Other faults are over, even if their end was not recorded. */
  readonly activeFaultIds: readonly number[];
  readonly hasLeader: boolean;
};

export function buildLanes(
  events: readonly ClusterEvent[],
  { activeFaultIds, hasLeader }: CurrentState,
): readonly Lane[] {
  const { leaders, gaps } = buildLeaderItems(events, hasLeader);
  const faults = buildFaultRows(events, activeFaultIds);
  const marks = events.flatMap((event): LaneItem[] =>
    ['order', 'member', 'node', 'rollout'].includes(event.kind)
      ? [
          {
            from: event.at,
            to: event.at,
            kind: 'mark',
            text: formatEventTitle(event),
            eventId: event.id,
          },
        ]
      : [],
  );
  return [
    { title: 'Leader', layers: [leaders, gaps] },
    ...faults.map((items, row) => ({ title: row === 0 ? 'Faults' : '', layers: [items] })),
    { title: 'Changes', layers: [marks] },
  ];
}

/** Returns the span of each leader, and the leaderless gaps during which writes waited. */
function buildLeaderItems(
  events: readonly ClusterEvent[],
  hasLeader: boolean,
): {
  readonly leaders: readonly LaneItem[];
  readonly gaps: readonly LaneItem[];
} {
  const leaders: LaneItem[] = [];
  const gaps: LaneItem[] = [];
  for (const event of events) {
    if (event.kind !== 'election') continue;
    const { at: time, id, leader, before: previousLeader, waitedMs } = event;
    const gapFrom = time - (waitedMs ?? 0);
    const last = leaders.at(-1);
    if (last !== undefined) leaders[leaders.length - 1] = { ...last, to: gapFrom };
    leaders.push({ from: time, to: Infinity, kind: 'leader', text: leader, eventId: id });
    if (previousLeader === null || waitedMs === null) continue;
    const text = `writes waited ${formatDuration(waitedMs)}`;
    gaps.push({ from: gapFrom, to: time, kind: 'gap', text, eventId: id });
  }
  const last = leaders.at(-1);
  if (!hasLeader && last !== undefined) {
    // The cluster has no leader, and there is no election event yet to say since when. Assume that
    // the leader was lost at the latest fault, node action or node state change.
    const cause = events.findLast(({ kind }) => ['fault', 'order', 'node'].includes(kind));
    const from = Math.max(last.from, cause === undefined ? 0 : eventEndTime(cause));
    leaders[leaders.length - 1] = { ...last, to: from };
    gaps.push({ from, to: Infinity, kind: 'gap', text: 'writes are waiting', eventId: -1 });
  }
  return { leaders, gaps };
}

function buildFaultRows(
  events: readonly ClusterEvent[],
  activeFaultIds: readonly number[],
): readonly (readonly LaneItem[])[] {
  const healTimes = new Map<number, number>();
  for (const event of events)
    if (event.kind === 'healed' && event.isPartial !== true) healTimes.set(event.fault, event.at);
  const activeIds = new Set(activeFaultIds);
  const rows: LaneItem[][] = [[]];
  for (const event of events) {
    if (event.kind !== 'fault') continue;
    const { at: time, id, fault, spec } = event;
    const end =
      fault === null ? time : (healTimes.get(fault) ?? (activeIds.has(fault) ? Infinity : time));
    const item: LaneItem = {
      from: time,
      to: end,
      kind: 'fault',
      text: formatFaultLabel(spec),
      eventId: id,
    };
    const freeRow = rows.find((row) => (row.at(-1)?.to ?? -Infinity) <= time);
    if (freeRow !== undefined) freeRow.push(item);
    else if (rows.length < faultRowsMax) rows.push([item]);
    else rows.at(-1)?.push(item);
  }
  return rows;
}

/** In a longer time range, election steps are hidden, because they would collapse into one dot. */
const stepRangeMaxMs = 10_000;

/** When the chart is zoomed in far enough, adds a lane for each member with its election steps. */
export function addElectionLanes(
  lanes: readonly Lane[],
  events: readonly ClusterEvent[],
  range: TimeRange,
): readonly Lane[] {
  if (range.to - range.from > stepRangeMaxMs) return lanes;
  return [...lanes.slice(0, 1), ...buildElectionLanes(events, range), ...lanes.slice(1)];
}

function buildElectionLanes(
  events: readonly ClusterEvent[],
  { from, to }: TimeRange,
): readonly Lane[] {
  const items = new Map<string, LaneItem[]>();
  for (const event of events) {
    if (event.kind !== 'election') continue;
    for (const step of event.steps) {
      if (step.at < from || step.at > to) continue;
      const item = {
        from: step.at,
        to: step.at,
        text: describeStep(step),
        eventId: event.id,
      } as const;
      const row = items.get(step.node) ?? [];
      items.set(step.node, [...row, { ...item, kind: 'step' }]);
    }
  }
  return [...items].sort().map(([node, row]) => ({ title: node, layers: [row] }));
}

function describeStep({ did: action, about: subject = '' }: ElectionStep): string {
  return {
    'lost-leader': `lost leader ${subject}`,
    stood: 'campaigned',
    voted: `voted for ${subject}`,
    won: 'won',
  }[action];
}

export type Box = {
  readonly x: number;
  readonly width: number;
  /** The first item, if several were merged. */
  readonly item: LaneItem;
  readonly count: number;
};

/** Narrower boxes are hard to see and to click. */
const boxWidthMinPx = 5;
const boxGapMinPx = 3;

/**
 * Converts a lane's items within a time range to boxes in pixels. Items that are too close together
 * share one box. `items` must be sorted by start time. An open-ended item is drawn up to `now`.
 */
export function layOutBoxes(
  items: readonly LaneItem[],
  { from, to }: TimeRange,
  { width, now }: { readonly width: number; readonly now: number },
): readonly Box[] {
  const scale = width / (to - from);
  const boxes: Box[] = [];
  for (const item of items) {
    if (item.from > to) break;
    const itemEnd = item.to === Infinity ? Math.max(now, item.from) : item.to;
    if (itemEnd < from) continue;
    const x = Math.max(0, (item.from - from) * scale);
    const end = Math.min(width, (Math.min(itemEnd, to) - from) * scale);
    const isSmall = end - x < boxWidthMinPx;
    const last = boxes.at(-1);
    const isDense = last !== undefined && isSmall && x < last.x + last.width + boxGapMinPx;
    if (isDense && (last.count > 1 || last.width <= boxWidthMinPx)) {
      const mergedWidth = Math.max(last.width, x + boxWidthMinPx - last.x);
      boxes[boxes.length - 1] = { ...last, width: mergedWidth, count: last.count + 1 };
    } else boxes.push({ x, width: Math.max(boxWidthMinPx, end - x), item, count: 1 });
  }
  return boxes;
}
