// Lays out the diagram of a violation. It shows the operations around the impossible one as bars,
// with one lane per client. The time axis is stretched where operations are dense, so that each bar
// fits its label, but events keep their order.
import type { History, TimelineEvent, Operation, KeyVersion } from '../history/history.js';
import { formatLabel, versionAfter } from '../history/describe.js';
import type { Violation } from '../checkers/check.js';

export type OperationBar = {
  readonly operation: Operation;
  readonly lane: number;
  readonly from: number;
  /** The x coordinate of the bar's end, which is the right edge of the diagram if the operation got no response. */
  readonly to: number;
  readonly label: string;
  /**
   * The x coordinate at which the operation took effect (its linearization point). Undefined if it
   * is not in the longest valid order.
   */
  readonly linearizationX: number | undefined;
  /** 'blamed' operations are part of the contradiction, and the 'impossible' one cannot be linearized. */
  readonly role: 'impossible' | 'blamed' | 'other';
};

/** A section of the "key state" lane, which shows the key's version between two writes. */
export type KeyStateSpan = {
  readonly from: number;
  readonly to: number;
  readonly version: KeyVersion | undefined;
};

export type EventBand = {
  readonly row: number;
  readonly from: number;
  readonly to: number;
  readonly mark: TimelineEvent;
};

export type Diagram = {
  readonly lanes: readonly string[];
  readonly bars: readonly OperationBar[];
  readonly spans: readonly KeyStateSpan[];
  readonly bands: readonly EventBand[];
  readonly ticks: readonly { readonly x: number; readonly time: number }[];
  readonly width: number;
  /** The number of earlier operations in the longest valid order that are not shown. */
  readonly omittedCount: number;
};

/** Only the last operations of the longest valid order are shown, up to this many. */
const shownOperationsMax = 12;
const characterWidth = 6.7;
const leftMargin = 96;

export function buildDiagram(violation: Violation, history: History): Diagram {
  const { order, impossible, operations: conflictingOperations } = violation;
  const tail = order.slice(-shownOperationsMax);
  const end = impossible.returnedAt ?? impossible.invokedAt;
  const ordered = new Set(order);
  const concurrent = history.operations
    .filter((operation) => operation.key === violation.key && !ordered.has(operation))
    .filter(({ action, outcome, invokedAt }) => {
      const isRecentWrite = invokedAt >= (tail[0]?.invokedAt ?? 0) && action.kind !== 'get';
      return outcome.kind !== 'unknown' || isRecentWrite;
    })
    .filter(({ invokedAt, returnedAt = Infinity }) => {
      return invokedAt <= end && returnedAt >= impossible.invokedAt;
    })
    .slice(-4);
  const visibleOperations = [
    ...new Set([...conflictingOperations, ...tail, impossible, ...concurrent]),
  ];
  const layout = computeLayout(
    visibleOperations,
    order.filter((operation) => visibleOperations.includes(operation)),
  );
  const width = layout.width + 24;
  const clients = [...new Set(visibleOperations.map(({ client }) => client))].sort((a, b) => a - b);
  const bars = visibleOperations.map((operation): OperationBar => {
    return {
      operation,
      lane: clients.indexOf(operation.client),
      from: layout.invocationX.get(operation) ?? leftMargin,
      to: layout.returnX.get(operation) ?? width,
      label: formatLabel(operation),
      linearizationX: layout.pointX.get(operation),
      role:
        operation === impossible
          ? 'impossible'
          : conflictingOperations.includes(operation)
            ? 'blamed'
            : 'other',
    };
  });
  return {
    lanes: clients.map((client) => `client ${client}`),
    bars,
    spans: buildKeyStateSpans(
      order,
      layout.pointX,
      layout.invocationX.get(impossible) ?? width,
      width,
    ),
    bands: buildEventBands(history.marks, layout.times, width),
    ticks: selectTicks(layout.times),
    width,
    omittedCount: order.filter((operation) => !visibleOperations.includes(operation)).length,
  };
}

