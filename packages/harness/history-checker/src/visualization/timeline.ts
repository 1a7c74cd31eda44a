// Draws an overview of the whole run: faults and elections at the top, then a histogram of each
// member's responses over time. Requests that failed with no effect or got no response are drawn as
// downward bars.
import type { History, TimelineEvent, Operation } from '../history/history.js';
import { escapeHtml } from './escape.js';

const bucketCount = 240;
const bucketWidth = 4;
const leftMargin = 96;
const width = leftMargin + bucketCount * bucketWidth;
const laneHeight = 44;
const barHeightMax = 26;
const rowHeight = 15;
const characterWidth = 6.7;
const tickIntervals = 6;

type TimeRange = { readonly from: number; readonly to: number };

type Layout = {
  readonly lanes: readonly { readonly name: string; readonly operations: readonly Operation[] }[];
  /** For screen readers. */
  readonly label: string;
  readonly legend: string;
};

/** Returns an SVG, or '' for a history without operations. Times are relative to the first request. */
export function renderTimeline(
  { operations, marks }: History,
  { lanes, label, legend }: Layout = layOutByMember(operations),
): string {
  const timeRange = findTimeRange(operations, marks);
  if (timeRange === undefined) return '';
  const timeToX = ({ from, to }: TimeRange, time: number): number =>
    leftMargin + ((time - from) / (to - from)) * (width - leftMargin);
  const toX = (time: number): number =>
    Math.min(width, Math.max(leftMargin, timeToX(timeRange, time)));
  const drawnLanes = lanes.map((lane) => ({
    name: lane.name,
    ...countByBucket(lane.operations, timeRange),
  }));
  const countMax = Math.max(
    1,
    ...drawnLanes.flatMap(({ responded, failed }) => [...responded, ...failed]),
  );
  const bands = assignRows(marks, toX);
  const top = 8 + (1 + Math.max(-1, ...bands.map(({ row }) => row))) * rowHeight;
  const bottom = top + drawnLanes.length * laneHeight;
  return [
    '<h2>Timeline of the whole run</h2>',
    `<div class="scene"><svg width="${width + 24}" height="${bottom + 30}" role="img" ` +
      `aria-label="${label}">`,
    ...bands.map((band) => drawClusterEvent(band, bottom)),
    ...drawnLanes.map((lane, i) => drawLane(lane, top + i * laneHeight, countMax)),
    ...Array.from({ length: tickIntervals + 1 }, (_, i) => {
      const tickX = leftMargin + (i * (width - leftMargin)) / tickIntervals;
      const seconds = ((i / tickIntervals) * (timeRange.to - timeRange.from)) / 1_000;
      return `<text class="time" x="${round(tickX)}" y="${bottom + 18}">${seconds.toFixed(1)} s</text>`;
    }),
    '</svg></div>',
    `<p class="note">${legend} The scale goes up to ` +
      `${countMax} requests per ${((timeRange.to - timeRange.from) / bucketCount).toFixed(0)} ms.</p>`,
  ].join('\n');
}

function layOutByMember(operations: readonly Operation[]): Layout {
  const lanes = [...new Set(operations.map(({ node = '' }) => node))]
    .filter((name) => name !== '')
    .sort()
    .map((name) => ({ name, operations: operations.filter(({ node }) => node === name) }));
  return {
    lanes: lanes.length === 0 ? [{ name: 'responses', operations }] : lanes,
    label: 'Faults, elections, and responses of each member over time',
    legend:
      'Bars above a line count the responses of that member. Bars below it count ' +
      'requests that failed with no effect or got no response.',
  };
}

/**
 * Returns the time range to draw. It runs from the first invocation to the last return, or to the
 * start of the last cluster event if that is later.
 */
function findTimeRange(
  operations: readonly Operation[],
  marks: readonly TimelineEvent[],
): TimeRange | undefined {
  let [from, to] = [Infinity, -Infinity];
  for (const { invokedAt, returnedAt = invokedAt } of operations) {
    from = Math.min(from, invokedAt);
    to = Math.max(to, returnedAt);
  }
  for (const { at: time } of marks) to = Math.max(to, time);
  return from < to ? { from, to } : undefined;
}

type BucketCounts = { readonly responded: readonly number[]; readonly failed: readonly number[] };

function countByBucket(operations: readonly Operation[], { from, to }: TimeRange): BucketCounts {
  const responded = new Array<number>(bucketCount).fill(0);
  const failed = new Array<number>(bucketCount).fill(0);
  for (const { invokedAt, returnedAt = invokedAt, outcome } of operations) {
    const bucket = Math.min(
      bucketCount - 1,
      Math.floor(((returnedAt - from) / (to - from)) * bucketCount),
    );
    const counts = outcome.kind === 'unknown' || outcome.kind === 'not-taken' ? failed : responded;
    counts[bucket] = (counts[bucket] ?? 0) + 1;
  }
  return { responded, failed };
}

type PositionedEvent = {
  readonly mark: TimelineEvent;
  readonly row: number;
  readonly from: number;
  readonly to: number;
};

/** Places each cluster event in the first row where it and its label do not overlap an earlier event. */
function assignRows(
  marks: readonly TimelineEvent[],
  toX: (time: number) => number,
): readonly PositionedEvent[] {
  const rowEnds: number[] = [];
  return marks.map((mark) => {
    const from = toX(mark.at);
    const to = Math.max(from + 2, toX(mark.until ?? mark.at));
    const freeRow = rowEnds.findIndex((end) => end <= from);
    const row = freeRow < 0 ? rowEnds.length : freeRow;
    rowEnds[row] = Math.max(to, from + (mark.text.length + 2) * characterWidth);
    return { mark, row, from, to };
  });
}

function drawClusterEvent({ mark, row, from, to }: PositionedEvent, bottom: number): string {
  const name = escapeHtml(mark.text);
  return (
    `<g class="band ${mark.kind}"><title>${mark.kind}: ${name}</title>` +
    `<rect x="${round(from)}" y="0" width="${round(to - from)}" height="${bottom}"/>` +
    `<text x="${round(from + 3)}" y="${14 + row * rowHeight}">${name}</text></g>`
  );
}

function drawLane(
  lane: BucketCounts & { readonly name: string },
  y: number,
  countMax: number,
): string {
  const baseline = y + barHeightMax + 4;
  const drawBars = (counts: readonly number[], direction: 1 | -1): string =>
    counts
      .map((count, i) => {
        if (count === 0) return '';
        const height = Math.max(
          1.5,
          (count / countMax) * (direction < 0 ? barHeightMax : laneHeight - barHeightMax - 6),
        );
        return `M${leftMargin + i * bucketWidth} ${baseline}v${round(direction * height)}h${bucketWidth - 1}v${round(-direction * height)}z`;
      })
      .join('');
  return [
    `<text class="name" x="8" y="${baseline}">${escapeHtml(lane.name)}</text>`,
    `<path class="answered" d="${drawBars(lane.responded, -1)}"/>`,
    `<path class="unanswered" d="${drawBars(lane.failed, 1)}"/>`,
    `<line class="lane" x1="${leftMargin}" x2="${width}" y1="${baseline}" y2="${baseline}"/>`,
  ].join('');
}

function round(value: number): string {
  return value.toFixed(1);
}
