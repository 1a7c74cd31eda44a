// Renders a verdict as a single HTML page.
import type { History, Operation } from '../history/history.js';
import { describeAction, describeOutcome, describeVersion } from '../history/describe.js';
import { isServed } from '../history/node-activity.js';
import { findWriteGaps } from '../history/writes.js';
import type { Verdict, Violation } from '../checkers/check.js';
import { checkDurability } from '../checkers/durability.js';
import { checkSet } from '../checkers/set.js';
import { drawDiagram } from './draw-diagram.js';
import { escapeHtml } from './escape.js';
import { htmlPage } from './html.js';
import { buildDiagram } from './diagram.js';
import { renderTimeline } from './timeline.js';

type Parts = [title: string, summaryHtml: string, timelineHtml: string];

/** What the report of a check says besides one history. */
type Summary = {
  readonly headings: readonly { readonly symbol: string; readonly text: string }[];
  /** The cells of a table of each fault's effects, starting with its header. */
  readonly table: readonly (readonly string[])[];
  /** The index of the row to highlight, not counting the header, or -1. */
  readonly failedRow: number;
};

/**
 * Renders the verdict and the history as an HTML page. The anchor `#first-error` links to the
 * impossible operation. `verdict` is undefined if the requests checked no data.
 */
export function renderHistory(
  verdict: Verdict | undefined,
  history: History,
  summary: Summary = { headings: [], table: [], failedRow: -1 },
): string {
  const [title, body, timeline]: Parts =
    verdict === undefined
      ? ['Requests', '', renderTimeline(history, [])]
      : history.set === undefined
        ? renderRegisters(verdict, history)
        : renderSet(history);
  return htmlPage(summary.headings[0]?.text ?? title, [
    ...summary.headings.map(
      ({ symbol, text }) => `<h1><b>${symbol}</b> ${escapeHtml(capitalize(text))}</h1>`,
    ),
    body,
    ...renderFaultTable(summary),
    timeline,
    verdict === undefined ? '' : renderGaps(history),
  ]);
}

function renderFaultTable({ table: [header, ...rows], failedRow }: Summary): readonly string[] {
  if (header === undefined) return [];
  const renderCells = (tag: string, cells: readonly string[]): string =>
    cells.map((cell) => `<${tag}>${escapeHtml(cell)}`).join('');
  return [
    '<h2>What each fault did</h2>',
    `<table><tr>${renderCells('th', header).toLowerCase()}</tr>`,
    ...rows.map(
      (cells, i) =>
        `<tr${i === failedRow ? ' class="impossible"' : ''}>${renderCells('td', cells)}</tr>`,
    ),
    '</table>',
  ];
}

function renderRegisters(verdict: Verdict, history: History): Parts {
  // A history in which the store served no request is trivially linearizable, so show it as undecided.
  const [title, body] = history.operations.some(isServed)
    ? renderVerdict(verdict, history)
    : renderUndecided('The store evaluated no request.');
  const timeline = renderTimeline(history, [
    { name: 'violation', operations: verdict.kind === 'violation' ? [verdict.impossible] : [] },
    {
      name: 'lost',
      operations: verdict.kind === 'linearizable' ? [] : checkDurability(history).lost,
    },
  ]);
  return [title, body, timeline];
}

function renderSet(history: History): Parts {
  const { kind, reason, lost, anomalies } = checkSet(history);
  const titleWithoutLoss = anomalies?.[0] === 'diverged' ? 'Diverged copies' : 'Unexpected IDs';
  const { symbol, title } = {
    complete: { symbol: '✓', title: 'No lost writes' },
    violation: { symbol: '✗', title: lost.length > 0 ? 'Lost writes' : titleWithoutLoss },
    unknown: { symbol: '?', title: 'Undecided' },
  }[kind];
  const timeline = renderTimeline(history, [{ name: 'lost', operations: lost }]);
  const summary = `<p class="reason">${escapeHtml(capitalize(reason))}.</p>`;
  return [title, `<h1><b>${symbol}</b> ${title}</h1>\n${summary}`, timeline];
}

