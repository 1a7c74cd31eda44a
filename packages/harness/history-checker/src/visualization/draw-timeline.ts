// Draws a period of a run as SVG. The lanes for anomalies and for the whole cluster come first. Each
// node's lane then has its faults and recoveries, above a histogram of its requests.
import type { Operation, TimelineEvent } from '../history/history.js';
import { isServed } from '../history/node-activity.js';
import type { NodeActivity, Recovery } from '../history/node-activity.js';
import { escapeHtml } from './escape.js';
import { arrangeInRows, characterWidth } from './label-rows.js';

const bucketCount = 240;
const bucketWidth = 4;
const leftMargin = 96;
const plotEnd = leftMargin + bucketCount * bucketWidth;
const width = plotEnd + 96;
const rowHeight = 23;
const clusterLabelRowsMax = 10;
const nodeLabelRowsMax = 2;
const servedHeightMax = 22;
const failedHeightMax = 10;
const histogramHeight = servedHeightMax + failedHeightMax + 4;
/**
 * Anomalies that are at most this many histogram buckets apart share one label, so that each label has room
 * for its count.
 */
const anomalyGroupBuckets = 24;

export type TimeRange = { readonly from: number; readonly to: number };

export type Anomaly = {
  readonly name: 'lost' | 'violation';
  readonly operations: readonly Operation[];
};

export type Chart = {
  /** The time that is shown as 0 s. */
  readonly origin: number;
  readonly range: TimeRange;
  readonly anomalies: readonly Anomaly[];
  /** The events that concern the whole cluster, sorted by start time. */
  readonly clusterEvents: readonly TimelineEvent[];
  readonly nodes: readonly NodeActivity[];
};

/** One horizontal strip of the timeline. `body` is SVG whose coordinates are relative to the top of the lane. */
type Lane = { readonly name: string; readonly height: number; readonly body: string };
type Histogram = Readonly<Record<'served' | 'failed' | 'anomalous', readonly number[]>>;

export function drawTimeline(chart: Chart): string {
  const { range, anomalies, clusterEvents, nodes } = chart;
  const anomalous = new Set(anomalies.flatMap(({ operations }) => operations));
  const countedNodes = nodes.map((activity) => {
    const count = (predicate: (operation: Operation) => boolean): readonly number[] =>
      countByBucket(activity.operations.filter(predicate), range);
    return {
      ...activity,
      served: count(isServed),
      failed: count((operation) => !isServed(operation)),
      anomalous: count((operation) => anomalous.has(operation)),
    };
  });
  const countMax = countedNodes.reduce(
    (max, { served, failed }) => Math.max(max, ...served, ...failed),
    1,
  );
  const lanes = [
    ...anomalies.map((anomaly) => drawAnomalyLane(anomaly, range)),
    { name: 'cluster', ...drawEvents(clusterEvents, [], clusterLabelRowsMax, chart) },
    ...countedNodes.map((node) => drawNodeLane(node, countMax, chart)),
  ].filter(({ height }) => height > 0);
  let bottom = 0;
  const stackedLanes = lanes.map((lane) => {
    const top = bottom;
    bottom += lane.height + 4;
    return placeLane(lane, top);
  });
  const stripes = drawBars(countByBucket([...anomalous], range), 0, () => bottom, bucketWidth);
  const bucketMs = Number(((range.to - range.from) / bucketCount).toPrecision(3));
  return [
    `<div class="scene timeline"><svg width="${width}" height="${bottom + 28}" role="img" ` +
      'aria-label="Faults, recoveries and requests of each node over time">',
    ...drawBands(clusterEvents, range, bottom),
    ...drawTicks(chart, bottom),
    `<path class="anomaly stripe" d="${stripes}"/>`,
    ...stackedLanes,
    '</svg></div>',
    `<p class="note">The scale goes up to ${countMax} requests per ${bucketMs} ms.</p>`,
  ].join('\n');
}

export function formatSeconds(milliseconds: number): string {
  return `${(milliseconds / 1_000).toFixed(2)} s`;
}

export function describeRecovery({ from, to, evidence }: Recovery): string {
  if (evidence === 'none') return 'the service was not seen again before the next fault or the end';
  const delay = `${formatSeconds(to - from)} after the fault ended`;
  return `${evidence === 'response' ? 'served a request' : 'the unit ran'} ${delay}`;
}

