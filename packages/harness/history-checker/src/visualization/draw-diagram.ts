// Draws the diagram of a violation as SVG. Color is never the only cue. The impossible operation
// has a cross, a thick border and a label. Operations with an unknown outcome have a dashed,
// open-ended border, and faults are labeled.
import { describeOperation, describeVersion } from '../history/describe.js';
import { escapeHtml } from './escape.js';
import type { EventBand, OperationBar, Diagram, KeyStateSpan } from './diagram.js';

const laneHeight = 46;
const barHeight = 26;

export function drawDiagram(diagram: Diagram): string {
  const top = 8 + diagram.bands.length * 15;
  const keyTop = top;
  const lanesTop = top + (diagram.spans.length > 0 ? laneHeight : 0);
  const bottom = lanesTop + diagram.lanes.length * laneHeight;
  const y = (lane: number): number => lanesTop + lane * laneHeight + (laneHeight - barHeight) / 2;
  const { width } = diagram;
  return [
    `<svg width="${Math.ceil(width)}" height="${bottom + 30}" role="img" ` +
      'aria-label="Operations by client over time; the table below lists the same operations">',
    ...diagram.bands.map((band) => drawEventBand(band, bottom)),
    ...diagram.lanes.map((name, lane) => drawLane(name, lanesTop + lane * laneHeight, width)),
    ...diagram.ticks.map(({ x, time }) => drawTick(x, time, top, bottom)),
    ...(diagram.spans.length > 0 ? [drawLaneLabel('key state', keyTop)] : []),
    ...diagram.spans.map((span, index) =>
      drawKeyStateSpan(span, keyTop, index === diagram.spans.length - 1),
    ),
    ...diagram.bars.map((bar) => drawBar(bar, y(bar.lane))),
    drawOrder(diagram.bars, y),
    '</svg>',
  ].join('\n');
}

function drawEventBand({ row, from, to, mark }: EventBand, bottom: number): string {
  const name = escapeHtml(`${mark.kind}: ${mark.text}`);
  return (
    `<g class="band ${mark.kind}"><title>${name}</title>` +
    `<rect x="${round(from)}" y="0" width="${round(to - from)}" height="${bottom}"/>` +
    `<text x="${round(from + 5)}" y="${14 + row * 15}">${name}</text></g>`
  );
}

function drawLane(name: string, y: number, width: number): string {
  return `<line class="lane" x1="0" x2="${round(width)}" y1="${y}" y2="${y}"/>${drawLaneLabel(name, y)}`;
}

function drawLaneLabel(name: string, y: number): string {
  return `<text class="name" x="8" y="${y + laneHeight / 2 + 4}">${escapeHtml(name)}</text>`;
}

function drawTick(x: number, time: number, top: number, bottom: number): string {
  return (
    `<line class="tick" x1="${round(x)}" x2="${round(x)}" y1="${top}" y2="${bottom}"/>` +
    `<text class="time" x="${round(x)}" y="${bottom + 18}">${time.toFixed(1)}</text>`
  );
}

function drawKeyStateSpan(
  { from, to, version }: KeyStateSpan,
  top: number,
  isLast: boolean,
): string {
  const description = escapeHtml(describeVersion(version));
  const y = top + (laneHeight - barHeight) / 2;
  const charsMax = Math.floor((to - from - 10) / 6.7);
  const label =
    version === undefined ? 'absent' : `${version.value} ${version.modifiedIndex || ''}`;
  const truncated = charsMax > 3 ? `${label.slice(0, charsMax - 1)}…` : '';
  const text = isLast || label.length <= charsMax ? label : truncated;
  return (
    `<g class="state${isLast ? ' last' : ''}"><title>the key is ${description}</title>` +
    `<rect x="${round(from)}" y="${y}" width="${round(to - from)}" height="${barHeight}"/>` +
    `<text x="${round(from + 6)}" y="${y + 17}">${escapeHtml(text)}</text></g>`
  );
}

/** Draws a line through the operations' linearization points, in order. */
function drawOrder(bars: readonly OperationBar[], y: (lane: number) => number): string {
  const points = bars
    .filter((bar) => bar.linearizationX !== undefined)
    .sort((a, b) => (a.linearizationX ?? 0) - (b.linearizationX ?? 0))
    .map((bar) => `${round(bar.linearizationX ?? 0)},${y(bar.lane) + barHeight + 5}`);
  return points.length < 2 ? '' : `<polyline class="order" points="${points.join(' ')}"/>`;
}

function drawBar(bar: OperationBar, y: number): string {
  const { operation, from, to, linearizationX, role } = bar;
  const isUnknown = operation.outcome.kind === 'unknown';
  const isRead = operation.action.kind === 'get';
  const classes = ['bar', role, isRead ? 'read' : 'write', ...(isUnknown ? ['open'] : [])].join(
    ' ',
  );
  const endText =
    operation.returnedAt === undefined ? '' : ` to ${operation.returnedAt.toFixed(3)}`;
  const title =
    `${describeOperation(operation)}\n${operation.key}\n` +
    `${operation.invokedAt.toFixed(3)}${endText} ms`;
  const dot =
    linearizationX === undefined
      ? ''
      : `<circle cx="${round(linearizationX)}" cy="${y + barHeight + 5}" r="4"/>`;
  const cross =
    role === 'impossible'
      ? `<text class="cross" x="${round(from)}" y="${y - 4}">✗ violation</text>`
      : '';
  return (
    `<g class="${classes}"${role === 'impossible' ? ' id="first-error"' : ''}>` +
    `<title>${escapeHtml(title)}</title>` +
    `<rect x="${round(from)}" y="${y}" width="${round(to - from)}" height="${barHeight}" rx="4"/>` +
    `<text x="${round(from + 8)}" y="${y + 17}">${escapeHtml(bar.label)}</text>${dot}${cross}</g>`
  );
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}
