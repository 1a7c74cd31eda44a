// Renders the timeline section of a report: the whole run, close-ups of the first violation and of the
// largest loss, and a table with the full text of each event.
import type { History, TimelineEvent } from '../history/history.js';
import { findLargestLoss, respondedAt } from '../history/losses.js';
import { isNodeEvent, listNodeActivity } from '../history/node-activity.js';
import { describeRecovery, drawTimeline, formatSeconds } from './draw-timeline.js';
import type { Anomaly, Chart, TimeRange } from './draw-timeline.js';
import { escapeHtml } from './escape.js';

/**
 * How much time a close-up shows before and after its anomaly. Both sides matter, because the fault
 * that loses a write may come before the write (a partition) or after it (a power loss).
 */
const closeUpMarginMs = 10_000;
/** A close-up of more than this share of the run would only repeat the whole timeline. */
const closeUpShareMax = 2 / 3;

/**
 * Renders the timeline section as HTML. Returns '' if the history spans no time. Times are relative to the
 * first request.
 */
export function renderTimeline(history: History, anomalies: readonly Anomaly[]): string {
  const marks = history.marks.toSorted((a, b) => a.at - b.at);
  const range = findTimeRange(history);
  if (range === undefined) return '';
  const chart: Chart = {
    origin: range.from,
    range,
    anomalies: anomalies.filter(({ operations }) => operations.length > 0),
    clusterEvents: marks.filter((mark) => !isNodeEvent(mark)),
    nodes: listNodeActivity(history),
  };
  return [
    '<h2>Timeline of the whole run</h2>',
    renderLegend(chart),
    drawTimeline(chart),
    ...renderCloseUps(chart, history),
    ...renderEventTable(marks, chart),
  ].join('\n');
}

/**
 * Returns the time range to draw. It runs from the first invocation to the last return, or to the
 * start of the last event if that is later. Without operations, it covers the events.
 */
function findTimeRange({ operations, marks }: History): TimeRange | undefined {
  let [from, to] = [Infinity, -Infinity];
  for (const { invokedAt, returnedAt = invokedAt } of operations) {
    from = Math.min(from, invokedAt);
    to = Math.max(to, returnedAt);
  }
  for (const { at, until = at } of marks) {
    if (operations.length === 0) from = Math.min(from, at);
    to = Math.max(to, operations.length === 0 ? until : at);
  }
  return from < to ? { from, to } : undefined;
}

function renderLegend({ range, anomalies, nodes }: Chart): string {
  const recoveries = nodes.flatMap((node) => node.recoveries).filter(({ from }) => from < range.to);
  const recoveryTexts = {
    response: 'recovering, until the node served a request',
    unit: 'recovering, until the unit ran',
    none: 'service not seen since the fault',
  };
  const entries = [
    ...anomalies.map(({ name }) => [
      '<path class="anomaly" d="M9 0h4v12H9z"/>',
      name === 'lost' ? 'acknowledged, then lost' : 'first violation',
    ]),
    ['<path class="answered" d="M0 0h22v8H0z"/>', 'served (upward)'],
    ['<path class="unanswered" d="M0 8h22v4H0z"/>', 'failed or timed out (downward)'],
    ['<g class="event fault"><rect y="3" width="22" height="7"/></g>', 'fault'],
    ...Object.entries(recoveryTexts)
      .filter(([kind]) => recoveries.some(({ evidence }) => evidence === kind))
      .map(([kind, text]) => [`<path class="recovery ${kind}" d="M0 6.5H22"/>`, text]),
  ];
  const items = entries.map(
    ([symbol, text]) =>
      `<span><svg width="22" height="12" aria-hidden="true">${symbol}</svg>${text}</span>`,
  );
  return `<p class="timeline-legend">${items.join('')}</p>`;
}

function renderCloseUps(chart: Chart, history: History): readonly string[] {
  const { range, anomalies } = chart;
  return anomalies.flatMap((anomaly) => {
    const focus = findFocus(anomaly, history);
    if (focus === undefined) return [];
    const from = Math.max(range.from, focus.from - closeUpMarginMs);
    const to = Math.min(range.to, focus.to + closeUpMarginMs);
    if (to - from > closeUpShareMax * (range.to - range.from)) return [];
    return [`<h2>Around ${focus.title}</h2>`, drawTimeline({ ...chart, range: { from, to } })];
  });
}

function findFocus(
  { name, operations }: Anomaly,
  history: History,
): (TimeRange & { readonly title: string }) | undefined {
  if (name === 'lost') {
    const loss = findLargestLoss(history, operations);
    return (
      loss && {
        ...loss,
        title: `the largest loss (${loss.count} of ${operations.length} lost writes)`,
      }
    );
  }
  const time = Math.min(...operations.map(respondedAt));
  return { from: time, to: time, title: 'the first violation' };
}

function renderEventTable(
  marks: readonly TimelineEvent[],
  { origin, nodes }: Chart,
): readonly string[] {
  if (marks.length === 0) return [];
  const recoveryTexts = new Map(marks.map((mark): [TimelineEvent, string[]] => [mark, []]));
  for (const { node, recoveries } of nodes) {
    for (const recovery of recoveries)
      recoveryTexts.get(recovery.fault)?.push(`${escapeHtml(node)}: ${describeRecovery(recovery)}`);
  }
  const rows = [...recoveryTexts].map(
    ([{ at, until, kind, text }, texts]) =>
      `<tr><td>${formatSeconds(at - origin)}<td>${until === undefined ? '' : formatSeconds(until - origin)}` +
      `<td>${kind}: ${escapeHtml(text)}<td>${texts.join('<br>')}</tr>`,
  );
  return [
    `<details><summary>All events (${marks.length})</summary>`,
    '<table><tr><th>from<th>to<th>event<th>recovery</tr>',
    ...rows,
    '</table></details>',
  ];
}
