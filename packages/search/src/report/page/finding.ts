// One finding: what the test says, the picture of the run, and how to see it again.
import { escapeHtml } from '@corral/checker';
import type { Finding } from '../../findings/findings.js';
import type { Attempt } from '../../runs/attempt.js';
import { failedTests, reasonIn } from '../../runners/output.js';
import { idOf } from '../../runs/failure-id.js';
import { adviceOn } from '../advice.js';
import { asTest } from '../as-test.js';
import { againWith } from '../finding.js';
import { wordsOf } from '../words.js';
import { drawRuns } from './picture.js';

const reasonMost = 10;

export type Told = {
  /** Of its part of the page. */
  readonly id: string;
  readonly plain: Attempt | undefined;
  readonly command: readonly string[];
  /** Those of the command line that say what the cluster was. */
  readonly options: readonly string[];
};

export function renderFinding(finding: Finding, told: Told): string {
  const { outcome, alike } = finding;
  const { failure, shown } = outcome;
  const { id, plain, command, options } = told;
  const sentences = adviceOn(finding);
  const test = asTest(failure, command, shown);
  const name =
    failure.name === ''
      ? ''
      : `<p class="reason"><code>${escapeHtml(failure.name)}</code> (#${failure.count})</p>`;
  const others = alike.map((one) => `<li><code>${escapeHtml(idOf(one.failure))}</code></li>`);
  return [
    `<section class="finding" id="${id}" aria-labelledby="${id}-name">`,
    `<h2 id="${id}-name"><b>✗</b> ${escapeHtml(wordsOf(outcome).story)}</h2>`,
    name,
    `<div class="facts">${renderHarm(shown)}`,
    `<div>${sentences.map((line) => `<p>${escapeHtml(line)}</p>`).join('')}</div></div>`,
    drawRuns(shown, plain, `${id}-difference`),
    renderCode('Again', againWith(failure, command, options)),
    test === undefined ? '' : renderCode(test.where, test.lines.join('\n')),
    others.length === 0
      ? ''
      : `<details><summary>The same with ${others.length} more</summary><ul>${others.join('')}</ul></details>`,
    '</section>',
  ].join('\n');
}

function renderCode(where: string, code: string): string {
  return `<h3>${escapeHtml(where)}</h3><pre class="command">${escapeHtml(code)}</pre>`;
}

/** What was lost or doubled, in the output of most test runners. They explain their signs in such a line, too. */
const isChange = /^\s*[-+] (?!\s*(?:actual|expected|received)\b)/i;

function renderHarm({ output, code, isHung, lengthMs }: Attempt): string {
  const lines = output.map(({ text }) => text);
  const tests = failedTests(lines).map((test) => `<b>${escapeHtml(test)}</b>`);
  const reason = reasonIn(lines, reasonMost).map((line) => {
    const text = escapeHtml(line);
    return isChange.test(line) ? `<b>${text}</b>` : text;
  });
  const end = isHung
    ? `did not end, and was stopped after ${(lengthMs / 1000).toFixed(1)} s (--limit gives it more)`
    : `ended with ${code}`;
  const names = tests.length === 0 ? '' : `: ${tests.join(', ')}`;
  const why = reason.length === 0 ? '' : `<pre>${reason.join('\n')}</pre>`;
  return `<div class="harm"><p>Your test ${end}${names}</p>${why}</div>`;
}
