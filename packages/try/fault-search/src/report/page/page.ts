// The report as a single HTML file.
import { writeFileSync } from 'node:fs';
import { escapeHtml, htmlPage } from '@corral/history-checker';
import { pluralize } from '@corral/kit';
import { isNew } from '../../findings/findings.js';
import type { Findings } from '../../findings/findings.js';
import { countTried, explainVerdict } from '../../findings/verdict.js';
import {
  describeCoverage,
  describeEarlyEnd,
  formatSenderAdvice,
  listTriedRows,
  listUntriedRows,
} from '../summary.js';
import { categoryMarks, describeExclusion, formatTitle } from '../wording.js';
import { arrowSymbols } from './arrows.js';
import { renderFinding, renderList, renderRunToReview } from './finding.js';
import { pageStyle } from './style.js';

const verdictMarks = { broken: '✗', survived: '✓', 'passed-up': '↑', untested: '?', empty: '-' };

/**
 * Writes the HTML report to `path`. `command`, `options` and `variables` say how the search was started. They are
 * used to print the commands that reproduce each finding.
 */
export function writeFindingsPage(
  path: string,
  result: Findings,
  command: readonly string[],
  options: readonly string[] = [],
  variables: readonly string[] = [],
): void {
  const commandLine = { command, options, variables };
  const title = ['corral try', ...options, '--', ...command].join(' ');
  const { verdict, headline } = explainVerdict(result);
  const { undecided = [] } = result;
  const isUndecided = verdict === 'survived' && undecided.length > 0;
  const mark = isUndecided ? categoryMarks.undecided : verdictMarks[verdict];
  const findings = result.findings.filter(isNew);
  const links = findings.map(({ outcome, ranking }, i) => {
    const text = `${ranking.evidence}: ${formatTitle(outcome)}`;
    return `<li><a href="#finding-${i + 1}">${escapeHtml(text)}</a></li>`;
  });
  const toReview = result.toReview
    .filter(isNew)
    .map((entry) => renderRunToReview(entry, commandLine));
  const body = [
    arrowSymbols,
    `<p class="note">${escapeHtml(title)}</p>`,
    `<h1><b>${mark}</b> ${escapeHtml(headline)}</h1>`,
    links.length > 1 ? `<nav aria-label="Findings"><ol>${links.join('')}</ol></nav>` : '',
    ...findings.map((finding, i) =>
      renderFinding(finding, `finding-${i + 1}`, commandLine, result.plain),
    ),
    toReview.length > 0
      ? `<section class="finding"><h2><b>?</b> To review</h2>${toReview.join('\n')}</section>`
      : '',
    ...renderSummary(result),
    ...formatSenderAdvice(result, command).map((line, i) =>
      i === 0 ? `<p>${escapeHtml(line)}</p>` : `<pre class="command">${escapeHtml(line)}</pre>`,
    ),
  ];
  writeFileSync(path, htmlPage(title, body, pageStyle));
}

function renderSummary(result: Findings): readonly string[] {
  const { coverage } = result;
  const { setAside: exclusions = [], unrun = [] } = coverage ?? {};
  return [
    `<h2>${pluralize(countTried(result), 'fault')} tried</h2>`,
    ...listTriedRows(result).map(({ mark, label, outcomes, explain }) =>
      renderList(
        `${mark} ${outcomes.length} ${label}`,
        outcomes.map((outcome) =>
          [formatTitle(outcome), explain?.(outcome)].filter(Boolean).join(': '),
        ),
      ),
    ),
    ...listUntriedRows(result).map(({ reason, faults }) =>
      renderList(
        `${pluralize(faults.length, 'fault')} not tried: ${reason}`,
        faults.map((fault) => formatTitle(fault)),
      ),
    ),
    renderList(
      `${pluralize(exclusions.length, 'test')} skipped or excluded`,
      exclusions.map(describeExclusion),
    ),
    renderList(
      `${pluralize(unrun.length, 'test')} not run: ${describeEarlyEnd(coverage)}`,
      unrun.map((test) => test ?? 'the command'),
    ),
    ...describeCoverage(result).map((sentence) => `<p>${escapeHtml(sentence)}</p>`),
  ];
}
