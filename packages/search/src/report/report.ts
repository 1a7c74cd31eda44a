// The result of `corral try` for people: each finding with the trace that proves it.
import type { Failure } from '@corral/witness';
import { counted, typingMistakes } from '@corral/kit';
import type { Finding, Findings } from '../findings/findings.js';
import { judge } from '../findings/verdict.js';
import { isSuspect } from '../runs/examine.js';
import type { Outcome } from '../runs/examine.js';
import { idOf, requestsOf } from '../runs/failure-id.js';
import { renderFinding, renderSuspect } from './finding.js';
import { ofTestSaid, ratesOf, wordsOf } from './words.js';

/** More findings than fit on a screen begin with a list. */
const unlistedMost = 3;
const nearMost = 3;
const listedMost = 20;

export function renderFindings(
  found: Findings,
  command: readonly string[],
  /** Those of the command line that say what the cluster was. */
  options: readonly string[] = [],
): string {
  const { findings, survived, unclear, missed, untried, similar } = found;
  const fresh = findings.filter(({ isAccepted }) => !isAccepted);
  const accepted = findings.length - fresh.length;
  const notTried = `not tried: ${counted(similar.length, 'failure')} like these`;
  return [
    `${judge(found).said}\n`,
    ...(fresh.length > unlistedMost ? ['\n', ...fresh.map(lineOfFinding)] : []),
    ...fresh.map((finding) => `\n${renderFinding(finding, command, options)}`),
    ...unclear.filter(isSuspect).map((one) => renderSuspect(one, command, options)),
    '\n',
    ...summary('✓ survived', survived),
    ...(unclear.length === 0 ? [] : ['? no clear answer:\n']),
    ...unclear.map((one) => `    ${idOf(one.failure)}   ${ratesOf(one)}\n`),
    ...summary('- did not come again', missed),
    ...(survived.length + findings.length === 0 ? missed.slice(0, 1).flatMap(sentInstead) : []),
    ...(found.ofTest.length === 0 ? [] : [`- ${ofTestSaid}:\n`]),
    ...requestsOf(found.ofTest).map((request) => `    ${request}\n`),
    ...(accepted === 0 ? [] : [`- accepted: ${accepted}\n`]),
    ...listOf(`no time for ${counted(untried.length, 'failure')}, --time gives more`, untried),
    ...(fresh.length > 0 && similar.length > 0
      ? [`- ${notTried}; they get the time that is left when nothing is to mend\n`]
      : listOf(notTried, similar)),
  ].join('');
}

function listOf(what: string, failures: readonly Failure[]): readonly string[] {
  if (failures.length === 0) return [];
  const more = failures.length - listedMost;
  return [
    `- ${what}:\n`,
    ...failures.slice(0, listedMost).map((failure) => `    ${idOf(failure)}\n`),
    ...(more > 0 ? [`    and ${more} more, which -o json names\n`] : []),
  ];
}

/** For a name that is no longer that of a request, or was mistyped. */
function sentInstead({ failure, shown }: Outcome): readonly string[] {
  const sent = [
    ...new Set(shown.seen.flatMap(({ name, isSpared }) => (isSpared === true ? [] : name))),
  ];
  const near = sent
    .map((name) => ({ name, mistakes: typingMistakes(name, failure.name) }))
    .toSorted((a, b) => a.mistakes - b.mistakes);
  return near.length === 0
    ? []
    : ['  It sent:\n', ...near.slice(0, nearMost).map(({ name }) => `    ${name}\n`)];
}

function lineOfFinding({ outcome }: Finding): string {
  const { name } = outcome.failure;
  const of = name === '' ? '' : `: ${name}`;
  return `  ✗ ${wordsOf(outcome).short}${of}\n`;
}

function summary(what: string, outcomes: readonly Outcome[]): readonly string[] {
  if (outcomes.length === 0) return [];
  const counts = new Map<string, number>();
  for (const outcome of outcomes) {
    const { short } = wordsOf(outcome);
    counts.set(short, (counts.get(short) ?? 0) + 1);
  }
  return [`${what}: ${[...counts].map(([short, count]) => `${short} (${count})`).join(', ')}\n`];
}
