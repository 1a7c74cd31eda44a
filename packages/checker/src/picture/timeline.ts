// Draws an overview of the whole run: faults and elections at the top, then a histogram of each
// member's responses over time. Requests that failed with no effect or got no response are drawn
// below the line.
import type { History, Mark, Operation } from '../history/history.js';
import { escapeHtml } from './escape.js';

const slices = 240;
const sliceWidth = 4;
const left = 96;
const width = left + slices * sliceWidth;
const laneHeight = 44;
const barMax = 26;
const rowHeight = 15;
const characterWidth = 6.7;
const ticks = 6;

type Extent = { readonly from: number; readonly to: number };

/** Returns an SVG, or '' for a history without operations. Times are relative to the first request. */
export function renderTimeline({ operations, marks }: History): string {
  const extent = extentOf(operations, marks);
  if (extent === undefined) return '';
  const x = ({ from, to }: Extent, at: number): number =>
    left + ((at - from) / (to - from)) * (width - left);
  const place = (at: number): number => Math.min(width, Math.max(left, x(extent, at)));
  const members = [...new Set(operations.map(({ node = '' }) => node))].filter(
    (name) => name !== '',
  );
  const lanes = members.sort().map((name) => ({
    name,
    ...countsOf(
      operations.filter(({ node }) => node === name),
      extent,
    ),
  }));
  const all = lanes.length === 0 ? [{ name: 'responses', ...countsOf(operations, extent) }] : lanes;
  const most = Math.max(1, ...all.flatMap(({ answered, open }) => [...answered, ...open]));
  const bands = rowsOf(marks, place);
  const top = 8 + (1 + Math.max(-1, ...bands.map(({ row }) => row))) * rowHeight;
  const bottom = top + all.length * laneHeight;
  return [
    '<h2>Timeline of the whole run</h2>',
    `<div class="scene"><svg width="${width + 24}" height="${bottom + 30}" role="img" ` +
      'aria-label="Faults, elections, and responses of each member over time">',
    ...bands.map((band) => drawMark(band, bottom)),
    ...all.map((lane, i) => drawLane(lane, top + i * laneHeight, most)),
    ...Array.from({ length: ticks + 1 }, (_, i) => {
      const at = left + (i * (width - left)) / ticks;
      const seconds = ((i / ticks) * (extent.to - extent.from)) / 1_000;
      return `<text class="time" x="${round(at)}" y="${bottom + 18}">${seconds.toFixed(1)} s</text>`;
    }),
    '</svg></div>',
    '<p class="note">Bars above a line count the responses of that member. Bars below it count ' +
      'requests that failed with no effect or got no response. The scale goes up to ' +
      `${most} requests per ${((extent.to - extent.from) / slices).toFixed(0)} ms.</p>`,
  ].join('\n');
}

/** Spans from the first invocation to the last return or the start of the last mark, whichever is later. */
function extentOf(operations: readonly Operation[], marks: readonly Mark[]): Extent | undefined {
  let [from, to] = [Infinity, -Infinity];
  for (const { invokedAt, returnedAt = invokedAt } of operations) {
    from = Math.min(from, invokedAt);
    to = Math.max(to, returnedAt);
  }
  for (const { at } of marks) to = Math.max(to, at);
  return from < to ? { from, to } : undefined;
}

type Counts = { readonly answered: readonly number[]; readonly open: readonly number[] };

function countsOf(operations: readonly Operation[], { from, to }: Extent): Counts {
  const answered = new Array<number>(slices).fill(0);
  const open = new Array<number>(slices).fill(0);
  for (const { invokedAt, returnedAt = invokedAt, outcome } of operations) {
    const slice = Math.min(slices - 1, Math.floor(((returnedAt - from) / (to - from)) * slices));
    const counts = outcome.kind === 'unknown' || outcome.kind === 'not-taken' ? open : answered;
    counts[slice] = (counts[slice] ?? 0) + 1;
  }
  return { answered, open };
}

type Placed = {
  readonly mark: Mark;
  readonly row: number;
  readonly from: number;
  readonly to: number;
};

/** Places each mark in the first row where it and its label do not overlap an earlier mark. */
function rowsOf(marks: readonly Mark[], place: (at: number) => number): readonly Placed[] {
  const ends: number[] = [];
  return marks.map((mark) => {
    const from = place(mark.at);
    const to = Math.max(from + 2, place(mark.until ?? mark.at));
    const free = ends.findIndex((end) => end <= from);
    const row = free < 0 ? ends.length : free;
    ends[row] = Math.max(to, from + (mark.text.length + 2) * characterWidth);
    return { mark, row, from, to };
  });
}

function drawMark({ mark, row, from, to }: Placed, bottom: number): string {
  const name = escapeHtml(mark.text);
  return (
    `<g class="band ${mark.kind}"><title>${mark.kind}: ${name}</title>` +
    `<rect x="${round(from)}" y="0" width="${round(to - from)}" height="${bottom}"/>` +
    `<text x="${round(from + 3)}" y="${14 + row * rowHeight}">${name}</text></g>`
  );
}

function drawLane(lane: Counts & { readonly name: string }, y: number, most: number): string {
  const line = y + barMax + 4;
  const bars = (counts: readonly number[], way: 1 | -1): string =>
    counts
      .map((count, i) => {
        if (count === 0) return '';
        const height = Math.max(1.5, (count / most) * (way < 0 ? barMax : laneHeight - barMax - 6));
        return `M${left + i * sliceWidth} ${line}v${round(way * height)}h${sliceWidth - 1}v${round(-way * height)}z`;
      })
      .join('');
  return [
    `<text class="name" x="8" y="${line}">${escapeHtml(lane.name)}</text>`,
    `<path class="answered" d="${bars(lane.answered, -1)}"/>`,
    `<path class="unanswered" d="${bars(lane.open, 1)}"/>`,
    `<line class="lane" x1="${left}" x2="${width}" y1="${line}" y2="${line}"/>`,
  ].join('');
}

function round(value: number): string {
  return value.toFixed(1);
}