function countByBucket(
  operations: readonly Operation[],
  { from, to }: TimeRange,
): readonly number[] {
  const counts = new Array<number>(bucketCount).fill(0);
  for (const { invokedAt, returnedAt = invokedAt } of operations) {
    if (returnedAt < from || returnedAt > to) continue;
    const bucket = Math.min(
      bucketCount - 1,
      Math.floor(((returnedAt - from) / (to - from)) * bucketCount),
    );
    counts[bucket] = (counts[bucket] ?? 0) + 1;
  }
  return counts;
}

/**
 * Draws the lane that marks lost writes or a violation. The bars have a fixed height, so that a single
 * anomaly is as visible as a thousand.
 */
function drawAnomalyLane({ name, operations }: Anomaly, range: TimeRange): Lane {
  const counts = countByBucket(operations, range);
  const groups: { first: number; last: number; total: number }[] = [];
  for (const [bucket, count] of counts.entries()) {
    if (count === 0) continue;
    const group = groups.at(-1);
    if (group === undefined || bucket - group.last > anomalyGroupBuckets) {
      groups.push({ first: bucket, last: bucket, total: count });
    } else {
      group.last = bucket;
      group.total += count;
    }
  }
  const labels = groups.map(({ first, total }) =>
    drawLabel(
      name === 'lost' ? `✗ ${total} lost` : `✗ ${name}`,
      leftMargin + first * bucketWidth,
      14,
      'cross',
    ),
  );
  const bars = drawBars(counts, 18, () => servedHeightMax, bucketWidth);
  const height = groups.length === 0 ? 0 : 18 + servedHeightMax;
  return { name, height, body: `${labels.join('')}<path class="anomaly" d="${bars}"/>` };
}

function drawNodeLane(activity: NodeActivity & Histogram, countMax: number, chart: Chart): Lane {
  const { node, operations, faults, recoveries, served, failed, anomalous } = activity;
  const events = drawEvents(faults, recoveries, nodeLabelRowsMax, chart);
  const height = Math.max(
    rowHeight,
    events.height + (operations.length === 0 ? 0 : histogramHeight),
  );
  const baseline = height - failedHeightMax;
  const scale = (count: number, heightMax: number): number =>
    Math.max(2, (count / countMax) * heightMax);
  const body = [
    ...drawBands(faults, chart.range, height + 4),
    events.body,
    `<path class="answered" d="${drawBars(served, baseline, (count) => -scale(count, servedHeightMax))}"/>`,
    `<path class="unanswered" d="${drawBars(failed, baseline + 1, (count) => scale(count, failedHeightMax))}"/>`,
    `<path class="anomaly" d="${drawBars(anomalous, baseline, () => -servedHeightMax, bucketWidth)}"/>`,
  ].join('');
  return { name: node || 'requests', height, body };
}

/** Draws each event as a bar below its label. A recovery continues the bar of its fault. */
function drawEvents(
  events: readonly TimelineEvent[],
  recoveries: readonly Recovery[],
  labelRowsMax: number,
  { origin, range }: Chart,
): Omit<Lane, 'name'> {
  const recoveriesByFault = new Map(recoveries.map((recovery) => [recovery.fault, recovery]));
  const bars = events.flatMap((event) => {
    const { at, until = at, text } = event;
    const recovery = recoveriesByFault.get(event);
    if (at > range.to || (recovery?.to ?? until) < range.from) return [];
    const label = until < range.from ? `after ${text}` : text;
    return [{ from: toX(at, range), to: toX(until, range), label, event, recovery }];
  });
  const rows = arrangeInRows(bars, labelRowsMax, width);
  const groups = rows.flatMap((row, i) =>
    row.map(({ from, label, event: { at, until = at, kind, text }, recovery }) => {
      const y = i * rowHeight + 16;
      const period = [...new Set([at, until])]
        .map((time) => formatSeconds(time - origin))
        .join(' to ');
      return (
        (recovery === undefined ? '' : drawRecovery(recovery, range, y)) +
        `<g class="event ${kind}"><title>${kind}: ${escapeHtml(text)} (${period})</title>` +
        `${drawRect({ from: at, to: until }, range, y, 7)}${drawLabel(label, from, y - 3)}</g>`
      );
    }),
  );
  return { height: rows.length * rowHeight, body: groups.join('\n') };
}

