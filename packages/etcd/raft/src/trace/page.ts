// Renders a trace as one self-contained HTML page: a diagram of the messages, and the members' logs
// at the selected step. Radio buttons select the step, so the page needs no script.
import { describeCut, listSteps } from './steps.js';
import type { Step } from './steps.js';
import type { MemberState, Trace } from './trace.js';

const [laneWidth, logColumnsMax] = [52, 12];

const style = `
body { margin: 16px 20px; font: 14px/1.4 system-ui, sans-serif; color: #1c2430; background: #fff }
h1 { margin: 0; font-size: 20px } h2 { margin: 0 0 8px; font-size: 15px } p { margin: 4px 0 }
small, th, time { color: #566173; font-weight: 400 } .bad { color: #b3141c } .detail { white-space: pre-wrap }
main { display: grid; grid-template-columns: minmax(0, 1fr) auto; gap: 20px; margin-top: 12px; align-items: start }
#steps { position: relative; padding-bottom: 40px } svg { position: absolute; pointer-events: none } svg text { font-weight: 600; text-anchor: middle }
label { display: flex; gap: 4px; height: var(--row); align-items: center; white-space: nowrap; overflow: hidden; cursor: pointer }
label span { overflow: hidden; text-overflow: ellipsis; min-width: 4ch }
label small { flex: none; min-width: 24px } label:hover { background: #f1f4f8 } label:has(:checked) { background: #dde8fb }
input { position: absolute; opacity: 0 } mark { line-height: 1.4; padding: 1px 6px; border-radius: 4px; background: #b3141c; color: #fff }
line, circle { stroke: #34435a } .lane { stroke: #c5ccd8; stroke-width: 2 } .lane.down { stroke: none } .lane.stale { stroke-dasharray: 2 4 }
.lane.leader { stroke: #e59a00; stroke-width: 7 } .lane.candidate, .lane.preCandidate { stroke: #6c9be8; stroke-width: 4 }
aside { position: sticky; top: 12px; width: min-content; min-width: 380px; padding: 12px; border: 1px solid #c5ccd8; border-radius: 6px }
section { display: none } table { border-spacing: 3px; margin-bottom: 8px } td, th { padding: 2px 4px; text-align: center }
.entry { min-width: 18px; border: 2px dashed #7b8698 } .committed { border: 2px solid #1c2430; font-weight: 700 }
.marked { outline: 2px solid #b3141c } .entry small { display: block; white-space: nowrap }
.live { font-size: 13px } .live label span { white-space: normal; line-height: 16px; max-height: var(--row) }
.live table { border-spacing: 1px } .live td, .live th { padding: 2px } .live .entry { min-width: 12px }`;

const legend = `<p><small>A box is a log entry, and shows its term. A solid box is committed.
In the steps, 2/3 is the entry at index 2 from term 3.
"…" stands for entries that exist but are not shown. The column "saved" is the last index on the member's disk.
A preCandidate asks with "pre-vote?" whether it could win, before it starts a new term.
"vote?" is RequestVote, and "append" and "heartbeat" are AppendEntries.
A member's line is orange while it leads, and blue while it campaigns.
Only messages that arrived have an arrow. Click a step, and then use the arrow keys.</small></p>`;
const liveLegend = `<p><small>A step with effects but no cause has several inputs, such as the messages before it, or one that is not recorded, such as a closed connection.</small></p>`;

/** `milestonesMax` is the number of faults and changes of role that a long trace keeps. */
export function renderTracePage(trace: Trace, milestonesMax?: number): string {
  const { source, violation, live } = trace;
  const steps = listSteps(trace, undefined, milestonesMax);
  // The steps of a running cluster have times and longer logs, so each gets room for two lines.
  const rowHeight = live === undefined ? 26 : 34;
  const names = steps.flatMap(({ event, states }) => [event.node ?? [], [...states.keys()]].flat());
  const nodes = [...new Set(names)].sort();
  const title = escape(violation === undefined ? 'Raft trace' : `Violated: ${violation.invariant}`);
  const rules = steps.map((_, i) => `main:has(#s${i}:checked) #p${i} { display: block }`);
  const selected = steps.find(({ event }) => event.isMarked === true) ?? steps.at(-1);
  const rows = steps.map((step, i) => {
    const { number, event, text, effects, commitsIndex } = step;
    const isViolation = event.isMarked === true || (step === selected && violation !== undefined);
    // The focus scrolls to a marked step, which may be anywhere on the page.
    const selection = event.isMarked === true ? ' checked autofocus' : ' checked';
    const commitMark = commitsIndex ? `<mark>entry ${violation?.index} is committed</mark> ` : '';
    const violationMark = isViolation ? '<mark>violation</mark> ' : '';
    const time = live === undefined ? '' : `<time>${formatTime(event.atMs, trace)}</time> `;
    const cause = escape(`${event.node ?? ''} ${text}`);
    const result = effects === '' ? '' : `→ ${escape(effects)}`;
    const content =
      live === undefined
        ? `<span>${cause}</span> <b>${result}</b>`
        : `<span>${cause} <b>${result}</b></span>`;
    return `<label title="${cause} ${result}" style="padding-left: ${nodes.length * laneWidth}px"><input type="radio" name="step" id="s${i}"${step === selected ? selection : ''}><small>${number}</small>
${time}${commitMark}${violationMark}${content}</label>`;
  });
  const panels = steps.map((step, i) => renderPanel(step, i, trace));
  return `<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=1100"><title>${title}</title>
<style>${style}\n${rules.join('\n')}</style>
<h1${violation === undefined ? '' : ' class="bad"'}>${title}</h1>
<p>${escape(violation?.guarantee ?? '')}</p><p class="detail"><b>${escape(violation?.detail ?? '')}</b></p>
<p><small>${escape(source)}</small> <b>${describeCut(steps).join('')}</b></p>
<main${live === undefined ? '' : ' class="live"'} style="--row: ${rowHeight}px"><div id="steps">${renderDiagram(steps, nodes, rowHeight)}<div style="height: ${rowHeight}px"></div>${rows.join('\n')}</div>
<aside>${panels.join('\n')}${legend}${live === undefined ? '' : liveLegend}</aside></main></html>\n`;
}

