// The result of a search: its outcomes by category, with findings grouped by their cause.
import type { RequestFault } from '@corral/fault-proxy';
import { passedWithDifferences } from '../classifier/outcome.js';
import type {
  Category,
  Classification,
  ClassifiedOutcome,
  Outcome,
} from '../classifier/outcome.js';
import { isSuspect } from '../classifier/statistics.js';
import type { TestRun } from '../runs/test-run.js';
import type { Exclusion } from '../state/test-state.js';
import { isAccepted } from './accepted-entries.js';
import { groupByCause } from './causes.js';

/** A group of outcomes with the same cause. This type is also used for suspicious runs that need manual review. */
export type Finding = {
  /** The outcome that represents the group. */
  readonly outcome: Outcome;
  /** The other outcomes of the group. */
  readonly alike: readonly Outcome[];
  readonly ranking: Classification;
  readonly isAccepted: boolean;
};

/** A fault that was not tried. `test` is undefined if the whole command runs as a single test. */
export type UntriedFault = RequestFault & { readonly test?: string | undefined };

export type Coverage = {
  /** The name of the test runner. Undefined if the whole command ran as a single test. */
  readonly runner: string | undefined;
  /** Whether the counts describe only one shard. */
  readonly isShard: boolean;
  /** Whether the user selected the faults with `--only`. That flag cannot be combined with `--shard`. */
  readonly hasSelectedFaults?: boolean;
  readonly tests: number;
  /** The number of tests that a fault was injected into. */
  readonly faulted: number;
  /** The number of passing tests that send no requests, apart from the setup and cleanup that the tests share. */
  readonly idle: number;
  /** The number of `idle` tests that sent requests, but in which no operator was detected. */
  readonly withoutOperator?: number;
  /**
   * The number of tests that got no fault because all their faults were skipped as redundant. These tests count as
   * covered.
   */
  readonly redundant?: number;
  /** The tests whose baseline run had not finished when time ran out. */
  readonly unrun: readonly (string | undefined)[];
  /** The excluded tests. */
  readonly setAside: readonly Exclusion[];
  /** The number of faults that were tried, whatever their outcome. The progress output shows the same number. */
  readonly tried?: number;
  /** Whether the user stopped the search, in which case more time would not have helped. */
  readonly isInterrupted?: boolean;
  readonly spentMs: number;
  /**
   * The estimated duration of a complete search. The estimate leaves out the low-priority faults on similar
   * requests, until all other faults have been tried.
   */
  readonly completeMs: number;
};

export type Findings = {
  readonly findings: readonly Finding[];
  /** The suspicious runs that the user should review, with the most likely bugs first. */
  readonly toReview: readonly Finding[];
  /** The outcomes in which the test failed with the injected error. */
  readonly passedUp: readonly Outcome[];
  /**
   * The outcomes in which the test failed for a harmless reason: it observed the direct effect of the fault, or
   * it did not wait for the application to recover.
   */
  readonly expected?: readonly Outcome[];
  readonly survived: readonly Outcome[];
  /**
   * The outcomes in which the test passed, but a rule could not decide, because the test ended too early or the
   * rule's data was missing.
   */
  readonly undecided?: readonly Outcome[];
  /** The outcomes in which the test skipped itself after the fault. */
  readonly skipped?: readonly Outcome[];
  /** The outcomes in which the test passed, but the faulted request may have come from the test code. */
  readonly unattributed: readonly Outcome[];
  /**
   * The outcomes whose runs do not prove that the fault caused the failure. If the runs at least suggest it, the
   * outcome is also in `toReview`.
   */
  readonly unclear: readonly Outcome[];
  /** The outcomes in which the fault was not injected. */
  readonly missed: readonly Outcome[];
  /** The faults for which there was no time. */
  readonly untried: readonly UntriedFault[];
  /** The faults that were not tried because a fault on a similar request had priority. */
  readonly similar: readonly UntriedFault[];
  /**
   * The faults that were skipped because they would most likely repeat a known result. Two faults on the same kind
   * of request had already propagated their error to the test.
   */
  readonly redundant?: readonly UntriedFault[];
  /** The faults on requests that seem to come from the test code, whether they were tried or not. */
  readonly ofTest: readonly RequestFault[];
  /** The outcomes of the faults in `ofTest` that were tried. */
  readonly testRequests?: readonly Outcome[];
  /** Whether all tests that got faults are flaky: they sometimes fail without a fault too. */
  readonly failsAlone: boolean;
  /** The errors that occurred in test environments. Each error stopped the search in its environment. */
  readonly problems: readonly Error[];
  /**
   * The default baseline run, which has no fault. Reports use it for comparison if a run with a fault has no
   * `baseline` of its own.
   */
  readonly plain?: TestRun;
  readonly coverage?: Coverage;
};

/** These rules report that the test failed, but cannot say why. Their runs come last in the list of runs to review. */
const unspecificRules = new Set(['timed-out', 'short-wait', 'unknown-sender', 'unexplained']);

/**
 * Sorts the outcomes into the categories of the final result. `outcomes` has one element for each fault that was
 * tried. `details` has the fields that do not follow from the outcomes, such as the coverage.
 */