function renderVerdict(verdict: Verdict, history: History): [string, string] {
  switch (verdict.kind) {
    case 'violation':
      return [`Not linearizable: ${verdict.key}`, renderViolation(verdict, history)];
    case 'linearizable': {
      const { operations, keys, open: unknownWrites } = verdict;
      const text =
        `All ${operations} operations on ${keys} keys have a valid linearization. ` +
        `${unknownWrites} writes are indeterminate (no response).`;
      return ['Linearizable', `<h1><b>✓</b> Linearizable</h1><p class="reason">${text}</p>`];
    }
    case 'unknown':
      return renderUndecided(
        `The linearizability search on <code>${escapeHtml(verdict.key)}</code> gave up after ${verdict.steps} steps.`,
      );
    default:
      return verdict satisfies never;
  }
}

function renderUndecided(reasonHtml: string): [string, string] {
  const text = `${reasonHtml} The result is undecided and counts as a failure.`;
  return ['Undecided', `<h1><b>?</b> Undecided</h1><p class="reason">${text}</p>`];
}

function renderViolation(violation: Violation, history: History): string {
  const { key, reason, operations, order, before } = violation;
  const diagram = buildDiagram(violation, history);
  const subject =
    operations.length === 1 ? 'This operation is' : `These ${operations.length} operations are`;
  const earlierNote =
    diagram.omittedCount > 0 ? ` (and ${diagram.omittedCount} earlier ones, not shown)` : '';
  const legend =
    order.length === 0
      ? ''
      : '<p class="note">Each bar spans one operation, from request to response. A dashed bar is an ' +
        'indeterminate operation: it got no response, so it may or may not have taken effect. Each ' +
        'operation must take effect at one instant within its bar. The dots mark such linearization ' +
        `points${earlierNote}. They explain all responses before the red one, at which point the key was ` +
        `${escapeHtml(describeVersion(before))}. The number after a value is its index. Times are in ` +
        'milliseconds, and the time axis is stretched where operations are dense.</p>';
  return [
    `<h1><b>✗</b> Not linearizable: <code>${escapeHtml(key)}</code></h1>`,
    `<p class="reason">${escapeHtml(capitalize(reason))}.</p>`,
    '<p><a href="#first-error">Go to the first violation</a></p>',
    `<div class="scene">${drawDiagram(diagram)}</div>`,
    legend,
    `<h2>${subject} enough to show the violation</h2>`,
    '<table><tr><th>invoked (ms)<th>returned (ms)<th>client<th>node<th>key<th>operation<th>result</tr>',
    ...operations.map((operation) => renderRow(operation, operation === violation.impossible)),
    '</table>',
  ].join('\n');
}

function renderRow(operation: Operation, isImpossible: boolean): string {
  const { invokedAt, returnedAt, client, node = '', key } = operation;
  const cells = [
    invokedAt.toFixed(3),
    returnedAt?.toFixed(3) ?? 'never',
    `${client}`,
    node,
    key,
    describeAction(operation),
    `${describeOutcome(operation)}${isImpossible ? ' ✗' : ''}`,
  ];
  const html = cells.map((cell) => `<td>${escapeHtml(cell)}`).join('');
  return `<tr${isImpossible ? ' class="impossible"' : ''}>${html}</tr>`;
}

function renderGaps(history: History): string {
  const gaps = findWriteGaps(history, 5);
  if (gaps.length === 0) return '';
  const rows = gaps.map(({ from, to, milliseconds, fault }) => {
    const faultText = fault === undefined ? '' : escapeHtml(fault.text);
    return (
      `<tr><td>${from.toFixed(1)}<td>${to.toFixed(1)}` +
      `<td>${milliseconds.toFixed(1)}<td>${faultText}</tr>`
    );
  });
  return [
    '<h2>Longest times without an acknowledged write</h2>',
    '<table><tr><th>from (ms)<th>to (ms)<th>duration (ms)<th>fault</tr>',
    ...rows,
    '</table>',
  ].join('\n');
}

function capitalize(text: string): string {
  return text.slice(0, 1).toUpperCase() + text.slice(1);
}
