// Two runs as a sequence diagram: a lane for each client and one for the store, time runs downwards. All words are text
// in the order of reading; the arrows repeat them, and are hidden from screen readers.
import { escapeHtml } from '@corral/checker';
import { pluralize } from '@corral/kit';
import type { TestRun } from '../../runs/test-run.js';
import { dialectOf } from '../words.js';
import { drawOutput, drawSteps } from './drawn-steps.js';
import type { Side } from './drawn-steps.js';
import { outlineOf } from './outline.js';
import type { Part } from './outline.js';
import { outputBeside } from './output.js';
import { sideBySide } from './side-by-side.js';
import type { Difference, Row } from './side-by-side.js';
import { stepsOf } from './steps.js';
import type { Step } from './steps.js';

/** More clients share the last lane. */
const lanesMost = 8;
/** Words have no room beside more of them on a narrow screen. */
const fewLanes = 3;
/** A page with many findings of long runs opens at once all the same. */
const foldedMost = 50;

/** `id` is given to the first difference. */
export function drawRuns(shown: TestRun, plain: TestRun | undefined, id: string): string {
  const steps = { shown: stepsOf(shown), plain: plain === undefined ? [] : stepsOf(plain) };
  const rows = sideBySide(steps.shown, steps.plain);
  const { parts, difference } = outlineOf(rows, plain !== undefined);
  const clients = clientsIn([...steps.shown, ...steps.plain]);
  const lanes = clients.length < 2 ? ['Client'] : clients.slice(0, lanesMost);
  const different = difference?.row.shown ?? difference?.row.plain;
  const draw = (which: keyof Row, name: string, run: TestRun): string => {
    const output = outputBeside(run, steps[which]);
    const side: Side = { clients, lanes: lanes.length, output, different, id };
    const heads =
      headsOf(lanes, clients.length > lanesMost, dialectOf(run).server) +
      drawOutput(output.get(undefined));
    const items = parts.map((part, i) => drawPart(part, { which, side, place: i + 2 }));
    return `<section class="run"><h3>${name}</h3>\n<ol><li class="heads">${heads}</li>\n${items.join('\n')}</ol></section>`;
  };
  const classes = ['runs', ...(lanes.length > fewLanes ? ['many'] : [])];
  // Beside the lines of the picture there is one for the names of the runs, and one for those of the lanes.
  const size = `--lanes:${lanes.length};--rows:${parts.length + 2}`;
  const first = draw('shown', 'With the fault', shown);
  if (plain === undefined)
    return `<div class="${classes.join(' ')}" style="${size}">${first}</div>`;
  return [
    `<p>${sentenceOn(difference, id)}</p>`,
    `<div class="${[...classes, 'two'].join(' ')}" style="${size}">`,
    first,
    draw('plain', 'Baseline run, without the fault', plain),
    '</div>',
  ].join('\n');
}

/** In the order of their letters. Without letters there is one client. */
function clientsIn(steps: readonly Step[]): readonly string[] {
  return [...new Set(steps.flatMap(({ client }) => client ?? []))].sort();
}

function sentenceOn(difference: Difference | undefined, id: string): string {
  return difference === undefined
    ? 'Apart from the fault, both runs sent the same writes and received the same responses.'
    : `First difference: <a href="#${id}">${escapeHtml(difference.text)}</a>`;
}

function headsOf(lanes: readonly string[], isShared: boolean, server: string): string {
  const lines = lanes.map((_, i) => `<i style="--lane:${i}"></i>`);
  const names = lanes.map((name, i) => {
    const more = isShared && i === lanes.length - 1 ? '+' : '';
    return `<b style="--lane:${i}">${escapeHtml(name)}${more}</b>`;
  });
  return `${lines.join('')}<i class="store"></i>${names.join('')}<b class="store">${server}</b>`;
}

/** Nothing where only the other run has it: its place in the grid stays empty. */
function drawPart(
  part: Part,
  { which, side, place }: { which: keyof Row; side: Side; place: number },
): string {
  const lines = part
    .map((line) => line.flatMap((row) => row[which] ?? []))
    .filter((steps) => steps.length > 0);
  const row = `grid-row:${place}`;
  if (part.length === 1) return lines.map((steps) => drawSteps(steps, side, row)).join('');
  if (lines.length === 0) return '';
  const items = lines.slice(0, foldedMost).map((steps) => drawSteps(steps, side));
  const left = lines.slice(foldedMost).flat();
  if (left.length > 0) {
    const output = drawOutput(left.flatMap((step) => side.output.get(step) ?? []));
    items.push(`<li class="more">and ${pluralize(left.length, 'more request')}${output}</li>`);
  }
  return (
    `<li class="fold" style="${row}"><details><summary>${pluralize(lines.flat().length, 'request')}` +
    `</summary><ol>${items.join('\n')}</ol></details></li>`
  );
}
