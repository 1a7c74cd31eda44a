// One finding for people: what the test lost, how that came, and how to see it again.
import { assertionOf, placeOf } from '../findings/assertion.js';
import type { Finding } from '../findings/findings.js';
import type { TestRun } from '../runs/test-run.js';
import { isSilent } from '../runs/examine.js';
import type { Outcome } from '../runs/examine.js';
import { adviceOn } from './advice.js';
import { againWith } from './again.js';
import type { Origin } from './again.js';
import { asTest } from './as-test.js';
import { diffOf, differencesSaid } from './differences.js';
import { legendOf, traceOf } from './trace.js';
import {
  describeFault,
  harmOf,
  howItEnded,
  occurrenceOf,
  ratesOf,
  titleOf,
  wordsOf,
} from './words.js';

const alikeMax = 5;

export function renderFinding(finding: Finding, origin: Origin): string {
  const { outcome } = finding;
  const { failure, shown } = outcome;
  const name = failure.name === '' ? '' : `    ${failure.name}   (${occurrenceOf(failure)})\n`;
  return (
    `✗ ${endOf(shown)}${objectsOf(outcome)}\n  ${wordsOf(outcome).story}\n${name}\n${traceOf(shown)}${legendOf(
      shown,
    )
      .map((line) => `    (${line})\n`)
      .join('')}\n` +
    adviceOn(finding)
      .map((line) => `  ${line}\n`)
      .join('') +
    `${othersOf(finding)}  Reproduce:  ${againWith(outcome, origin)}\n${inTest(outcome, origin.command)}`
  );
}

export function renderToReview({ outcome, alike, ranking }: Finding, origin: Origin): string {
  const more = alike.length === 0 ? '' : `, and ${alike.length} more`;
  return (
    `  ? ${titleOf(outcome)}${more}\n      ${harmOf(outcome)}\n` +
    `      ${ranking.said}; ${ratesOf(outcome)}\n      Reproduce:  ${againWith(outcome, origin)}\n`
  );
}

/** What was lost or doubled, as the test says it. */
function endOf(shown: TestRun): string {
  const assertion = assertionOf(shown);
  const place = placeOf(assertion);
  const lines = [
    ...assertion.tests.map((test) => `${shown.code === 0 ? 'test' : 'failed'}: ${test}`),
    ...(place === undefined ? [] : [`at ${place}`]),
    ...assertion.message,
  ].map((line) => `    ${line}\n`);
  return `Your test ${howItEnded(shown)}${lines.length === 0 ? '' : ':'}\n${lines.join('')}`;
}

function objectsOf({ differences = [] }: Outcome): string {
  const lines = diffOf(differences).map((line) => `    ${line}\n`);
  return lines.length === 0 ? '' : `\n  ${differencesSaid}\n${lines.join('')}`;
}

function othersOf({ outcome, alike }: Finding): string {
  if (alike.length === 0) return '';
  const ids = alike
    .slice(0, alikeMax)
    .map(
      (one) =>
        `    ${one.shown.test === outcome.shown.test ? describeFault(one.failure) : titleOf(one)}\n`,
    );
  const more = alike.length - ids.length;
  const isOneAssertion = [outcome, ...alike].every(
    (one) => !isSilent(one) && one.shown.test === outcome.shown.test,
  );
  return `  ${isOneAssertion ? 'The same assertion fails' : 'The objects end up in the same state'} with:\n${ids.join('')}${more > 0 ? `    and ${more} more\n` : ''}`;
}

function inTest({ failure, shown }: Outcome, command: readonly string[]): string {
  const { where = '', lines = [] } = asTest(failure, command, shown) ?? {};
  const [first, ...more] = lines;
  if (first === undefined) return '';
  if (more.length === 0) return `  ${where}:  ${first}\n`;
  return `  ${where}:\n${lines.map((line) => `    ${line}\n`).join('')}`;
}
