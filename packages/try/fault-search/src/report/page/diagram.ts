// Renders a faulted run and its baseline as sequence diagrams, with a lane for each client and one
// for the store. All information is text in reading order, so screen readers can skip the arrows.
import { escapeHtml } from '@corral/history-checker';
import { pluralize } from '@corral/kit';
import type { Proof } from '../../classifier/outcome.js';
import type { TestRun } from '../../runs/test-run.js';
import { getProtocolWording } from '../wording.js';
import { alignRuns, findFirstDifference } from './alignment.js';
import type { Row } from './alignment.js';
import { renderEntries, renderOutput } from './entry.js';
import type { Column } from './entry.js';
import { foldRows } from './folding.js';
import type { Section } from './folding.js';
import { buildTimeline } from './timeline.js';
import type { Entry } from './timeline.js';

/** The maximum number of client lanes. Any further clients share the last lane. */
const lanesMax = 8;
/** The maximum number of lanes that leave room for the text next to them on a narrow screen. */
const narrowLanesMax = 3;
/** The maximum number of lines in a collapsed section. It keeps a page with many long runs quick to open. */
const foldedLinesMax = 50;

export function renderDiagram(
  run: TestRun,
  baseline: TestRun | undefined,
  proof: readonly Proof[],
  differenceId: string,
): string {
  const timelines = {
    faulted: buildTimeline(run, proof),
    baseline: baseline === undefined ? [] : buildTimeline(baseline),
  };
  const rows = alignRuns(timelines.faulted, timelines.baseline);
  const difference = baseline && findFirstDifference(rows);
  const sections = foldRows(rows, difference?.row);
  const entries = [...timelines.faulted, ...timelines.baseline];
  const clients = [...new Set(entries.flatMap(({ client }) => client ?? []))].sort();
  const lanes = clients.length < 2 ? ['Client'] : clients.slice(0, lanesMax);
  const renderRun = (side: keyof Row, heading: string, sideRun: TestRun): string => {
    const column: Column = {
      clients,
      laneCount: lanes.length,
      output: assignOutput(sideRun, timelines[side]),
      difference: difference?.row.faulted ?? difference?.row.baseline,
      differenceId,
    };
    const header =
      renderLanes(lanes, clients.length > lanesMax, getProtocolWording(sideRun).serverName) +
      renderOutput(column.output.get(undefined));
    const items = sections.map((section, i) => renderSection(section, side, column, i + 2));
    return `<section class="run"><h3>${heading}</h3>\n<ol><li class="heads">${header}</li>\n${items.join('\n')}</ol></section>`;
  };
  const classes = lanes.length > narrowLanesMax ? 'runs many' : 'runs';
  // The grid has two extra rows, for the headings of the runs and of the lanes.
  const style = `--lanes:${lanes.length};--rows:${sections.length + 2}`;
  const faulted = renderRun('faulted', 'With the fault', run);
  if (baseline === undefined) return `<div class="${classes}" style="${style}">${faulted}</div>`;
  return [
    difference === undefined
      ? '<p>Apart from the fault, both runs sent the same writes and received the same responses.</p>'
      : `<p>First difference: <a href="#${differenceId}">${escapeHtml(difference.text)}</a></p>`,
    `<div class="${classes} two" style="${style}">`,
    faulted,
    renderRun('baseline', 'Baseline run, without the fault', baseline),
    '</div>',
  ].join('\n');
}

function assignOutput({ output, from }: TestRun, timeline: readonly Entry[]): Column['output'] {
  let next = 0;
  return Map.groupBy(output, ({ at }) => {
    while ((timeline[next]?.at ?? Infinity) <= at - from) next += 1;
    return timeline[next - 1];
  });
}

function renderLanes(lanes: readonly string[], isLastShared: boolean, serverName: string): string {
  const lines = lanes.map((_, i) => `<i style="--lane:${i}"></i>`);
  const names = lanes.map((name, i) => {
    const suffix = isLastShared && i === lanes.length - 1 ? '+' : '';
    return `<b style="--lane:${i}">${escapeHtml(name)}${suffix}</b>`;
  });
  return `${lines.join('')}<i class="store"></i>${names.join('')}<b class="store">${serverName}</b>`;
}

/** Renders one run's side of a section. Returns an empty string if only the other run has entries in it. */
function renderSection(section: Section, side: keyof Row, column: Column, gridRow: number): string {
  const lines = section
    .map((line) => line.flatMap((row) => row[side] ?? []))
    .filter((entries) => entries.length > 0);
  const position = `grid-row:${gridRow}`;
  if (section.length === 1) return renderEntries(lines.flat(), column, position);
  if (lines.length === 0) return '';
  const items = lines.slice(0, foldedLinesMax).map((entries) => renderEntries(entries, column));
  const omitted = lines.slice(foldedLinesMax).flat();
  if (omitted.length > 0) {
    const output = renderOutput(omitted.flatMap((entry) => column.output.get(entry) ?? []));
    items.push(`<li class="more">and ${pluralize(omitted.length, 'more request')}${output}</li>`);
  }
  return (
    `<li class="fold" style="${position}"><details><summary>${pluralize(lines.flat().length, 'request')}` +
    `</summary><ol>${items.join('\n')}</ol></details></li>`
  );
}
