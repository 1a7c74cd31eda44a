// A line of the picture: a request with its answer, and what the command printed then.
import { escapeHtml } from '@corral/checker';
import type { OutputLine } from '../../runs/test-run.js';
import { drawArrow } from './arrow-symbols.js';
import type { Output } from './output.js';
import type { Step } from './steps.js';

/** What the lines of a run have in common. */
export type Side = {
  readonly clients: readonly string[];
  readonly lanes: number;
  readonly output: Output;
  /** The step that a link to `id` leads to. */
  readonly different: Step | undefined;
  readonly id: string;
};

const textMost = 240;

/** They say the same, one behind the other. `place` is CSS. */
export function drawSteps(steps: readonly Step[], side: Side, place?: string): string {
  const [step] = steps;
  if (step === undefined) return '';
  const { at, text, client, mark } = step;
  const { go, back, cross } = step.arrows;
  const isDifferent = side.different !== undefined && steps.includes(side.different);
  const isMoment = go === undefined && back === undefined;
  const marks = [mark, isDifferent ? 'first difference' : undefined].map((word) =>
    word === undefined ? '' : `<mark>${word}</mark> `,
  );
  const classes = [
    'step',
    ...(step.isHit ? ['hit'] : []),
    ...(isDifferent ? ['different'] : []),
    ...(isMoment ? ['moment'] : []),
  ];
  const lane = Math.min(Math.max(0, side.clients.indexOf(client ?? '')), side.lanes - 1);
  const style = [...(place === undefined ? [] : [place]), `--lane:${lane}`].join(';');
  const who = side.lanes === 1 || client === undefined ? '' : escapeHtml(client);
  const answer = answerOf(steps);
  return [
    `<li${isDifferent ? ` id="${side.id}"` : ''} class="${classes.join(' ')}" style="${style}">`,
    `<time>${Math.round(at)} ms</time>`,
    who === '' ? '' : `<b class="who${go === undefined ? ' event' : ''}">${who}</b>`,
    `<div class="text">${marks.join('')}${isMoment ? escapeHtml(text) : drawRequest(text)}</div>`,
    drawArrow('go', go),
    answer === '' ? '' : `<p class="said">${escapeHtml(answer)}</p>`,
    drawArrow('back', back),
    cross === undefined ? '' : `<b class="cross ${cross}" aria-hidden="true">✗</b>`,
    drawOutput(steps.flatMap((one) => side.output.get(one) ?? [])),
    '</li>',
  ].join('');
}

function answerOf(steps: readonly Step[]): string {
  const said = steps[0]?.said ?? '';
  if (steps.length < 2) return said;
  const times = `${steps.length} times, last at ${Math.round(steps.at(-1)?.at ?? 0)} ms`;
  return said === '' ? times : `${said}, ${times}`;
}

/** A transaction may have hundreds of keys. */
function drawRequest(text: string): string {
  if (text.length <= textMost) return `<code>${escapeHtml(text)}</code>`;
  const [first, rest] = [text.slice(0, textMost), text.slice(textMost)].map(escapeHtml);
  return `<details><summary><code>${first}…</code></summary><code>…${rest}</code></details>`;
}

export function drawOutput(lines: readonly OutputLine[] = []): string {
  const [first] = lines;
  if (first === undefined) return '';
  const more = lines.length === 1 ? '' : ` (${lines.length} lines)`;
  const all = lines.map(({ text }) => escapeHtml(text)).join('\n');
  return (
    `<details class="output"><summary>${escapeHtml(first.text.trim())}${more}</summary>` +
    `<pre>${all}</pre></details>`
  );
}
