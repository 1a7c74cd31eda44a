// The summary at the end of a report. Each fault is counted in exactly one row, so the counts add up.
import { pluralize } from '@corral/kit';
import type { Category, ClassifiedOutcome, Outcome } from '../classifier/outcome.js';
import {
  hasEtcdTestRequests,
  isNew,
  listInconclusive,
  listOutcomes,
  listUntriedTestFaults,
} from '../findings/findings.js';
import type { Coverage, Findings, UntriedFault } from '../findings/findings.js';
import { describeSkippedChecks, getSkippedChecks } from '../findings/skipped-checks.js';
import { formatUserAgentAdvice } from '../kubernetes/user-agent.js';
import { categoryMarks, describeFailure, explainMissedFault, describeRates } from './wording.js';

export type TriedRow = {
  readonly category: Category | 'accepted' | 'inconclusive';
  readonly mark: string;
  /** The text after the number of faults, such as `survived`. */
  readonly label: string;
  readonly outcomes: readonly Outcome[];
  /** Returns the details of one outcome, if it has any. */
  readonly explain?: ((outcome: Outcome) => string | undefined) | undefined;
};

type UntriedRow = { readonly reason: string; readonly faults: readonly UntriedFault[] };

/** Groups the tried faults by their result. Empty rows are omitted. */
export function listTriedRows(result: Findings): readonly TriedRow[] {
  const marks = { ...categoryMarks, accepted: '-', inconclusive: '-' };
  const row = (
    category: TriedRow['category'],
    label: string,
    outcomes: readonly Outcome[] = [],
    explain?: TriedRow['explain'],
  ): TriedRow => ({ category, mark: marks[category], label, outcomes, explain });
  const findings = result.findings.filter(isNew);
  const toReview = result.toReview.filter(isNew);
  const accepted = [...result.findings, ...result.toReview].filter(({ isAccepted }) => isAccepted);
  const findingsLabel = `caused ${pluralize(findings.length, 'finding')}`;
  const toReviewLabel = `caused ${pluralize(toReview.length, 'run')} to review`;
  const propagated = 'propagated to the test (to report these as findings, add --strict)';
  const expected =
    "expected: the test observed the fault's own effect, or did not wait for the recovery";
  const unattributed = 'not counted: the request may come from the test code';
  return [
    row('finding', findingsLabel, findings.flatMap(listOutcomes)),
    row('to-review', toReviewLabel, toReview.flatMap(listOutcomes)),
    row('survived', 'survived', result.survived),
    row('passed-up', propagated, result.passedUp, ({ shown }) => describeFailure(shown)),
    row('expected', expected, result.expected, getRuleMessage),
    row('undecided', describeUndecided(result), result.undecided, getRuleMessage),
    row('accepted', 'accepted in corral-try.json', accepted.flatMap(listOutcomes)),
    row('inconclusive', 'inconclusive', listInconclusive(result), describeRates),
    row('skipped', 'without a result: the test skipped itself after the fault', result.skipped),
    row('missed', 'not injected', result.missed, explainMissedFault),
    row('unattributed', unattributed, result.unattributed),
    row('test-request', 'not counted: the request came from the test code', result.testRequests),
  ].filter(({ outcomes }) => outcomes.length > 0);
}

/** Groups the untried faults by the reason why they were not tried. Empty rows are omitted. */
export function listUntriedRows(result: Findings): readonly UntriedRow[] {
  const { findings, untried, similar, redundant = [], coverage } = result;
  const postponedNote = findings.some(isNew)
    ? ' (Corral tries these once the findings are fixed or accepted)'
    : '';
  return [
    { reason: describeEarlyEnd(coverage), faults: untried },
    { reason: `a similar request has priority${postponedNote}`, faults: similar },
    {
      reason:
        'the same kind of request had already propagated its error twice (--strict tries them)',
      faults: redundant,
    },
    {
      reason: 'the request seems to come from the test code',
      faults: listUntriedTestFaults(result),
    },
  ].filter(({ faults }) => faults.length > 0);
}

