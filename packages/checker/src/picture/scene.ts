// Lays out the diagram of a violation: the operations around the impossible one, a lane per client,
// and an x coordinate for every event. The time axis is stretched where operations are dense, so
// that each bar fits its label. The order of events is preserved.
import type { History, Mark, Operation, Version } from '../history/history.js';
import { labelOf, versionAfter } from '../history/words.js';
import type { Violation } from '../judges/check.js';

export type Bar = {
  readonly operation: Operation;
  readonly lane: number;
  readonly from: number;
  /** The right edge of the diagram if the operation got no response. */
  readonly to: number;
  readonly label: string;
  /** The x coordinate of the operation's linearization point in the longest valid order. */
  readonly point: number | undefined;
  /** 'blamed' operations are part of the contradiction, and the 'impossible' one cannot be linearized. */
  readonly role: 'impossible' | 'blamed' | 'other';
};

/** The key's version between two linearization points. */
export type Span = {
  readonly from: number;
  readonly to: number;
  readonly version: Version | undefined;
};

export type Band = {
  readonly row: number;
  readonly from: number;
  readonly to: number;
  readonly mark: Mark;
};

export type Scene = {
  readonly lanes: readonly string[];
  readonly bars: readonly Bar[];
  readonly spans: readonly Span[];
  readonly bands: readonly Band[];
  readonly ticks: readonly { readonly x: number; readonly at: number }[];
  readonly width: number;
  /** The number of operations in the longest order that precede those shown. */
  readonly earlier: number;
};

/** The number of operations shown from the end of the longest order. */
const shownMax = 12;
const characterWidth = 6.7;
const left = 96;

export function makeScene(violation: Violation, history: History): Scene {
  const { order, impossible, operations: blamed } = violation;
  const tail = order.slice(-shownMax);
  const end = impossible.returnedAt ?? impossible.invokedAt;
  const ordered = new Set(order);
  const waiting = history.operations
    .filter((operation) => operation.key === violation.key && !ordered.has(operation))
    .filter(({ action, outcome, invokedAt }) => {
      const isNear = invokedAt >= (tail[0]?.invokedAt ?? 0) && action.kind !== 'get';
      return outcome.kind !== 'unknown' || isNear;
    })
    .filter(({ invokedAt, returnedAt = Infinity }) => {
      return invokedAt <= end && returnedAt >= impossible.invokedAt;
    })
    .slice(-4);
  const shown = [...new Set([...blamed, ...tail, impossible, ...waiting])];
  const moments = layOut(
    shown,
    order.filter((operation) => shown.includes(operation)),
  );
  const width = moments.width + 24;
  const clients = [...new Set(shown.map(({ client }) => client))].sort((a, b) => a - b);
  const bars = shown.map((operation): Bar => {
    return {
      operation,
      lane: clients.indexOf(operation.client),
      from: moments.call.get(operation) ?? left,
      to: moments.end.get(operation) ?? width,
      label: labelOf(operation),
      point: moments.point.get(operation),
      role:
        operation === impossible ? 'impossible' : blamed.includes(operation) ? 'blamed' : 'other',
    };
  });
  return {
    lanes: clients.map((client) => `client ${client}`),
    bars,
    spans: spansOf(order, moments.point, moments.call.get(impossible) ?? width, width),
    bands: bandsOf(history.marks, moments.times, width),
    ticks: ticksOf(moments.times),
    width,
    earlier: order.filter((operation) => !shown.includes(operation)).length,
  };
}

type Moments = {
  readonly call: ReadonlyMap<Operation, number>;
  readonly end: ReadonlyMap<Operation, number>;
  readonly point: ReadonlyMap<Operation, number>;
  /** Times and their x coordinates, both ascending. */
  readonly times: readonly { readonly at: number; readonly x: number }[];
  readonly width: number;
};

/**
 * Assigns an x coordinate to each invocation, linearization point and return, keeping the events
 * apart and each bar wide enough for its label.
 */
function layOut(shown: readonly Operation[], order: readonly Operation[]): Moments {
  const events: { at: number; rank: number; operation: Operation }[] = [];
  for (const operation of shown) {
    events.push({ at: operation.invokedAt, rank: 0, operation });
    const { returnedAt, outcome } = operation;
    if (returnedAt === undefined || outcome.kind === 'unknown') continue;
    events.push({ at: returnedAt, rank: 2, operation });
  }
  let now = -Infinity;
  for (const operation of order) {
    now = Math.max(now, operation.invokedAt);
    events.push({ at: now, rank: 1, operation });
  }
  events.sort((a, b) => a.at - b.at || a.rank - b.rank);
  const call = new Map<Operation, number>();
  const point = new Map<Operation, number>();
  const end = new Map<Operation, number>();
  const times: { at: number; x: number }[] = [];
  let x = left;
  let widest = left;
  for (const { at, rank, operation } of events) {
    x += rank === 1 ? 16 : 8;
    const words = labelOf(operation).length * characterWidth + 16;
    if (rank === 2) x = Math.max(x, (call.get(operation) ?? x) + words);
    widest = Math.max(widest, x, rank === 0 ? x + words : 0);
    [call, point, end][rank]?.set(operation, x);
    if (times.at(-1)?.at !== at) times.push({ at, x });
  }
  return { call, point, end, times, width: widest };
}

function spansOf(
  order: readonly Operation[],
  points: ReadonlyMap<Operation, number>,
  last: number,
  width: number,
): Span[] {
  const spans: Span[] = [];
  let version: Version | undefined;
  let from = left;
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
    spans.push({ from, to: Math.min(width, Math.max(last, from) + 120), version });
  return spans.filter((span) => span.to > span.from);
}

/** Interpolates the x coordinate of `time` between the two nearest laid-out times. */
function placeOf(at: number, times: Moments['times'], width: number): number {
  const next = times.findIndex((time) => time.at >= at);
  const [before, after] = [times[next - 1], times[next]];
  if (after === undefined) return width;
  if (before === undefined) return after.at === at ? after.x : left;
  return before.x + ((after.x - before.x) * (at - before.at)) / (after.at - before.at);
}

function bandsOf(marks: readonly Mark[], times: Moments['times'], width: number): Band[] {
  const [first, last] = [times[0]?.at ?? 0, times.at(-1)?.at ?? 0];
  return marks
    .filter(({ at, until = at }) => until >= first && at <= last)
    .map((mark, row) => {
      const from = placeOf(mark.at, times, width);
      return {
        row,
        mark,
        from,
        to: Math.max(from + 3, placeOf(mark.until ?? mark.at, times, width)),
      };
    });
}

function ticksOf(times: Moments['times']): { x: number; at: number }[] {
  const ticks: { x: number; at: number }[] = [];
  for (const time of times) {
    if (time.x - (ticks.at(-1)?.x ?? -Infinity) >= 84) ticks.push(time);
  }
  return ticks;
}
