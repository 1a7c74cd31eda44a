// One finding for people: what the test lost, how that came, and how to see it again.
import { assertionOf, placeOf } from '../findings/assertion.js';
import type { Finding } from '../findings/findings.js';
import type { Attempt } from '../runs/attempt.js';
import { isSilent } from '../runs/examine.js';
import type { Outcome } from '../runs/examine.js';
import { idOf } from '../runs/failure-id.js';
import { adviceOn } from './advice.js';
import { againWith } from './again.js';
import type { Origin } from './again.js';
import { asTest } from './as-test.js';
import { diffOf, differencesSaid } from './differences.js';
import { traceOf } from './trace.js';
import { harmOf, howItEnded, labelOf, ratesOf, wordsOf } from './words.js';

const alikeMax = 5;

export function renderFinding(finding: Finding, origin: Origin): string {
  const { outcome } = finding;
  const { failure, shown } = outcome;
  const name =
    failure.name === ''
      ? ''
      : `    ${failure.name}   (#${failure.count}${failure.times === 2 ? ', and its retry' : ''})\n`;
  return (
    `✗ ${endOf(shown)}${objectsOf(outcome)}\n  ${wordsOf(outcome).story}\n${name}\n${traceOf(shown)}\n` +
    adviceOn(finding)
      .map((line) => `  ${line}\n`)
      .join('') +
    `${othersOf(finding)}  Again:  ${againWith(outcome, origin)}\n${inTest(outcome, origin.command)}`
  );
}

export function renderToReview({ outcome, alike, ranking }: Finding, origin: Origin): string {
  const more = alike.length === 0 ? '' : `, and ${alike.length} more`;
  return (
    `  ? ${labelOf(outcome)}${more}\n      ${harmOf(outcome)}\n` +
    `      ${ranking.said}; ${ratesOf(outcome)}\n      ${againWith(outcome, origin)}\n`
  );
}

/** What was lost or doubled, as the test says it. */
function endOf(shown: Attempt): string {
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
      (one) => `    ${one.shown.test === outcome.shown.test ? idOf(one.failure) : labelOf(one)}\n`,
    );
  const more = alike.length - ids.length;
  const isOneAssertion = [outcome, ...alike].every(
    (one) => !isSilent(one) && one.shown.test === outcome.shown.test,
  );
  return `  ${isOneAssertion ? 'The same assertion fails' : 'The objects end the same way'} with:\n${ids.join('')}${more > 0 ? `    and ${more} more\n` : ''}`;
}

function inTest({ failure, shown }: Outcome, command: readonly string[]): string {
  const { where = '', lines = [] } = asTest(failure, command, shown) ?? {};
  const [first, ...more] = lines;
  if (first === undefined) return '';
  if (more.length === 0) return `  ${where}:  ${first}\n`;
  return `  ${where}:\n${lines.map((line) => `    ${line}\n`).join('')}`;
}
