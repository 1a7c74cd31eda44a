// The result of `corral try` for people: each finding with the trace that proves it.
import { counted, typingMistakes } from '@corral/kit';
import type { Finding, Findings } from '../findings/findings.js';
import type { Outcome } from '../runs/examine.js';
import { idOf } from '../runs/failure-id.js';
import { renderFinding } from './finding.js';
import { shortWords } from './words.js';

/** More findings than fit on a screen begin with a list. */
const unlistedMost = 3;
const nearMost = 3;

/** The result in a sentence. */
export function verdictSaid(found: Findings): string {
  const { findings, survived, unclear, missed, untried, failsAlone } = found;
  const fresh = findings.filter(({ isAccepted }) => !isAccepted);
  const count = (some: readonly Finding[]): number =>
    some.reduce((sum, { alike }) => sum + 1 + alike.length, 0);
  const [broken, tried] = [count(fresh), survived.length + count(findings)];
  const all = tried + unclear.length + missed.length + untried.length;
  if (broken > 0) {
    const breaks = broken === 1 ? 'breaks' : 'break';
    const ways = fresh.length < broken ? `, in ${counted(fresh.length, 'way')}` : '';
    return `${broken} of ${counted(tried, 'failure')} ${breaks} your program${ways}`;
  }
  if (tried === 0) return whyNothing(unclear.length, missed);
  return failsAlone
    ? 'Your tests fail by themselves now and then, and no order of requests explains that'
    : `Your program survived ${survivedOf(survived.length, all)}`;
}

export function renderFindings(
  found: Findings,
  command: readonly string[],
  /** Those of the command line that say what the cluster was. */
  options: readonly string[] = [],
): string {
  const { findings, survived, unclear, missed, untried, similar } = found;
  const fresh = findings.filter(({ isAccepted }) => !isAccepted);
  const accepted = findings.length - fresh.length;
  return [
    `${verdictSaid(found)}\n`,
    ...(fresh.length > unlistedMost ? ['\n', ...fresh.map(lineOfFinding)] : []),
    ...fresh.map((finding) => `\n${renderFinding(finding, command, options)}`),
    '\n',
    ...summary('✓ survived', survived),
    ...summary('? no clear answer, since it fails by itself, too', unclear),
    ...summary('- did not come again', missed),
    ...(survived.length + findings.length === 0 ? missed.slice(0, 1).flatMap(sentInstead) : []),
    ...(accepted === 0 ? [] : [`- accepted before: ${accepted}\n`]),
    ...(untried.length === 0
      ? []
      : [
          `- no time for ${counted(untried.length, 'failure')}, --time gives more:\n`,
          ...untried.map((failure) => `    ${idOf(failure)}\n`),
        ]),
    ...(similar.length === 0
      ? []
      : [`- not tried: ${counted(similar.length, 'failure')} like these\n`]),
  ].join('');
}

/** Those of which nothing is known are no reason for calm. */
function survivedOf(tried: number, all: number): string {
  if (tried < all) return `${tried} of ${all} failures`;
  return all === 1 ? 'the failure' : `all ${all} failures`;
}

function whyNothing(unclear: number, missed: readonly Outcome[]): string {
  if (unclear > 0) return 'No failure gave a clear answer';
  if (missed.length === 0) return 'No failure was tried';
  const isLonely = missed.every(({ shown }) => shown.seen.some(({ problem }) => problem));
  if (isLonely) return 'Nobody else wrote the keys of the request, so nothing was tried';
  return `Your program did not send the request${missed.length === 1 ? '' : 's'}, so nothing was tried`;
}

/** For a name that is no longer that of a request, or was mistyped. */
function sentInstead({ failure, shown }: Outcome): readonly string[] {
  const sent = [...new Set(shown.seen.map(({ name }) => name))];
  const near = sent
    .map((name) => ({ name, mistakes: typingMistakes(name, failure.name) }))
    .toSorted((a, b) => a.mistakes - b.mistakes);
  return near.length === 0
    ? []
    : ['  It sent:\n', ...near.slice(0, nearMost).map(({ name }) => `    ${name}\n`)];
}

function lineOfFinding({ outcome: { failure } }: Finding): string {
  const { name, kind } = failure;
  const of = kind === 'late-start' ? '' : `: ${name}`;
  return `  ✗ ${shortWords[kind]}${of}\n`;
}

function summary(what: string, outcomes: readonly Outcome[]): readonly string[] {
  if (outcomes.length === 0) return [];
  const counts = new Map<string, number>();
  for (const { failure } of outcomes) {
    const short = shortWords[failure.kind];
    counts.set(short, (counts.get(short) ?? 0) + 1);
  }
  return [`${what}: ${[...counts].map(([short, count]) => `${short} (${count})`).join(', ')}\n`];
}
