// Renders one line of a sequence diagram: a request, its response, and the output at that time.
import { escapeHtml } from '@corral/history-checker';
import type { OutputLine } from '../../runs/test-run.js';
import { renderArrow } from './arrows.js';
import type { Entry } from './timeline.js';

/** The data that is shared by all lines in the diagram of one run. */
export type Column = {
  readonly clients: readonly string[];
  readonly laneCount: number;
  /** The output lines that follow each entry. Lines before the first entry have the key `undefined`. */
  readonly output: ReadonlyMap<Entry | undefined, readonly OutputLine[]>;
  /** The first difference between the runs, which gets the element ID `differenceId`. */
  readonly difference: Entry | undefined;
  readonly differenceId: string;
};

/** The number of characters after which a request's text is collapsed. A transaction may have hundreds of keys. */
const requestLengthMax = 240;

/** Renders consecutive entries that look the same as one line. `position` is a CSS declaration. */
export function renderEntries(
  entries: readonly Entry[],
  column: Column,
  position?: string,
): string {
  const [entry] = entries;
  if (entry === undefined) return '';
  const { at, text, client, label, arrows } = entry;
  const isDifference = column.difference !== undefined && entries.includes(column.difference);
  const isRequest = arrows.request !== undefined || arrows.response !== undefined;
  const marks = [label, isDifference ? 'first difference' : undefined].map((mark) =>
    mark === undefined ? '' : `<mark>${escapeHtml(mark)}</mark> `,
  );
  const classes = [
    'step',
    ...(entry.isFaulted ? ['hit'] : []),
    ...(isDifference ? ['different'] : []),
    ...(isRequest ? [] : ['moment']),
  ];
  const lane = Math.min(Math.max(0, column.clients.indexOf(client ?? '')), column.laneCount - 1);
  const style = [position, `--lane:${lane}`].filter(Boolean).join(';');
  const lastAt = Math.round(entries.at(-1)?.at ?? at);
  const repeats = entries.length > 1 ? `${entries.length} times, last at ${lastAt} ms` : '';
  const response = [entry.response, repeats].filter(Boolean).join(', ');
  return [
    `<li${isDifference ? ` id="${column.differenceId}"` : ''} class="${classes.join(' ')}" style="${style}">`,
    `<time>${Math.round(at)} ms</time>`,
    column.laneCount === 1 || client === undefined
      ? ''
      : `<b class="client${arrows.request === undefined ? ' event' : ''}">${escapeHtml(client)}</b>`,
    `<div class="text">${marks.join('')}${isRequest ? renderRequest(text) : escapeHtml(text)}</div>`,
    renderArrow('request', arrows.request),
    response === '' ? '' : `<p class="status">${escapeHtml(response)}</p>`,
    renderArrow('response', arrows.response),
    arrows.cross === undefined
      ? ''
      : `<b class="cross at-${arrows.cross}" aria-hidden="true">✗</b>`,
    renderOutput(entries.flatMap((repeat) => column.output.get(repeat) ?? [])),
    '</li>',
  ].join('');
}

export function renderOutput(lines: readonly OutputLine[] = []): string {
  const [first] = lines;
  if (first === undefined) return '';
  const count = lines.length === 1 ? '' : ` (${lines.length} lines)`;
  return (
    `<details class="output"><summary>${escapeHtml(first.text.trim())}${count}</summary>` +
    `<pre>${lines.map(({ text }) => escapeHtml(text)).join('\n')}</pre></details>`
  );
}

function renderRequest(text: string): string {
  if (text.length <= requestLengthMax) return `<code>${escapeHtml(text)}</code>`;
  const [start, rest] = [text.slice(0, requestLengthMax), text.slice(requestLengthMax)].map(
    escapeHtml,
  );
  return `<details><summary><code>${start}…</code></summary><code>…${rest}</code></details>`;
}
