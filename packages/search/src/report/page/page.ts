// The findings of a search as one HTML file.
import { writeFileSync } from 'node:fs';
import { escapeHtml, htmlPage } from '@corral/checker';
import { outcomesOf } from '../../findings/findings.js';
import type { Finding, Findings } from '../../findings/findings.js';
import { isFresh, judge } from '../../findings/verdict.js';
import { isSuspect } from '../../runs/examine.js';
import { againWith } from '../again.js';
import type { Origin } from '../again.js';
import {
  briefly,
  lineOfAside,
  sentenceOnCounts,
  sentenceOnTests,
  sentenceOnTime,
  whyUnfinished,
} from '../coverage.js';
import { harmOf, titleOf, passedUpSaid, ratesOf, senderAdviceOn, whyMissed } from '../words.js';
import { arrowSymbols } from './arrow-symbols.js';
import { renderFinding } from './finding.js';
import { pictureStyle } from './style.js';

const signs = { broken: '✗', survived: '✓', 'passed-up': '↑', untested: '?' };

/** See `Origin` for the last three. */
export function writeFindingsPage(
  path: string,
  found: Findings,
  command: readonly string[],
  options: readonly string[] = [],
  variables: readonly string[] = [],
): void {
  const origin = { command, options, variables };
  const broken = found.findings.filter(isFresh);
  const title = ['corral try', ...options, '--', ...command].join(' ');
  const links = broken.map(({ outcome }, i) => {
    const parts = [outcome.shown.test ?? '', outcome.failure.kind, outcome.failure.name];
    const text = parts.filter((part) => part !== '').join(': ');
    return `<li><a href="#finding-${i + 1}">${escapeHtml(text)}</a></li>`;
  });
  const { verdict, said } = judge(found);
  const body = [
    arrowSymbols,
    `<p class="note">${escapeHtml(title)}</p>`,
    `<h1><b>${signs[verdict]}</b> ${escapeHtml(said)}</h1>`,
    links.length > 1 ? `<nav aria-label="Findings"><ol>${links.join('')}</ol></nav>` : '',
    ...broken.map((finding, i) =>
      renderFinding(finding, { id: `finding-${i + 1}`, plain: found.plain, ...origin }),
    ),
    renderToReview(found.toReview.filter(isFresh), origin),
    ...restOf(found),
    ...senderAdviceOn(found, command).map((line, i) =>
      i === 0 ? `<p>${escapeHtml(line)}</p>` : `<pre class="command">${escapeHtml(line)}</pre>`,
    ),
  ];
  writeFileSync(path, htmlPage(title, body, pictureStyle));
}

function renderToReview(toReview: readonly Finding[], origin: Origin): string {
  if (toReview.length === 0) return '';
  const items = toReview.map(({ outcome, alike, ranking }) => {
    const more = alike.length === 0 ? '' : `, and ${alike.length} more`;
    return [
      `<h3><code>${escapeHtml(titleOf(outcome))}</code>${more}</h3>`,
      `<p>${escapeHtml(harmOf(outcome))}</p>`,
      `<p>${escapeHtml(`${ranking.said}; ${ratesOf(outcome)}`)}</p>`,
      '<p>Reproduce:</p>',
      `<pre class="command">${escapeHtml(againWith(outcome, origin))}</pre>`,
    ].join('');
  });
  return `<section class="finding"><h2><b>?</b> To review</h2>${items.join('\n')}</section>`;
}

function restOf(found: Findings): readonly string[] {
  const { passedUp, coverage } = found;
  const accepted = [...found.findings, ...found.toReview].filter(({ isAccepted }) => isAccepted);
  const lists: readonly (readonly [string, readonly string[]])[] = [
    ['Survived', found.survived.map(titleOf)],
    [
      'Errors propagated to the test',
      passedUp.map((one) => `${titleOf(one)}: ${briefly(one.shown)}`),
    ],
    [
      'Not counted, because the request may come from the test code',
      found.unattributed.map(titleOf),
    ],
    ['Inconclusive', found.unclear.filter((one) => !isSuspect(one)).map(titleOf)],
    ['Not injected', found.missed.map((one) => `${titleOf(one)}: ${whyMissed(one)}`)],
    ['Accepted in corral-try.json', accepted.flatMap(outcomesOf).map(titleOf)],
    ['Excluded tests', coverage?.setAside.map(lineOfAside) ?? []],
    [
      `Tests not run (${whyUnfinished(coverage)})`,
      coverage?.unrun.map((test) => test ?? 'the command') ?? [],
    ],
    [`Faults not tried (${whyUnfinished(coverage)})`, found.untried.map(titleOf)],
    ['Faults not tried (similar requests)', found.similar.map(titleOf)],
    ['Skipped, because the request seems to come from the test code', found.ofTest.map(titleOf)],
  ];
  const sentences = [
    passedUp.length === 0 ? undefined : `↑ ${passedUpSaid(passedUp.length)}`,
    sentenceOnCounts(found),
    coverage && sentenceOnTests(coverage),
    sentenceOnTime(found),
  ];
  return [
    ...lists
      .filter(([, some]) => some.length > 0)
      .map(([name, some]) => {
        const items = some.map((one) => `<li><code>${escapeHtml(one)}</code></li>`).join('');
        return `<details><summary>${name}: ${some.length}</summary><ul>${items}</ul></details>`;
      }),
    ...sentences.flatMap((one) => (one === undefined ? [] : `<p>${escapeHtml(one)}</p>`)),
  ];
}
