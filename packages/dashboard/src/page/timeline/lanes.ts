// Converts events into the lanes of the timeline chart: leaders, faults with their durations, and
// other changes. Pure.
import type { ClusterEvent, ElectionStep } from '@corral/cluster';
import { doneAt, faultTitle, titleOf } from '@corral/cluster/words';
import { duration } from '../words/time.js';
import type { Stretch } from './stretch.js';

/** A time span in a lane. `to` is Infinity while the span is still open. */
export type Item = {
  readonly from: number;
  readonly to: number;
  readonly look: 'leader' | 'gap' | 'fault' | 'mark' | 'step';
  readonly text: string;
  /** The ID of the event that the item represents. */
  readonly event: number;
};

export type Lane = {
  /** Empty if the lane continues the one above it. */
  readonly title: string;
  /** Later layers are drawn on top of earlier ones. */
  readonly layers: readonly (readonly Item[])[];
};

/** If more faults overlap, they share the last row. */
const faultRowsMax = 3;

export type Present = {
  /** The IDs of the active faults. Other faults are over, even if their end was not recorded. */
  readonly inForce: readonly number[];
  readonly hasLeader: boolean;
};

export function lanesOf(
  events: readonly ClusterEvent[],
  { inForce, hasLeader }: Present,
): readonly Lane[] {
  const { leaders, gaps } = leadership(events, hasLeader);
  const faults = faultRows(events, inForce);
  const marks = events.flatMap((event): Item[] =>
    ['order', 'member', 'node', 'rollout'].includes(event.kind)
      ? [{ from: event.at, to: event.at, look: 'mark', text: titleOf(event), event: event.id }]
      : [],
  );
  return [
    { title: 'Leader', layers: [leaders, gaps] },
    ...faults.map((items, row) => ({ title: row === 0 ? 'Faults' : '', layers: [items] })),
    { title: 'Changes', layers: [marks] },
  ];
}

/** Returns the span of each leader, and the leaderless gaps during which writes waited. */
function leadership(
  events: readonly ClusterEvent[],
  hasLeader: boolean,
): {
  readonly leaders: readonly Item[];
  readonly gaps: readonly Item[];
} {
  const leaders: Item[] = [];
  const gaps: Item[] = [];
  for (const event of events) {
    if (event.kind !== 'election') continue;
    const { at, id, leader, before, waitedMs } = event;
    const gapFrom = at - (waitedMs ?? 0);
    const last = leaders.at(-1);
    if (last !== undefined) leaders[leaders.length - 1] = { ...last, to: gapFrom };
    leaders.push({ from: at, to: Infinity, look: 'leader', text: leader, event: id });
    if (before === null || waitedMs === null) continue;
    const text = `writes waited ${duration(waitedMs)}`;
    gaps.push({ from: gapFrom, to: at, look: 'gap', text, event: id });
  }
  const last = leaders.at(-1);
  if (!hasLeader && last !== undefined) {
    // No election has recorded this gap yet, so assume that the most recent fault, action or node
    // event caused it.
    const done = events.findLast(({ kind }) => ['fault', 'order', 'node'].includes(kind));
    const from = Math.max(last.from, done === undefined ? 0 : doneAt(done));
    leaders[leaders.length - 1] = { ...last, to: from };
    gaps.push({ from, to: Infinity, look: 'gap', text: 'writes are waiting', event: -1 });
  }
  return { leaders, gaps };
}

/** Packs the faults into as few rows as possible without overlap, up to `faultRowsMax`. */
function faultRows(
  events: readonly ClusterEvent[],
  inForce: readonly number[],
): readonly (readonly Item[])[] {
  const ends = new Map<number, number>();
  for (const event of events) if (event.kind === 'healed') ends.set(event.fault, event.at);
  const goesOn = new Set(inForce);
  const rows: Item[][] = [[]];
  for (const event of events) {
    if (event.kind !== 'fault') continue;
    const { at, id, fault, spec } = event;
    const end = fault === null ? at : (ends.get(fault) ?? (goesOn.has(fault) ? Infinity : at));
    const item: Item = { from: at, to: end, look: 'fault', text: faultTitle(spec), event: id };
    const free = rows.find((row) => (row.at(-1)?.to ?? -Infinity) <= at);
    if (free !== undefined) free.push(item);
    else if (rows.length < faultRowsMax) rows.push([item]);
    else rows.at(-1)?.push(item);
  }
  return rows;
}

/** In a wider time range, all steps of an election would collapse into one dot. */
const closeMs = 10_000;

/** When the chart is zoomed in far enough, adds a lane for each member with its election steps. */
export function withSteps(
  lanes: readonly Lane[],
  events: readonly ClusterEvent[],
  stretch: Stretch,
): readonly Lane[] {
  if (stretch.to - stretch.from > closeMs) return lanes;
  return [...lanes.slice(0, 1), ...stepLanes(events, stretch), ...lanes.slice(1)];
}

function stepLanes(events: readonly ClusterEvent[], { from, to }: Stretch): readonly Lane[] {
  const items = new Map<string, Item[]>();
  for (const event of events) {
    if (event.kind !== 'election') continue;
    for (const step of event.steps) {
      if (step.at < from || step.at > to) continue;
      const item = { from: step.at, to: step.at, text: wordOf(step), event: event.id } as const;
      const row = items.get(step.node) ?? [];
      items.set(step.node, [...row, { ...item, look: 'step' }]);
    }
  }
  return [...items].sort().map(([node, row]) => ({ title: node, layers: [row] }));
}

function wordOf({ did, about = '' }: ElectionStep): string {
  return {
    'lost-leader': `lost leader ${about}`,
    stood: 'campaigned',
    voted: `voted for ${about}`,
    won: 'won',
  }[did];
}

export type Box = {
  readonly x: number;
  readonly width: number;
  /** The first item, if the box represents several. */
  readonly item: Item;
  readonly count: number;
};

/** Narrower boxes are hard to see and to click. */
const widthMin = 5;
const gapMin = 3;

/**
 * Converts a lane's items within a time range to boxes in pixels. Items that are too close together
 * share one box. `items` must be sorted by start time. An open-ended item is drawn up to `now`.
 */
export function boxesOf(
  items: readonly Item[],
  { from, to }: Stretch,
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
    const isSmall = end - x < widthMin;
    const last = boxes.at(-1);
    const isDense = last !== undefined && isSmall && x < last.x + last.width + gapMin;
    if (isDense && (last.count > 1 || last.width <= widthMin)) {
      const joined = Math.max(last.width, x + widthMin - last.x);
      boxes[boxes.length - 1] = { ...last, width: joined, count: last.count + 1 };
    } else boxes.push({ x, width: Math.max(widthMin, end - x), item, count: 1 });
  }
  return boxes;
}