function renderDiagram(
  steps: readonly Step[],
  nodes: readonly string[],
  rowHeight: number,
): string {
  const x = (node = ''): number => (nodes.indexOf(node) + 0.5) * laneWidth;
  const y = (row: number): number => (row + 1.5) * rowHeight;
  const heads = [16, y(steps.length) + 16].flatMap((top) =>
    nodes.map((node) => `<text x="${x(node)}" y="${top}">${escape(node)}</text>`),
  );
  const lanes = steps.flatMap(({ states }, row) =>
    nodes.map((node) => {
      const state = states.get(node);
      const role = state?.isStale === true ? 'stale' : escape(state?.role ?? '');
      return `<line class="lane ${role}" x1="${x(node)}" x2="${x(node)}" y1="${y(row)}" y2="${y(row + 1)}"/>`;
    }),
  );
  const events = steps.map(({ event: { node }, sender }, row) => {
    const dot = node === undefined ? '' : `<circle cx="${x(node)}" cy="${y(row)}" r="2.5"/>`;
    const sentRow = steps.findIndex(({ event }) => event === sender);
    if (sentRow < 0) return dot;
    return `${dot}<line x1="${x(sender?.node)}" y1="${y(sentRow)}" x2="${x(node)}" y2="${y(row)}" marker-end="url(#tip)"/>`;
  });
  const tip =
    '<marker id="tip" markerWidth="9" markerHeight="8" refX="12" refY="4" orient="auto"><path d="M0 0 9 4 0 8z" fill="#34435a"/></marker>';
  return `<svg width="${nodes.length * laneWidth}" height="${y(steps.length + 1)}" aria-hidden="true">${tip}${[...heads, ...lanes, ...events].join('')}</svg>`;
}

function renderPanel(step: Step, row: number, trace: Trace): string {
  const { number, event, text, effects, states } = step;
  const marked = trace.violation?.index;
  const logs = [...states.values()]
    .filter(({ isStale }) => isStale !== true)
    .map(({ log }) => log.map(({ index }) => index));
  const tailLength = new Set(logs.flat()).size > logColumnsMax ? 3 : logColumnsMax;
  const visibleIndexes = logs.flatMap((log) =>
    log.filter((index, i) => i >= log.length - tailLength || index === marked),
  );
  const indexes = [...new Set(visibleIndexes)].sort((a, b) => a - b);
  const members = [...states].map(([node, state]) => {
    if (state.isStale === true)
      return `<tr><td>${escape(node)}</td><td colspan="${5 + indexes.length}">not recorded at this time</td></tr>`;
    const { role, term, vote = '–', commit, stableIndex } = state;
    const fields = [node, role, term, vote, commit, stableIndex].map(
      (field) => `<td>${escape(field)}</td>`,
    );
    const entries = indexes.map((index) => renderEntry(state, index, index === marked));
    return `<tr>${fields.join('')}${entries.join('')}</tr>`;
  });
  for (const [node, reason] of Object.entries(trace.live?.absent ?? {})) {
    const cell = `<td class="bad" colspan="${5 + indexes.length}">${escape(reason)}: its events are unavailable</td>`;
    members.push(`<tr><td>${escape(node)}</td>${cell}</tr>`);
  }
  const headings = ['', 'role', 'term', 'vote', 'commit', 'saved', ...indexes].map(
    (heading) => `<th>${escape(heading)}</th>`,
  );
  const time = event.atMs === undefined ? '' : ` <time>at ${formatTime(event.atMs, trace)}</time>`;
  const sends = event.sent.map((message) => `to ${message.peer}: ${message.text}`);
  const lines = [`${event.node ?? ''} ${text}`, effects, ...sends];
  return `<section id="p${row}"><h2>The logs after step ${number}${time}</h2>
<table><tr>${headings.join('')}</tr>${members.sort().join('')}</table>${lines.map((line) => `<p>${escape(line)}</p>`).join('')}</section>`;
}

function renderEntry(state: MemberState, index: number, isMarked: boolean): string {
  const { log, commit, firstIndex } = state;
  const entry = log.find((candidate) => candidate.index === index);
  const mark = isMarked ? ' marked' : '';
  if (entry === undefined) {
    const text = index < firstIndex ? 'snap' : index < (log.at(-1)?.index ?? 0) ? '…' : '';
    return `<td class="${mark}"><small>${text}</small></td>`;
  }
  const color = `background: hsl(${(entry.term * 67) % 360} 70% 85%)`;
  return `<td class="entry${index <= commit ? ' committed' : ''}${mark}" style="${color}">${escape(entry.term)}<small>${escape(entry.change ?? '')}</small></td>`;
}

function formatTime(atMs: number | undefined = 0, { live }: Trace): string {
  if (live === undefined) return `${(atMs / 1000).toFixed(4)} s`;
  return new Date(atMs).toISOString().slice(11, -1);
}

function escape(value: string | number): string {
  return String(value).replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
}