type Layout = {
  readonly invocationX: ReadonlyMap<Operation, number>;
  readonly returnX: ReadonlyMap<Operation, number>;
  readonly pointX: ReadonlyMap<Operation, number>;
  /** Times and their x coordinates, both ascending. */
  readonly times: readonly { readonly time: number; readonly x: number }[];
  readonly width: number;
};

/**
 * Assigns an x coordinate to each invocation, linearization point and return, keeping the events
 * apart and each bar wide enough for its label.
 */
function computeLayout(
  visibleOperations: readonly Operation[],
  order: readonly Operation[],
): Layout {
  // `rank` orders events at the same time: 0 is an invocation, 1 a linearization point and 2 a return.
  const events: { time: number; rank: number; operation: Operation }[] = [];
  for (const operation of visibleOperations) {
    events.push({ time: operation.invokedAt, rank: 0, operation });
    const { returnedAt, outcome } = operation;
    if (returnedAt === undefined || outcome.kind === 'unknown') continue;
    events.push({ time: returnedAt, rank: 2, operation });
  }
  let pointTime = -Infinity;
  for (const operation of order) {
    pointTime = Math.max(pointTime, operation.invokedAt);
    events.push({ time: pointTime, rank: 1, operation });
  }
  events.sort((a, b) => a.time - b.time || a.rank - b.rank);
  const invocationX = new Map<Operation, number>();
  const pointX = new Map<Operation, number>();
  const returnX = new Map<Operation, number>();
  const times: { time: number; x: number }[] = [];
  let x = leftMargin;
  let maxX = leftMargin;
  for (const { time, rank, operation } of events) {
    x += rank === 1 ? 16 : 8;
    const labelWidth = formatLabel(operation).length * characterWidth + 16;
    if (rank === 2) x = Math.max(x, (invocationX.get(operation) ?? x) + labelWidth);
    maxX = Math.max(maxX, x, rank === 0 ? x + labelWidth : 0);
    [invocationX, pointX, returnX][rank]?.set(operation, x);
    if (times.at(-1)?.time !== time) times.push({ time, x });
  }
  return { invocationX, pointX, returnX, times, width: maxX };
}

function buildKeyStateSpans(
  order: readonly Operation[],
  points: ReadonlyMap<Operation, number>,
  impossibleX: number,
  width: number,
): KeyStateSpan[] {
  const spans: KeyStateSpan[] = [];
  let version: KeyVersion | undefined;
  let from = leftMargin;
  for (const operation of order) {
    const next = versionAfter(operation, version);
    if (next === version) continue;
    const to = points.get(operation);
    if (to !== undefined) {
      spans.push({ from, to, version });
      from = to;
    }
    version = next;
  }
  if (order.length > 0)
    spans.push({ from, to: Math.min(width, Math.max(impossibleX, from) + 120), version });
  return spans.filter((span) => span.to > span.from);
}

/** Interpolates the x coordinate of `time` between the two nearest laid-out times. */
function timeToX(time: number, times: Layout['times'], width: number): number {
  const next = times.findIndex((entry) => entry.time >= time);
  const [before, after] = [times[next - 1], times[next]];
  if (after === undefined) return width;
  if (before === undefined) return after.time === time ? after.x : leftMargin;
  return before.x + ((after.x - before.x) * (time - before.time)) / (after.time - before.time);
}

function buildEventBands(
  marks: readonly TimelineEvent[],
  times: Layout['times'],
  width: number,
): EventBand[] {
  const [first, last] = [times[0]?.time ?? 0, times.at(-1)?.time ?? 0];
  return marks
    .filter(({ at: startedAt, until = startedAt }) => until >= first && startedAt <= last)
    .map((mark, row) => {
      const from = timeToX(mark.at, times, width);
      return {
        row,
        mark,
        from,
        to: Math.max(from + 3, timeToX(mark.until ?? mark.at, times, width)),
      };
    });
}

function selectTicks(times: Layout['times']): { x: number; time: number }[] {
  const ticks: { x: number; time: number }[] = [];
  for (const entry of times) {
    if (entry.x - (ticks.at(-1)?.x ?? -Infinity) >= 84) ticks.push(entry);
  }
  return ticks;
}
