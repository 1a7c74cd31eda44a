// The findings of a search as one HTML file.
import { writeFileSync } from 'node:fs';
import { escapeHtml, htmlPage } from '@corral/checker';
import type { Failure } from '@corral/witness';
import type { Findings } from '../../findings/findings.js';
import { judge } from '../../findings/verdict.js';
import type { Outcome } from '../../runs/examine.js';
import { idOf } from '../../runs/failure-id.js';
import { wordsOf } from '../words.js';
import { arrowSymbols } from './arrow-symbols.js';
import { renderFinding } from './finding.js';
import { pictureStyle } from './style.js';

const signs = { broken: '✗', survived: '✓', untested: '?' };

/** `options` are those of the command line that say what the cluster was. */
export function writeFindingsPage(
  path: string,
  found: Findings,
  command: readonly string[],
  options: readonly string[] = [],
): void {
  const broken = found.findings.filter(({ isAccepted }) => !isAccepted);
  const title = ['corral try', ...options, '--', ...command].join(' ');
  const links = broken.map(({ outcome }, i) => {
    const { failure } = outcome;
    const { short } = wordsOf(outcome);
    const text = failure.name === '' ? short : `${short}: ${failure.name}`;
    return `<li><a href="#finding-${i + 1}">${escapeHtml(text)}</a></li>`;
  });
  const { verdict, said } = judge(found);
  const body = [
    arrowSymbols,
    `<p class="note">${escapeHtml(title)}</p>`,
    `<h1><b>${signs[verdict]}</b> ${escapeHtml(said)}</h1>`,
    links.length > 1 ? `<nav aria-label="Findings"><ol>${links.join('')}</ol></nav>` : '',
    ...broken.map((finding, i) =>
      renderFinding(finding, { id: `finding-${i + 1}`, plain: found.plain, command, options }),
    ),
    ...restOf(found),
  ];
  writeFileSync(path, htmlPage(title, body, pictureStyle));
}

function restOf(found: Findings): readonly string[] {
  const failures = (outcomes: readonly Outcome[]): readonly Failure[] =>
    outcomes.map(({ failure }) => failure);
  const accepted = found.findings.filter(({ isAccepted }) => isAccepted);
  const lists: readonly (readonly [string, readonly Failure[]])[] = [
    ['Survived', failures(found.survived)],
    ['No clear answer', failures(found.unclear)],
    ['Did not come again', failures(found.missed)],
    ['Accepted', failures(accepted.flatMap(({ outcome, alike }) => [outcome, ...alike]))],
    ['No time for them, --time gives more', found.untried],
    ['Not tried, of requests like these', found.similar],
    ['Not tried, of requests that your test seems to send', found.ofTest],
  ];
  return lists
    .filter(([, some]) => some.length > 0)
    .map(([name, some]) => {
      const items = some.map((one) => `<li><code>${escapeHtml(idOf(one))}</code></li>`).join('');
      return `<details><summary>${name}: ${some.length}</summary><ul>${items}</ul></details>`;
    });
}
