// Classifies one fault in one test: applies the protocol's rules, and checks that the fault is the
// cause. The result depends only on the arguments, not on what else the search has tried.
import type { RequestFault } from '@corral/fault-proxy';
import { wasFaultInjected } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import type { Category, ClassifiedOutcome, Outcome } from './outcome.js';
import { applyRules } from './rule.js';
import type { Evidence, FollowUp, Rule, RuleMatch } from './rule.js';
import { isConfirmed, planConfirmation } from './statistics.js';
import type { RunCounts, Tally } from './statistics.js';

type BaselineTallies = {
  /** All baseline runs of the test. */
  readonly all: Tally;
  /** The runs without a fault that were made to check that this fault causes the failure. */
  readonly controls: Tally;
};

export type Assessment = {
  readonly outcome: ClassifiedOutcome;
  /** The run that would make the outcome more certain. Undefined if the outcome is final. */
  readonly next: FollowUp | undefined;
};

const strictNote = 'Only --only and --strict report this as a finding.';

/** The fallback rule, which reports a finding for any failed test that the protocol's rules do not explain. */
const testFailed: Rule = {
  name: 'test-failed',
  check: ({ run }) => (run.code === 0 ? undefined : { category: 'finding', message: '' }),
};

export function classify(
  fault: RequestFault,
  evidence: Evidence,
  rules: readonly Rule[],
  baselines: BaselineTallies,
): Assessment {
  const match = diagnose(evidence, rules);
  const { category, rule, message, advice, proof, cause, differences, skippedChecks } = match;
  const counts = {
    ...countOccurrences(match, evidence, rules),
    plainTries: baselines.all.total,
    plainFailed: baselines.all.failed,
  };
  const { verdict, next } = checkCause(match, evidence.run, counts, baselines.controls);
  const classification = {
    rank: category,
    evidence: rule,
    said: message,
    advice,
    proof,
    cause,
    skippedChecks,
  };
  const shown = match.run ?? evidence.run;
  return {
    outcome: { failure: fault, verdict, ...counts, shown, differences, classification },
    next,
  };
}

export function isReportable(category: Category): boolean {
  return category === 'finding' || category === 'to-review';
}

function diagnose(evidence: Evidence, rules: readonly Rule[]): RuleMatch {
  const { run, isStrict } = evidence;
  const unmatched = (category: Category): RuleMatch => ({ category, rule: category, message: '' });
  if (!wasFaultInjected(run)) return unmatched('missed');
  if (run.code === 0 && run.result?.status === 'skipped') return unmatched('skipped');
  if (run.code === 0 && run.result?.status === 'not-run') return unmatched('missed');
  const match = applyRules([...rules, testFailed], evidence) ?? unmatched('survived');
  if (run.code === 0 || match.category === 'finding' || match.isSenderInDoubt === true)
    return match;
  if (isStrict) return promoteToFinding(match);
  return match.category === 'undecided' ? { ...match, category: 'to-review' } : match;
}

/**
 * Turns the diagnosis of a failed run into a finding, for `--strict` and `--only`. If a specific rule has marked
 * the run for review, the finding keeps that rule's name, so that `--only` names the same rule as the full
 * search.
 */
function promoteToFinding(match: RuleMatch): RuleMatch {
  const { cause: _cause, ...withoutCause } = match;
  const message = `${match.message} ${strictNote}`;
  // Keep the rule's request for an urgent follow-up run, because that run may let the rule identify the bug.
  const next = match.next?.isUrgent === true ? match.next : undefined;
  const finding = { category: 'finding', message, next } as const;
  if (match.category !== 'to-review' && match.category !== 'undecided')
    return { ...finding, rule: 'test-failed', skippedChecks: match.skippedChecks };
  const isSpecific = match.rule !== 'unexplained' && match.refinement === undefined;
  return isSpecific
    ? { ...match, ...finding }
    : { ...withoutCause, ...finding, rule: 'test-failed' };
}

function countOccurrences(
  { category, occurrences = 1 }: RuleMatch,
  evidence: Evidence,
  rules: readonly Rule[],
): Pick<RunCounts, 'tries' | 'failed'> {
  const { run, repetitions, isStrict } = evidence;
  if (category === 'missed' || category === 'skipped') return { tries: 0, failed: 0 };
  if (run.code === 0) {
    const tries = 1 + repetitions.filter(({ isHeld }) => isHeld !== true).length;
    return { tries, failed: isReportable(category) ? occurrences : 0 };
  }
  // In a held run, Corral delays the end of the test. That may change the test's result, so the statistics leave
  // held runs out. In strict mode, they also leave out paused runs, whose only purpose there is to find out
  // which rule applies.
  const heldRuns = repetitions.filter(({ isHeld }) => isHeld === true);
  const counted = repetitions.filter(
    ({ isHeld, pause }) => isHeld !== true && !(isStrict && pause !== undefined),
  );
  const reproduces = (repetition: TestRun): boolean =>
    repetition.code !== 0 &&
    isReportable(diagnose({ ...evidence, run: repetition, repetitions: heldRuns }, rules).category);
  return { tries: 1 + counted.length, failed: 1 + counted.filter(reproduces).length };
}

function checkCause(
  { category, next, refinement, isProven = false }: RuleMatch,
  run: TestRun,
  counts: RunCounts,
  controls: Tally,
): Pick<Outcome, 'verdict'> & Pick<Assessment, 'next'> {
  if (category === 'missed' || category === 'skipped') return { verdict: 'missed', next };
  if (category === 'survived') return { verdict: 'survived', next };
  if (!isReportable(category) || next !== undefined) return { verdict: 'unclear', next };
  // Skip the statistical confirmation if the bug is proven or the test passed. The statistics apply only to
  // failed tests. For a passed test, the rule has already requested the repetitions that it needs.
  if (run.code === 0 || isProven) return { verdict: 'broken', next };
  const purpose = planConfirmation(counts, controls);
  return {
    verdict: isConfirmed(counts, controls) ? 'broken' : 'unclear',
    next: purpose === undefined ? refinement : { purpose },
  };
}
