// The result of `corral try` for people: each finding with the trace that proves it, and an account of the rest.
import { pluralize, editDistance } from '@corral/kit';
import { outcomesOf } from '../findings/findings.js';
import type { Finding, Findings } from '../findings/findings.js';
import { isFresh, judge } from '../findings/verdict.js';
import { isSuspect } from '../runs/examine.js';
import type { Outcome } from '../runs/examine.js';
import { listRequestIds } from '../runs/fault-id.js';
import {
  lineOfAside,
  sentenceOnCounts,
  sentenceOnTests,
  sentenceOnTime,
  whyUnfinished,
} from './coverage.js';
import { renderFinding, renderToReview } from './finding.js';
import {
  titleOf,
  ofTestSaid,
  passedUpSaid,
  ratesOf,
  senderAdviceOn,
  unattributedSaid,
  whyMissed,
} from './words.js';

/** More findings than fit on a screen begin with a list. */
const unlistedMost = 3;
const nearMost = 3;
const listedMost = 10;

/** See `Origin` for the last three. */
export function renderFindings(
  found: Findings,
  command: readonly string[],
  options: readonly string[] = [],
  variables: readonly string[] = [],
): string {
  const origin = { command, options, variables };
  const fresh = found.findings.filter(isFresh);
  const toReview = found.toReview.filter(isFresh).map((one) => renderToReview(one, origin));
  return [
    `${judge(found).said}\n`,
    ...(fresh.length > unlistedMost ? ['\n', ...fresh.map(lineOfFinding)] : []),
    ...fresh.map((finding) => `\n${renderFinding(finding, origin)}`),
    ...(toReview.length === 0
      ? []
      : ['\nTo review (once reviewed, --accept marks them as known):\n', ...toReview]),
    '\n',
    ...accountOf(found),
    ...senderAdviceOn(found, command).map((line, i) => `${i === 0 ? '' : '    '}${line}\n`),
  ].join('');
}

function accountOf(found: Findings): readonly string[] {
  const { findings, toReview, survived, passedUp, missed, untried, similar, coverage } = found;
  const accepted = [...findings, ...toReview].filter(({ isAccepted }) => isAccepted);
  const unclear = found.unclear.filter((one) => !isSuspect(one));
  const isRace = ({ failure, shown }: Outcome): boolean =>
    failure.kind === 'overtaken' && shown.seen.some(({ problem }) => problem !== undefined);
  const [died = [], absent = []] = [true, false].map((is) =>
    missed.filter(({ shown }) => (shown.code !== 0) === is),
  );
  const isNothing = survived.length + passedUp.length + findings.length + toReview.length === 0;
  const setAside = coverage?.setAside ?? [];
  const skipped = setAside.filter(({ reason }) => reason === 'skipped').length;
  const sentences = [
    sentenceOnCounts(found),
    coverage && sentenceOnTests(coverage),
    sentenceOnTime(found),
  ];
  return [
    ...summary('✓ survived', survived),
    ...(passedUp.length === 0 ? [] : [`↑ ${passedUpSaid(passedUp.length)}\n`]),
    ...listOf('? inconclusive', unclear, (one) => `${titleOf(one)}   ${ratesOf(one)}`),
    ...listOf(
      '- not injected, because the test failed first',
      died,
      (one) => `${titleOf(one)}   ${whyMissed(one)}`,
    ),
    ...summary(
      '- not injected, because the request was not sent or did not suit the fault',
      absent.filter((one) => !isRace(one)),
    ),
    ...summary(
      '- not injected, because no concurrent request used the same key',
      absent.filter(isRace),
    ),
    ...(isNothing ? missed.slice(0, 1).flatMap(sentInstead) : []),
    ...listOf(`- ${ofTestSaid}`, listRequestIds(found.ofTest), String),
    ...listOf(`- ${unattributedSaid}`, found.unattributed, titleOf),
    ...listOf('- accepted in corral-try.json', accepted.flatMap(outcomesOf), titleOf),
    ...listOf(
      '- excluded tests',
      setAside.filter(({ reason }) => reason !== 'skipped'),
      lineOfAside,
    ),
    ...(skipped === 0 ? [] : [`- skipped by the test runner: ${pluralize(skipped, 'test')}\n`]),
    ...listOf(
      `- ${pluralize(untried.length, 'fault')} not tried (${whyUnfinished(coverage)})`,
      untried,
      titleOf,
    ),
    ...(similar.length === 0
      ? []
      : [
          `- ${pluralize(similar.length, 'fault')} on similar requests not tried${findings.some(isFresh) ? ' (Corral tries these once the findings are fixed or accepted)' : ''}\n`,
        ]),
    ...sentences.flatMap((one) => (one === undefined ? [] : `${one}\n`)),
  ];
}

function listOf<T>(what: string, all: readonly T[], lineOf: (one: T) => string): readonly string[] {
  if (all.length === 0) return [];
  const more = all.length - listedMost;
  return [
    `${what}:\n`,
    ...all.slice(0, listedMost).map((one) => `    ${lineOf(one)}\n`),
    ...(more > 0 ? [`    and ${more} more (-o json lists all)\n`] : []),
  ];
}

/** For a name that is no longer that of a request, or was mistyped. */
function sentInstead({ failure, shown }: Outcome): readonly string[] {
  const sent = [
    ...new Set(shown.seen.flatMap(({ name, isSpared }) => (isSpared === true ? [] : name))),
  ];
  const near = sent
    .map((name) => ({ name, mistakes: editDistance(name, failure.name) }))
    .toSorted((a, b) => a.mistakes - b.mistakes);
  const heading =
    near.length > nearMost
      ? `The ${nearMost} closest matches among the ${near.length} different requests that were sent`
      : 'Requests that were sent';
  return near.length === 0
    ? []
    : [`  ${heading}:\n`, ...near.slice(0, nearMost).map(({ name }) => `    ${name}\n`)];
}

function lineOfFinding({ outcome }: Finding): string {
  const { name, kind } = outcome.failure;
  const { test } = outcome.shown;
  return `  ✗ ${test === undefined ? '' : `${test}: `}${kind}${name === '' ? '' : `: ${name}`}\n`;
}

function summary(what: string, outcomes: readonly Outcome[]): readonly string[] {
  if (outcomes.length === 0) return [];
  const counts = new Map<string, number>();
  for (const { failure } of outcomes) counts.set(failure.kind, (counts.get(failure.kind) ?? 0) + 1);
  return [`${what}: ${[...counts].map(([kind, count]) => `${kind} (${count})`).join(', ')}\n`];
}
