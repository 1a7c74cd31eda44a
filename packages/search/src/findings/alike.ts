// Which failed runs are one finding.
import { masked } from '../plan/shapes.js';
import { isSilent } from '../runs/examine.js';
import type { Outcome } from '../runs/examine.js';
import { formatFaultId } from '../runs/fault-id.js';
import { assertionOf, placeOf } from './assertion.js';
import type { Ranker } from './rank.js';

const valueMost = 24;

/** What a run has in common with others of its finding. */
export type Symptoms = {
  readonly test: string | undefined;
  /** Undefined where the test has passed. */
  readonly assertion: string | undefined;
  /** Undefined where the data shows nothing. */
  readonly data: string | undefined;
};

/** The first of each group stands for it. */
export function groupsOf(
  outcomes: readonly Outcome[],
  rank: Ranker,
): readonly (readonly [Outcome, ...Outcome[]])[] {
  const groups: { readonly symptoms: Symptoms; readonly all: [Outcome, ...Outcome[]] }[] = [];
  for (const outcome of outcomes) {
    const symptoms = symptomsOf(outcome, rank);
    const group = groups.find((one) => areAlike(one.symptoms, symptoms));
    if (group === undefined) groups.push({ symptoms, all: [outcome] });
    else group.all.push(outcome);
  }
  return groups.map(({ all }) => all);
}

/** One bug leaves the same wrong data in many tests. Two assertions of one test are two bugs, whatever the data. */
export function areAlike(one: Symptoms, other: Symptoms): boolean {
  const haveFailed = one.assertion !== undefined && other.assertion !== undefined;
  if (haveFailed && one.test === other.test) return one.assertion === other.assertion;
  return one.data !== undefined && one.data === other.data;
}

export function symptomsOf(outcome: Outcome, ranker: Ranker): Symptoms {
  const { shown, verdict, differences = [] } = outcome;
  const { rank, evidence } = ranker(outcome);
  const major = differences.filter(({ isMinor }) => !isMinor);
  const telling = major.length > 0 ? major : differences;
  // A long value is a message, which names the request that failed.
  const keys = telling
    .map(({ key, actual }) => (actual.length > valueMost ? key : `${key} ${masked(actual)}`))
    .toSorted();
  // Until it is proven, the application may just be late.
  const isVague =
    verdict !== 'broken' && rank === 'finding' && telling.every(({ isLagging }) => isLagging);
  const kind = rank === 'finding' ? rank : evidence;
  return {
    test: shown.test,
    assertion: isSilent(outcome) ? undefined : `${evidence}\n${assertionIn(outcome)}`,
    data: keys.length === 0 || isVague ? undefined : [kind, ...new Set(keys)].join('\n'),
  };
}

function assertionIn({ failure, shown }: Outcome): string {
  const assertion = assertionOf(shown);
  const { tests, message, line } = assertion;
  // A run that hangs or says nothing has no assertion to compare.
  const isMute = message.length === 0 || (shown.isHung && !shown.result?.failure);
  const what = isMute ? [formatFaultId(failure)] : line === undefined ? message.map(masked) : [];
  return [...tests, placeOf(assertion), ...what].join('\n');
}
