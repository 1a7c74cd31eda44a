// The interface of a rule. A rule is a pure function: if it needs another run to decide, it asks
// for that run in its result, and is called again once the run is in the evidence.
import type { RequestFault } from '@corral/witness';
import type { Pause } from '@corral/witness/kubernetes';
import type { Hold } from '../runs/test-environment.js';
import type { TestRun } from '../runs/test-run.js';
import type { Category, Difference, Proof } from './outcome.js';

export type Rule = {
  /** Appears in reports, and as `evidence` in the JSON. */
  readonly name: string;
  /** Returns undefined if the rule does not apply. */
  check(evidence: Evidence): Diagnosis | undefined;
};

/** Everything that a rule may know about one fault in one test. */
export type Evidence = {
  /** The first run with the fault. */
  readonly run: TestRun;
  /** The later runs that got the same fault, including paused and held ones. */
  readonly repetitions: readonly TestRun[];
  /** The test's runs without a fault that passed or were paused. */
  readonly baselines: readonly TestRun[];
  /** Returns the test's run with another fault. A rule that calls this must ask for a missing run. */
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
  /** Identifies the bug across tests, faults and rules. */
  readonly cause?: string;
  /** The run that shows the harm best. Default: the first one. */
  readonly run?: TestRun;
  readonly differences?: readonly Difference[];
  /** If the first run passed: how many runs with the fault show the harm. Default: 1. */
  readonly occurrences?: number;
  /** Keeps the category of a failed run under `--strict`, because the application may not have got the fault. */
  readonly isSenderInDoubt?: boolean;
  /** The run that the rule needs next. Until then, the diagnosis is provisional. */
  readonly next?: FollowUp | undefined;
};

export type FollowUp = (
  | { readonly purpose: 'repetition'; readonly pause?: Pause; readonly hold?: Hold }
  | { readonly purpose: 'control'; readonly pause?: Pause }
  | { readonly purpose: 'probe'; readonly fault: RequestFault }
) & {
  /** An urgent run comes before any new fault. Others wait until there is time for confirmations. */
  readonly isUrgent?: boolean;
};

export type RuleMatch = Diagnosis & { readonly rule: string };

/** Returns the diagnosis of the first rule that applies. */
export function applyRules(rules: readonly Rule[], evidence: Evidence): RuleMatch | undefined {
  for (const rule of rules) {
    const diagnosis = rule.check(evidence);
    if (diagnosis !== undefined) return { ...diagnosis, rule: rule.name };
  }
  return undefined;
}