function describeUndecided({ undecided = [] }: Findings): string {
  const withSkips = undecided.filter((outcome) => getSkippedChecks(outcome).length > 0);
  const reasons = [
    ...(withSkips.length < undecided.length
      ? ['ended too early to tell whether the application recovers']
      : []),
    ...(withSkips.length > 0 ? ['some checks were skipped'] : []),
  ];
  return `undecided: the test passed, but ${reasons.join(', or ')}`;
}

/**
 * Returns the message of the rule that matched, and the skipped checks. An outcome that was built by a caller of the
 * API may have neither.
 */
function getRuleMessage(outcome: Outcome & Partial<ClassifiedOutcome>): string | undefined {
  const message = outcome.classification?.said;
  const skippedChecks = describeSkippedChecks(getSkippedChecks(outcome));
  return skippedChecks ? `${message} ${skippedChecks}.`.trimStart() : message;
}

export function describeEarlyEnd(coverage: Coverage | undefined): string {
  return coverage?.isInterrupted === true ? 'interrupted' : '--time ran out';
}

/** Returns the sentences about the tests that were covered and the time that the rest would take. */
export function describeCoverage(result: Findings): readonly string[] {
  const { coverage } = result;
  if (coverage === undefined) return [];
  return [describeTests(coverage), describeTime(result, coverage)].filter(
    (sentence) => sentence !== undefined,
  );
}

/**
 * Returns advice on how to tell the operator's requests from the test's: a sentence, followed by example code.
 * Returns nothing if the sender of every request was clear.
 */
export function formatSenderAdvice(
  result: Findings,
  command: readonly string[],
): readonly string[] {
  const { toReview, unattributed, ofTest, coverage } = result;
  if (hasEtcdTestRequests(result)) return [];
  const hasUnknownSender = toReview.some(({ ranking }) => ranking.evidence === 'unknown-sender');
  if (!hasUnknownSender && unattributed.length + ofTest.length === 0) return [];
  return formatUserAgentAdvice(coverage?.runner, command);
}

function describeTests(coverage: Coverage): string | undefined {
  const { runner, tests, faulted, idle, redundant = 0, unrun, setAside: exclusions } = coverage;
  if (runner === undefined) return undefined;
  const { withoutOperator = 0 } = coverage;
  const skipped = exclusions.filter(({ reason }) => reason === 'skipped').length;
  const others = Object.entries({
    'sent only requests whose errors other tests had propagated': redundant,
    'sent no requests, or only shared setup and cleanup requests': idle - withoutOperator,
    'in which no operator was detected': withoutOperator,
    'skipped by the test runner': skipped,
    excluded: exclusions.length - skipped,
    [`not run (${describeEarlyEnd(coverage)})`]: unrun.length,
  }).flatMap(([label, count]) => (count === 0 ? [] : `; ${count} ${label}`));
  return `Coverage: faults were injected into ${faulted} of ${pluralize(tests, 'test')}${others.join('')}.`;
}

function describeTime({ untried, similar }: Findings, coverage: Coverage): string | undefined {
  const { unrun, tests, spentMs, completeMs } = coverage;
  if (untried.length + similar.length + unrun.length === 0) return undefined;
  if (coverage.isInterrupted === true) return 'The search was interrupted before it finished.';
  if (unrun.length === tests) {
    return `A single run takes longer than the time limit of ${formatDuration(spentMs)}, and each fault needs its own run. Raise --time.`;
  }
  const estimate = `A complete search would take about ${formatDuration(completeMs)}`;
  if (untried.length + unrun.length === 0) {
    return `${estimate}, including the similar requests. --time sets the limit.`;
  }
  const caveat = similar.length > 0 ? ', not counting similar requests' : '';
  if (coverage.hasSelectedFaults === true) return `${estimate}${caveat}. Raise --time.`;
  return `${estimate}${caveat}. Raise --time, or split the search across machines with --shard.`;
}

function formatDuration(ms: number): string {
  const seconds = Math.ceil(ms / 1000);
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${(seconds / 3600).toFixed(1)} h`;
}
