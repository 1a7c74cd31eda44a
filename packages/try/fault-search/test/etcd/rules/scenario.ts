// Classifies a scripted run with all etcd rules at once, so that the tests also cover which rule
// takes precedence. The tests of a rule's exact conditions apply that rule alone.
import { classify } from '../../../src/classifier/classify.js';
import type { Diagnosis, Evidence, FollowUp, Rule } from '../../../src/classifier/rule.js';
import { etcdRules } from '../../../src/etcd/rules/index.js';
import type { TestFailure } from '../../../src/runners/runner.js';
import { formatFaultId } from '../../../src/runs/fault-id.js';
import type { TestRun } from '../../../src/runs/test-run.js';
import { recordRun } from '../scripted-run.js';
import type { RunScript } from '../scripted-run.js';

export type Scenario = RunScript & {
  readonly baseline: string | RunScript;
  /** A rerun with the same fault, in which the test was paused to give the application more time. */
  readonly longerRun?: RunScript;
  /** Further runs with the fault, in which the test is not held. */
  readonly reruns?: readonly RunScript[];
  /** The trace of a held run without a fault. */
  readonly heldControl?: string;
  /** A run of the same test with a different fault. Some rules request one for comparison. */
  readonly comparisonRun?: RunScript;
  readonly isSelected?: boolean;
  readonly isStrict?: boolean;
  /** The traces of the further baseline runs. Default: one more run like `baseline`. */
  readonly otherBaselines?: readonly string[];
};

/** A row of a table of tests: the expected result, a description, and how the scenario differs from the table's. */
export type Case = [expected: string, description: string, changes: Partial<Scenario>];

export type ScenarioResult = {
  /**
   * The category and the rule's name, such as `finding leaked-lock`. If no rule matched, only the
   * category.
   */
  readonly verdict: string;
  /** The requests that prove the verdict, each followed by its label in parentheses. */
  readonly proof: readonly string[];
  /**
   * The extra run that the rule needs before it can decide. Routine reruns that only confirm a
   * failure are omitted.
   */
  readonly next: FollowUp | undefined;
  /** Each skipped check as `RULE: REASON`. Undefined if there are none. */
  readonly skippedChecks: readonly string[] | undefined;
};

export const injectedError: TestFailure = {
  kind: 'error',
  origin: 'application',
  message: 'rpc error: code = Unavailable desc = connection reset (injected by corral)',
  file: 'app_test.go',
  line: 20,
};
export const wrongValue: TestFailure = {
  kind: 'assertion',
  message: 'expected 2, got 1',
  file: 'app_test.go',
  line: 30,
};
export const timeout: TestFailure = { kind: 'timeout', message: 'Timeout of 2000ms exceeded' };

/** The fields of a run that hung and was killed before the test runner reported a result. */
export const killed: Partial<TestRun> = { code: 137, isHung: true, result: { status: 'not-run' } };
/** The fields of a failed run whose command does not use a known test runner. */
export const failedCommand: Partial<TestRun> = { code: 1, result: undefined, test: undefined };

export function classifyRun(scenario: Scenario): ScenarioResult {
  const evidence = createEvidence(scenario);
  const { run } = evidence;
  if (run.failure === undefined) throw new Error('the trace has no fault');
  const tallies = { all: { total: 2, failed: 0 }, controls: { total: 0, failed: 0 } };
  const { outcome, next } = classify(run.failure, evidence, etcdRules, tallies);
  const { rank: category, evidence: rule, proof = [], skippedChecks } = outcome.classification;
  const verdict = rule === category ? category : `${category} ${rule}`;
  return {
    // Reports print the category `passed-up` as "propagated", so the tests use that word too.
    verdict: verdict.replace('passed-up', 'propagated'),
    proof: proof.map(({ request, label }) => `${request.text} (${label})`),
    // `isUrgent` marks a run that a rule needs for its decision, as opposed to a routine rerun.
    next: next?.isUrgent === true ? next : undefined,
    skippedChecks: skippedChecks?.map((check) => `${check.rule}: ${check.reason}`),
  };
}

export function checkRule(rule: Rule, scenario: Scenario): Diagnosis | undefined {
  return rule.check(createEvidence(scenario));
}

/** Returns the category that one rule gives the run, or else `skipped` or `no match`. */
export function categorize(rule: Rule, scenario: Scenario): string {
  const diagnosis = checkRule(rule, scenario);
  if (diagnosis === undefined) return 'no match';
  return diagnosis.missingEvidence === undefined ? diagnosis.category : 'skipped';
}

/** Returns how long the rule asks to hold the test in a rerun, if it does. */
export function getHoldMs(rule: Rule, scenario: Scenario): number | undefined {
  const next = checkRule(rule, scenario)?.next;
  return next?.purpose === 'repetition' ? next.hold?.maxMs : undefined;
}

function createEvidence(scenario: Scenario): Evidence {
  const { baseline: script, longerRun, comparisonRun, isStrict = false } = scenario;
  const baseline = recordRun(typeof script === 'string' ? { trace: script } : script);
  const record = (faulted: RunScript): TestRun => ({ ...recordRun(faulted), baseline });
  const run = record(scenario);
  const comparison = comparisonRun && record(comparisonRun);
  const comparisonFaultId = comparison?.failure && formatFaultId(comparison.failure);
  return {
    run,
    baselines: [
      baseline,
      ...(scenario.otherBaselines?.map((trace) => recordRun({ trace })) ?? [baseline]),
    ],
    repetitions: [
      ...(longerRun === undefined ? [] : [{ ...record(longerRun), isHeld: true }]),
      ...(scenario.reruns ?? []).map((rerun) => record(rerun)),
    ],
    heldControl:
      scenario.heldControl === undefined ? undefined : recordRun({ trace: scenario.heldControl }),
    findProbe: (fault) => (formatFaultId(fault) === comparisonFaultId ? comparison : undefined),
    isSelected: scenario.isSelected ?? false,
    isStrict,
  };
}