function drawRecovery(recovery: Recovery, range: TimeRange, y: number): string {
  if (recovery.from >= range.to) return '';
  const [from, to] = [recovery.from, recovery.to].map((time) => round(toX(time, range)));
  return (
    `<path class="recovery ${recovery.evidence}" d="M${from} ${y + 3.5}H${to}">` +
    `<title>${describeRecovery(recovery)}</title></path>`
  );
}

/** Shades the background for the duration of each event. */
function drawBands(
  events: readonly TimelineEvent[],
  range: TimeRange,
  height: number,
): readonly string[] {
  return events.flatMap(({ at, until = at, kind }) => {
    const rect = drawRect({ from: at, to: until }, range, 0, height);
    return rect === '' ? [] : [`<g class="band ${kind}">${rect}</g>`];
  });
}

function placeLane({ name, height, body }: Lane, top: number): string {
  return (
    `<g transform="translate(0 ${top})"><g><title>${escapeHtml(name)}</title>` +
    `${drawLabel(fitName(name), 8, height / 2 + 6, 'name')}</g>${body}` +
    `<line class="lane" x1="0" x2="${width}" y1="${height + 4}" y2="${height + 4}"/></g>`
  );
}

/**
 * Shortens a lane's name to fit the left margin. Keeps the end of a long name, because the names of nodes
 * usually differ in a number or a port.
 */
function fitName(name: string): string {
  const lengthMax = Math.floor((leftMargin - 8) / characterWidth);
  return name.length <= lengthMax ? name : `…${name.slice(1 - lengthMax)}`;
}

/** Draws the ticks of the time axis. They divide it into at most twelve intervals of a round length. */
function drawTicks({ origin, range }: Chart, bottom: number): readonly string[] {
  const stepMin = (range.to - range.from) / 12;
  const magnitude = 10 ** Math.floor(Math.log10(stepMin));
  const step = magnitude * ([1, 2, 5].find((factor) => factor * magnitude >= stepMin) ?? 10);
  const first = Math.ceil((range.from - origin) / step);
  return Array.from({ length: 13 }, (_, i) => (first + i) * step)
    .filter((offset) => origin + offset <= range.to)
    .map((offset) => {
      const x = round(toX(origin + offset, range));
      return (
        `<line class="tick" x1="${x}" x2="${x}" y1="0" y2="${bottom}"/>` +
        `<text class="time" x="${x}" y="${bottom + 18}">${Number((offset / 1_000).toPrecision(8))} s</text>`
      );
    });
}

/** Returns SVG path data with one bar for each nonzero count. A bar with a negative height points upward. */
function drawBars(
  counts: readonly number[],
  baseline: number,
  toHeight: (count: number) => number,
  barWidth = bucketWidth - 1,
): string {
  return counts
    .map((count, i) =>
      count === 0
        ? ''
        : `M${leftMargin + i * bucketWidth} ${baseline}v${round(toHeight(count))}h${barWidth}V${baseline}z`,
    )
    .join('');
}

/** Draws a rectangle that spans a period of time. Returns '' for a period outside `range`. */
function drawRect({ from, to }: TimeRange, range: TimeRange, y: number, height: number): string {
  if (to < range.from || from > range.to) return '';
  const x = toX(from, range);
  return `<rect x="${round(x)}" y="${y}" width="${round(Math.max(2, toX(to, range) - x))}" height="${height}"/>`;
}

/**
 * Draws a text label. The `textLength` attribute forces it to the width that the layout assumed, in any font
 * or alphabet.
 */
function drawLabel(text: string, x: number, y: number, className = 'label'): string {
  if (text === '') return '';
  return (
    `<text class="${className}" x="${round(x)}" y="${y}" textLength="${round(text.length * characterWidth)}" ` +
    `lengthAdjust="spacingAndGlyphs">${escapeHtml(text)}</text>`
  );
}

function toX(time: number, { from, to }: TimeRange): number {
  const fraction = Math.min(1, Math.max(0, (time - from) / (to - from)));
  return leftMargin + fraction * (plotEnd - leftMargin);
}

function round(value: number): string {
  return value.toFixed(1);
}
