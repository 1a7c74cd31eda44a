// The interface of a rule, which classifies the runs with one fault. A rule is a pure function. If it needs
// another run to decide, it requests that run in its result. It is called again once the run has been made.
import type { RecordedRequest, RequestFault } from '@corral/fault-proxy';
import type { Pause } from '@corral/fault-proxy/kubernetes';
import type { MissingObservation } from '@corral/kit';
import type { Hold } from '../runs/test-environment.js';
import type { TestRun } from '../runs/test-run.js';
import type { Category, Difference, Proof, SkippedCheck } from './outcome.js';

export type Rule = {
  /** The name of the rule. It appears in reports, and as `evidence` in the JSON. */
  readonly name: string;
  /** Returns undefined if the rule does not apply. */
  check(evidence: Evidence): Diagnosis | undefined;
};

/** Everything that a rule may know about one fault in one test. */
export type Evidence = {
  /** The first run with the fault. */
  readonly run: TestRun;
  /** The later runs with the same fault. This includes runs in which the test was delayed (see `Pause` and `Hold`). */
  readonly repetitions: readonly TestRun[];
  /** The test's runs without a fault. A failed run is only included if Corral paused the test in it. */
  readonly baselines: readonly TestRun[];
  /** The run without a fault in which the test was held, if a rule has requested one. */
  readonly heldControl?: TestRun | undefined;
  /**
   * Looks up the run in which the same test got the given fault, so that the rule can compare two faults. If there
   * is no such run yet, the rule must request one through `Diagnosis.next`.
   */
  readonly findProbe: (fault: RequestFault) => TestRun | undefined;
  /** Whether the user selected this fault with `--only`. */
  readonly isSelected: boolean;
  /** Whether every failed test is a finding, as with `--strict` and `--only`. */
  readonly isStrict: boolean;
};

export type Diagnosis = {
  readonly category: Category;
  /** One or two sentences for the user. */
  readonly message: string;
  readonly advice?: string;
  readonly proof?: readonly Proof[];
  /**
   * An identifier for the bug. The same bug always gets the same identifier, whichever test or fault found it.
   * Outcomes of another rule or another line of the application are still reported separately.
   */
  readonly cause?: string;
  /** The run that shows the problem best. Default: the first run with the fault. */
  readonly run?: TestRun;
  readonly differences?: readonly Difference[];
  /**
   * The checks that were skipped because their data is missing. If there are any, a run that passed gets the
   * category `undecided`.
   */
  readonly skippedChecks?: readonly SkippedCheck[] | undefined;
  /**
   * Why the rule could not make its check. `skipCheck` sets this field, and `applyRules` then continues with the
   * next rule.
   */
  readonly missingEvidence?: MissingObservation;
  /** The number of runs with the fault that show the problem. Only used if the first run passed. Default: 1. */
  readonly occurrences?: number;
  /**
   * Whether the fault may have hit a request from the test code instead of the application. If so, `--strict` does
   * not turn the failed run into a finding.
   */
  readonly isSenderInDoubt?: boolean;
  /**
   * The requests through which the fault's error could have reached calling code. By default, these are the
   * requests that failed because of the fault.
   */
  readonly errorSources?: readonly (RecordedRequest | undefined)[];
  /** Whether one run proves the bug, so that no repetition has to confirm it. */
  readonly isProven?: boolean;
  /** The run that the rule needs next. Until then, the diagnosis is provisional. */
  readonly next?: FollowUp | undefined;
  /**
   * A follow-up run for strict mode, where the failed test is a finding in any case. The run can only change
   * which rule is named in the report, so it is made after the finding has been confirmed.
   */
  readonly refinement?: FollowUp;
};

/**
 * A further run that is needed to classify a fault.
 * - `repetition`: a run with the same fault.
 * - `control`: a run without a fault.
 * - `probe`: a run with a different fault, for comparison.
 */
export type FollowUp = (
  | { readonly purpose: 'repetition'; readonly pause?: Pause; readonly hold?: Hold }
  | { readonly purpose: 'control'; readonly pause?: Pause; readonly hold?: Hold }
  | { readonly purpose: 'probe'; readonly fault: RequestFault }
) & {
  /** Whether to make this run before trying any new fault. Other follow-up runs wait until there is time. */
  readonly isUrgent?: boolean;
};

export type RuleMatch = Diagnosis & { readonly rule: string };

/**
 * Creates the diagnosis for a rule that might apply, but cannot tell because the data that it needs was not
 * recorded.
 */
export function skipCheck(missingEvidence: MissingObservation): Diagnosis {
  const message = 'Corral lacks the evidence for a check.';
  return { category: 'undecided', message, missingEvidence };
}

/**
 * Returns the diagnosis of the first rule that applies, with the checks that were skipped before it. If no rule
 * applies but a check was skipped, a passed run is undecided. For a failed run, the result is then undefined.
 */
export function applyRules(rules: readonly Rule[], evidence: Evidence): RuleMatch | undefined {
  const skippedChecks: SkippedCheck[] = [];
  let firstSkip: RuleMatch | undefined;
  for (const rule of rules) {
    const diagnosis = rule.check(evidence);
    if (diagnosis === undefined) continue;
    const match = { ...diagnosis, rule: rule.name };
    if (match.missingEvidence === undefined) {
      skippedChecks.push(...(match.skippedChecks ?? []));
      return skippedChecks.length === 0 ? match : { ...match, skippedChecks };
    }
    skippedChecks.push({ rule: rule.name, reason: match.missingEvidence.reason });
    firstSkip ??= match;
  }
  return firstSkip && evidence.run.code === 0 ? { ...firstSkip, skippedChecks } : undefined;
}
