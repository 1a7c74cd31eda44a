// What a whole search has found.
import { classOf } from '@corral/witness';
import type { Failure } from '@corral/witness';
import type { Attempt } from '../runs/attempt.js';
import { givesUp } from '../runs/examine.js';
import type { Outcome } from '../runs/examine.js';
import { failedTests, reasonIn } from '../runners/output.js';
import { idOf } from '../runs/failure-id.js';

const lastRequests = 3;
const reasonMost = 10;

export type Finding = {
  readonly outcome: Outcome;
  /** Others that say the same. */
  readonly alike: readonly Outcome[];
  /** The program ends at the first error, and so fails with nearly every failure. */
  readonly givesUp: boolean;
  readonly isAccepted: boolean;
};

export type Findings = {
  readonly findings: readonly Finding[];
  readonly survived: readonly Outcome[];
  readonly unclear: readonly Outcome[];
  readonly missed: readonly Outcome[];
  /** There was no time for them. */
  readonly untried: readonly Failure[];
  /** The same for requests like those that were tried. */
  readonly similar: readonly Failure[];
  /** They would have hit requests that the test itself sent. */
  readonly ofTest: readonly Failure[];
  /** The command fails now and then without any failure. */
  readonly failsAlone: boolean;
  /** Each ended the search on one stage. */
  readonly problems: readonly Error[];
  /** A run without a failure, to compare with. */
  readonly plain?: Attempt;
};

export function findingsOf(
  outcomes: readonly Outcome[],
  untried: readonly Failure[],
  accepted: ReadonlySet<string>,
  {
    similar = [],
    ofTest = [],
    failsAlone = false,
    problems = [],
    plain,
  }: Partial<Pick<Findings, 'similar' | 'ofTest' | 'failsAlone' | 'problems' | 'plain'>> = {},
): Findings {
  const of = (verdict: Outcome['verdict']): readonly Outcome[] =>
    outcomes.filter((one) => one.verdict === verdict);
  const broken = of('broken');
  const surrenders = surrendersOf(broken);
  const isFolded = surrenders.length > 1;
  const others = isFolded ? broken.filter((one) => !surrenders.includes(one)) : broken;
  const groups = [...sameEnds(others), ...(isFolded ? [surrenders] : [])];
  const isAccepted = (outcome: Outcome): boolean =>
    accepted.has(idOf(outcome.failure)) || accepted.has(bugOf(outcome));
  return {
    findings: groups.flatMap((group) => {
      const [outcome, ...alike] = group;
      if (outcome === undefined) return [];
      const givesUp = group === surrenders;
      return [{ outcome, alike, givesUp, isAccepted: group.every(isAccepted) }];
    }),
    survived: of('survived'),
    unclear: of('unclear'),
    missed: of('missed'),
    untried,
    similar,
    ofTest,
    failsAlone,
    problems,
    ...(plain && { plain }),
  };
}

/** One bug often shows with several failures: then the same tests fail, after the same last requests. */
function sameEnds(outcomes: readonly Outcome[]): readonly (readonly Outcome[])[] {
  const groups = new Map<string, Outcome[]>();
  for (const outcome of outcomes) {
    const end = endOf(outcome);
    groups.set(end, [...(groups.get(end) ?? []), outcome]);
  }
  return [...groups.values()];
}

function endOf({ failure, shown: { output, seen } }: Outcome): string {
  const lines = output.map(({ text }) => text);
  const tests = failedTests(lines).toSorted();
  // Numbers in it are times, mostly.
  const reason = reasonIn(lines, reasonMost).map((line) => line.replace(/\d+/g, '*'));
  const hit = seen.find((one) => one.failure !== undefined);
  if (hit === undefined || tests.length + reason.length === 0) return idOf(failure);
  const last = seen.slice(-lastRequests);
  // What follows from the failure at once is no end of its own: there the request itself has to be alike.
  if (last.length < lastRequests || last.some((one) => one.failure !== undefined)) {
    return [...tests, ...reason, classOf(hit)].join('\n');
  }
  const requests = last.map((one) => `${classOf(one)}: ${one.answer}`).toSorted();
  return [...(tests.length > 0 ? tests : reason), ...requests].join('\n');
}

/**
 * The tests that fail, and the class of the request: with a race, one bug shows at another request each time. Without
 * names of tests it is the failure itself.
 */
export function bugOf({ failure, shown: { output, seen } }: Outcome): string {
  const tests = failedTests(output.map(({ text }) => text));
  const hit = seen.find((one) => one.failure !== undefined);
  return tests.length === 0 || hit === undefined
    ? idOf(failure)
    : `${tests.toSorted().join(', ')}: ${classOf(hit)}`;
}

/** Those that say the same: of a program that gives up when the leader dies, but at no other failure, those alone. */
function surrendersOf(broken: readonly Outcome[]): readonly Outcome[] {
  const surrenders = broken.filter(givesUp);
  const isDeath = ({ failure }: Outcome): boolean => failure.kind === 'leader-killed';
  if (surrenders.filter((one) => !isDeath(one)).length > 1) return surrenders;
  return broken.filter((one) => isDeath(one) && one.shown.seen.at(-1)?.failure !== undefined);
}
