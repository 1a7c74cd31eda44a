// One finding for people: what the test lost, how that came, and how to see it again.
import { shellWord } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { Failure } from '@corral/witness';
import type { Finding } from '../findings/findings.js';
import type { Attempt } from '../runs/attempt.js';
import type { Outcome } from '../runs/examine.js';
import { failedTests, reasonIn } from '../runners/output.js';
import { idOf } from '../runs/failure-id.js';
import { adviceOn } from './advice.js';
import { asTest } from './as-test.js';
import { traceOf } from './trace.js';
import { wordsOf } from './words.js';

const outputMax = 10;
const alikeMax = 5;

/** `options` are those of the command line that say what the cluster was. */
export function renderFinding(
  finding: Finding,
  command: readonly string[],
  options: readonly string[],
): string {
  const { failure, shown } = finding.outcome;
  const { story } = wordsOf(finding.outcome);
  const name =
    failure.name === ''
      ? ''
      : `    ${failure.name}   (#${failure.count}${failure.times === 2 ? ', and when it was sent again' : ''})\n`;
  const again = againWith(failure, command, options);
  return (
    `✗ ${endOf(shown)}\n  ${story}\n${name}\n${traceOf(shown)}\n` +
    adviceOn(finding)
      .map((line) => `  ${line}\n`)
      .join('') +
    `${othersOf(finding)}  Again:  ${again}\n${inTest(finding.outcome, command)}`
  );
}

/** A failure that the tests have failed with, too seldom for a finding. */
export function renderSuspect(
  { failure, shown }: Outcome,
  command: readonly string[],
  options: readonly string[],
): string {
  return `\n? ${endOf(shown)}\n${traceOf(shown)}\n  To find out:  ${againWith(failure, command, options)}\n`;
}

export function againWith(
  failure: Failure,
  command: readonly string[],
  options: readonly string[],
): Remedy {
  const words = [...options, '--', ...command.map(shellWord)].join(' ');
  return `corral try --only ${shellWord(idOf(failure))} ${words}`;
}

/** What was lost or doubled, as the test says it. */
function endOf({ code, isHung, lengthMs, output }: Attempt): string {
  const texts = output.map(({ text }) => text);
  const tests = failedTests(texts).map((test) => `failed: ${test}`);
  const how = isHung
    ? `did not end, and was stopped after ${(lengthMs / 1000).toFixed(1)} s (--limit gives it more)`
    : `ended with ${code}`;
  const lines = [...tests, ...reasonIn(texts, outputMax)].map((line) => `    ${line}\n`);
  return `Your test ${how}${lines.length === 0 ? '' : ':'}\n${lines.join('')}`;
}

function othersOf({ alike, givesUp }: Finding): string {
  if (alike.length === 0 || givesUp) return '';
  const ids = alike.slice(0, alikeMax).map(({ failure }) => `    ${idOf(failure)}\n`);
  const more = alike.length - ids.length;
  return `  It ends in the same way with:\n${ids.join('')}${more > 0 ? `    and ${more} more\n` : ''}`;
}

function inTest({ failure, shown }: Outcome, command: readonly string[]): string {
  const { where = '', lines = [] } = asTest(failure, command, shown) ?? {};
  const [first, ...more] = lines;
  if (first === undefined) return '';
  if (more.length === 0) return `  ${where}:  ${first}\n`;
  return `  ${where}:\n${lines.map((line) => `    ${line}\n`).join('')}`;
}
