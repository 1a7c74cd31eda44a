// One finding: what the test says, the picture of the run, and how to see it again.
import { escapeHtml } from '@corral/checker';
import { assertionOf, placeOf } from '../../findings/assertion.js';
import type { Finding } from '../../findings/findings.js';
import type { TestRun } from '../../runs/test-run.js';
import type { Outcome } from '../../runs/examine.js';
import { adviceOn } from '../advice.js';
import { againWith } from '../again.js';
import type { Origin } from '../again.js';
import { asTest } from '../as-test.js';
import { diffOf, differencesSaid } from '../differences.js';
import { legendOf } from '../trace.js';
import { describeFault, howItEnded, occurrenceOf, wordsOf } from '../words.js';
import { drawRuns } from './picture.js';

export type Told = Origin & {
  /** Of its part of the page. */
  readonly id: string;
  /** For a run that has no baseline of its own. */
  readonly plain: TestRun | undefined;
};

export function renderFinding(finding: Finding, told: Told): string {
  const { outcome, alike } = finding;
  const { failure, shown } = outcome;
  const { id, plain, command } = told;
  const sentences = adviceOn(finding);
  const test = asTest(failure, command, shown);
  const name =
    failure.name === ''
      ? ''
      : `<p class="reason"><code>${escapeHtml(failure.name)}</code> (${occurrenceOf(failure)})</p>`;
  const others = alike.map(
    (one) => `<li><code>${escapeHtml(describeFault(one.failure))}</code></li>`,
  );
  return [
    `<section class="finding" id="${id}" aria-labelledby="${id}-name">`,
    `<h2 id="${id}-name"><b>✗</b> ${escapeHtml(wordsOf(outcome).story)}</h2>`,
    name,
    `<div class="facts">${renderHarm(outcome)}`,
    `<div>${sentences.map((line) => `<p>${escapeHtml(line)}</p>`).join('')}</div></div>`,
    drawRuns(shown, shown.baseline ?? plain, `${id}-difference`),
    ...legendOf(shown).map((line) => `<p class="note">${escapeHtml(line)}</p>`),
    renderCode('Reproduce', againWith(outcome, told)),
    test === undefined ? '' : renderCode(test.where, test.lines.join('\n')),
    others.length === 0
      ? ''
      : `<details><summary>Other faults with the same result: ${others.length}</summary><ul>${others.join('')}</ul></details>`,
    '</section>',
  ].join('\n');
}

function renderCode(where: string, code: string): string {
  return `<h3>${escapeHtml(where)}</h3><pre class="command">${escapeHtml(code)}</pre>`;
}

/** What was lost or doubled, in the output of most test runners. They explain their signs in such a line, too. */
const isChange = /^\s*[-+] (?!\s*(?:actual|expected|received)\b)/i;

function renderHarm({ shown, differences = [] }: Outcome): string {
  const assertion = assertionOf(shown);
  const tests = assertion.tests.map((test) => `<b>${escapeHtml(test)}</b>`);
  const names = tests.length === 0 ? '' : `: ${tests.join(', ')}`;
  const place = placeOf(assertion);
  const where = place === undefined ? '' : `, at <code>${escapeHtml(place)}</code>`;
  const diff =
    differences.length === 0 ? '' : `<p>${differencesSaid}</p>${renderLines(diffOf(differences))}`;
  const why = renderLines(assertion.message) + diff;
  return `<div class="harm"><p>Your test ${howItEnded(shown)}${names}${where}</p>${why}</div>`;
}

function renderLines(lines: readonly string[]): string {
  const marked = lines.map((line) =>
    isChange.test(line) ? `<b>${escapeHtml(line)}</b>` : escapeHtml(line),
  );
  return lines.length === 0 ? '' : `<pre>${marked.join('\n')}</pre>`;
}
