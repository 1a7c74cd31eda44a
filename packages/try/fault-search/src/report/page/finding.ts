// Renders a finding or a suspicious run as HTML: the rule, the test's failure, the requests, and the command that
// reproduces it.
import { escapeHtml } from '@corral/history-checker';
import type { Outcome } from '../../classifier/outcome.js';
import type { Finding } from '../../findings/findings.js';
import { formatLocation, summarizeFailure } from '../../runs/failure-summary.js';
import type { TestRun } from '../../runs/test-run.js';
import { diffHeading, formatDiff } from '../differences.js';
import { formatReproduceCommand } from '../reproduce-command.js';
import type { CommandLine } from '../reproduce-command.js';
import { createTestSnippet } from '../test-snippet.js';
import { explainNotation, formatTrace } from '../trace.js';
import {
  describeRunResult,
  formatFaultAndTestCounts,
  describeSymptom,
  describeOccurrence,
  describeRates,
  describeRule,
  describeSource,
  explainFinding,
  formatTitle,
  getFaultWording,
} from '../wording.js';
import { renderDiagram } from './diagram.js';

/** Matches an added or removed line in a test runner's diff, but not a legend such as `- expected`. */
const changedLinePattern = /^\s*[-+] (?!\s*(?:actual|expected|received)\b)/i;

/** Renders one finding. Its run is shown next to its own baseline run, or next to `defaultBaseline` if it has none. */
export function renderFinding(
  finding: Finding,
  id: string,
  commandLine: CommandLine,
  defaultBaseline: TestRun | undefined,
): string {
  const { outcome, ranking } = finding;
  const { failure: fault, shown: run } = outcome;
  const snippet = createTestSnippet(fault, commandLine.command, run);
  const request =
    fault.name === ''
      ? ''
      : ` <code>${escapeHtml(fault.name)}</code> (${describeOccurrence(fault)})`;
  return [
    `<section class="finding" id="${id}" aria-labelledby="${id}-name">`,
    `<h2 id="${id}-name"><b>✗</b> ${escapeHtml(describeRule(finding))}</h2>`,
    `<p class="reason">${escapeHtml(getFaultWording(outcome).description)}${request}</p>`,
    `<div class="facts">${renderHarm(outcome)}`,
    `<div>${explainFinding(finding).map(renderParagraph).join('')}</div></div>`,
    renderDiagram(run, run.baseline ?? defaultBaseline, ranking.proof ?? [], `${id}-difference`),
    ...explainNotation(run).map((note) => `<p class="note">${escapeHtml(note)}</p>`),
    '<h3>Reproduce</h3>',
    renderCode([formatReproduceCommand(outcome, commandLine)]),
    snippet ? `<h3>${escapeHtml(snippet.heading)}</h3>${renderCode(snippet.lines)}` : '',
    renderOtherFaults(finding),
    '</section>',
  ].join('\n');
}

export function renderRunToReview(entry: Finding, commandLine: CommandLine): string {
  const { outcome, ranking } = entry;
  return [
    `<h3>${escapeHtml(describeRule(entry))}</h3>`,
    `<p><code>${escapeHtml(formatTitle(outcome))}</code></p>`,
    ...[describeSymptom(outcome), ...describeSource(entry)].map(renderParagraph),
    renderLines(formatTrace(outcome.shown, ranking.proof)),
    renderParagraph(`${describeRates(outcome)} Reproduce:`),
    renderCode([formatReproduceCommand(outcome, commandLine)]),
    renderOtherFaults(entry),
  ].join('');
}

/** Renders a collapsed list, or nothing if there are no items. */
export function renderList(heading: string, items: readonly string[]): string {
  if (items.length === 0) return '';
  const list = items.map((item) => `<li><code>${escapeHtml(item)}</code></li>`).join('');
  return `<details><summary>${escapeHtml(heading)}</summary><ul>${list}</ul></details>`;
}

function renderOtherFaults(finding: Finding): string {
  const titles = finding.alike.map((outcome) => formatTitle(outcome));
  return renderList(`Found by ${formatFaultAndTestCounts(finding)}. The others`, titles);
}

function renderHarm(outcome: Outcome): string {
  const { shown: run, differences = [] } = outcome;
  const summary = summarizeFailure(run);
  const tests = summary.tests.map((test) => `<b>${escapeHtml(test)}</b>`);
  const location = formatLocation(summary);
  return [
    `<div class="harm"><p>Your test ${describeRunResult(outcome)}`,
    tests.length === 0 ? '' : `: ${tests.join(', ')}`,
    location === undefined ? '' : `, at <code>${escapeHtml(location)}</code>`,
    `</p>${renderLines(summary.message)}`,
    differences.length === 0 ? '' : `<p>${diffHeading}</p>${renderLines(formatDiff(differences))}`,
    '</div>',
  ].join('');
}

function renderLines(lines: readonly string[]): string {
  const marked = lines.map((line) =>
    changedLinePattern.test(line) ? `<b>${escapeHtml(line)}</b>` : escapeHtml(line),
  );
  return lines.length === 0 ? '' : `<pre>${marked.join('\n')}</pre>`;
}

function renderParagraph(text: string): string {
  return `<p>${escapeHtml(text)}</p>`;
}

function renderCode(lines: readonly string[]): string {
  return `<pre class="command">${escapeHtml(lines.join('\n'))}</pre>`;
}