export function collectFindings(
  outcomes: readonly ClassifiedOutcome[],
  accepted: ReadonlySet<string>,
  details: Partial<Findings> = {},
): Findings {
  const select = (...categories: Category[]): readonly ClassifiedOutcome[] =>
    outcomes.filter(({ classification }) => categories.includes(classification.rank));
  const reportable = select('finding', 'to-review');
  const groups = groupOutcomes(reportable, accepted);
  const findings = groups.filter(({ ranking }) => ranking.rank === 'finding');
  const confirmed = new Set(findings.flatMap(listOutcomes));
  const testRequests = select('test-request');
  return {
    untried: [],
    similar: [],
    redundant: [],
    failsAlone: false,
    problems: [],
    ...details,
    findings,
    toReview: groups.filter(({ ranking }) => ranking.rank === 'to-review').sort(compareForReview),
    passedUp: select('passed-up'),
    expected: select('expected'),
    survived: select('survived'),
    undecided: select('undecided'),
    skipped: select('skipped'),
    unattributed: select('unattributed'),
    unclear: reportable.filter((outcome) => !isConfirmed(outcome) && !confirmed.has(outcome)),
    missed: select('missed'),
    ofTest: [...testRequests.map(({ failure }) => failure), ...(details.ofTest ?? [])],
    testRequests,
  };
}

export function listOutcomes({ outcome, alike }: Finding): readonly Outcome[] {
  return [outcome, ...alike];
}

export function isNew(finding: Finding): boolean {
  return !finding.isAccepted;
}

/** Returns the outcomes in `unclear` that do not also appear in `toReview`. */
export function listInconclusive({ unclear, toReview }: Findings): readonly Outcome[] {
  const outcomesToReview = new Set(toReview.flatMap(listOutcomes));
  return unclear.filter((outcome) => !outcomesToReview.has(outcome));
}

/** Returns the faults that target requests from the test code and were never tried. */
export function listUntriedTestFaults({
  ofTest,
  testRequests = [],
}: Findings): readonly RequestFault[] {
  return ofTest.slice(testRequests.length);
}

export function hasEtcdTestRequests({ testRequests = [] }: Findings): boolean {
  return testRequests.some(({ shown }) => shown.protocol === 'etcd');
}

function groupOutcomes(
  outcomes: readonly ClassifiedOutcome[],
  accepted: ReadonlySet<string>,
): readonly Finding[] {
  // Sort the strongest evidence first, because the first outcome of a group represents the group. If that outcome
  // is confirmed, the whole group counts as confirmed.
  const credible = outcomes.filter(isCredible).sort((a, b) => rateEvidence(b) - rateEvidence(a));
  // Also group the outcomes whose test passed and whose Kubernetes objects differed in too few runs to be
  // credible. They are only reported as part of a finding with the same cause.
  const rare = outcomes.filter((outcome) => passedWithDifferences(outcome) && !isCredible(outcome));
  return groupByCause([...credible, ...rare])
    .filter(([first]) => isCredible(first))
    .map(([outcome, ...others]) => {
      const ranking = classifyGroup(outcome);
      const alike = ranking.rank === 'finding' ? others : others.filter(isCredible);
      // The group is accepted if the user has accepted each member that has the same category as its first outcome.
      // For example, a suspicious run in a finding's group needs no entry of its own in corral-try.json.
      const areAccepted = [outcome, ...alike]
        .filter(({ classification }) => classification.rank === outcome.classification.rank)
        .every((member) => isAccepted(accepted, member));
      return { outcome, alike, ranking, isAccepted: areAccepted };
    });
}

function isConfirmed({ verdict }: Outcome): boolean {
  return verdict === 'broken';
}

/**
 * Whether an outcome is worth reporting. If the test passed but its requests look suspicious, no confirmation by
 * repeated runs is needed.
 */
function isCredible(outcome: Outcome): boolean {
  const isTraceOnly = outcome.shown.code === 0 && !passedWithDifferences(outcome);
  // Do not trust a difference in the Kubernetes objects that appeared in only one passing run, because it is
  // usually caused by the timing of that run.
  const isSeenOnce = passedWithDifferences(outcome) && outcome.failed === 1;
  return isConfirmed(outcome) || isTraceOnly || (!isSeenOnce && isSuspect(outcome));
}

function rateEvidence(outcome: ClassifiedOutcome): number {
  const { rank: category, evidence: rule, proof = [] } = outcome.classification;
  const specificity = proof.length > 0 ? 2 : Number(rule !== 'test-failed');
  const certainty = isConfirmed(outcome) ? 1 + Number(category === 'finding') : 0;
  return 3 * certainty + specificity;
}

function classifyGroup(outcome: ClassifiedOutcome): Classification {
  const { classification } = outcome;
  const { rank: category, evidence: rule, said: message } = classification;
  if (category !== 'finding' || isConfirmed(outcome)) return classification;
  const caveat = `This looks like a bug (${rule}), but there were too few runs to confirm that the fault is the cause.`;
  return {
    ...classification,
    rank: 'to-review',
    evidence: 'unconfirmed',
    said: `${message} ${caveat}`.trimStart(),
  };
}

function compareForReview(a: Finding, b: Finding): number {
  const isUnspecific = ({ ranking }: Finding): number =>
    Number(unspecificRules.has(ranking.evidence));
  return isUnspecific(a) - isUnspecific(b) || b.alike.length - a.alike.length;
}
