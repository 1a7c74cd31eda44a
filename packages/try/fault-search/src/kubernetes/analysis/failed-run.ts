// The analysis that the rules for a failed test share. An operator reaches the desired state only eventually, so a
// failed check does not prove a bug. The test may just not have waited long enough.
import type { Observation } from '@corral/kit';
import type { Diagnosis, Evidence, FollowUp, Rule } from '../../classifier/rule.js';
import { formatLocation, summarizeFailure } from '../../runs/failure-summary.js';
import type { TestRun } from '../../runs/test-run.js';
import { findDifferences } from './differences.js';
import type { ObjectDifference } from './differences.js';
import { memoize } from './memoize.js';
import {
  chooseRecoveryMs,
  createPause,
  defaultRecoveryMs,
  findPausedRun,
  wasQuietFor,
} from './pauses.js';
import { listSkippedChecks } from './skipped-checks.js';

type FailedRunAnalysis = {
  /** The repeated run in which Corral paused the test before its final checks, to let the operator recover. */
  readonly pausedRun: TestRun | undefined;
  /** The run without a fault in which Corral paused the test at the same step. */
  readonly pausedControl: TestRun | undefined;
  /** The failed run that gave the operator the most time. This is `pausedRun` if that failed, or else the first run. */
  readonly longestRun: TestRun;
  /** Whether the operator had enough time to recover in `longestRun`. */
  readonly hadTimeToRecover: boolean;
  /** The paused run to make next. Undefined if the operator had enough time, or if a paused run exists already. */
  readonly next: FollowUp | undefined;
  readonly reportedRun: TestRun;
  /** How the objects differ from those of the baseline runs. */
  readonly differences: Observation<readonly ObjectDifference[]>;
};

const getAnalysis = memoize(analyze);

/** Creates a rule that applies only if the first run with the fault failed. The rule reports the object differences. */
export function createFailedRunRule(
  name: string,
  check: (analysis: FailedRunAnalysis, evidence: Evidence) => Diagnosis | undefined,
): Rule {
  return {
    name,
    check(evidence) {
      if (evidence.run.code === 0) return undefined;
      const analysis = getAnalysis(evidence);
      const { reportedRun, differences } = analysis;
      const diagnosis = check(analysis, evidence);
      const comparison =
        differences.kind === 'present'
          ? { differences: differences.value }
          : { differences: [], skippedChecks: listSkippedChecks(differences, evidence) };
      return diagnosis && { run: reportedRun, ...comparison, ...diagnosis };
    },
  };
}

function analyze({ run, repetitions, baselines }: Evidence): FailedRunAnalysis {
  const pausedRun = [run, ...repetitions].find(({ pause }) => pause !== undefined);
  const longestRun = pausedRun !== undefined && pausedRun.code !== 0 ? pausedRun : run;
  const recoveryMs = chooseRecoveryMs(run);
  const hadTimeToRecover = wasQuietFor(longestRun, recoveryMs);
  // If the objects of the first run had stopped changing, compare that run with the baseline runs too. One
  // comparison alone is unreliable: some test steps are optional, so a run may be matched with the wrong moment of
  // a baseline run.
  const isFirstSettled = longestRun !== run && wasQuietFor(run, defaultRecoveryMs);
  const substitutes = repetitions.filter(
    (repetition) => repetition.code !== 0 && wasQuietFor(repetition, recoveryMs),
  );
  const comparison = compareFirstComparable(longestRun, substitutes, baselines);
  const isUnchanged = comparison.kind === 'present' && comparison.value.length === 0;
  const firstComparison =
    isUnchanged && isFirstSettled ? findDifferences(run, baselines) : undefined;
  const isSameFailure =
    formatLocation(summarizeFailure(longestRun)) === formatLocation(summarizeFailure(run));
  return {
    pausedRun,
    pausedControl: findPausedRun(baselines, createPause(run, defaultRecoveryMs)),
    longestRun,
    hadTimeToRecover,
    next:
      hadTimeToRecover || pausedRun !== undefined
        ? undefined
        : { purpose: 'repetition', pause: createPause(run, recoveryMs) },
    // If both runs failed at the same place, report the first run. The pause distorts the times in the other run's
    // trace.
    reportedRun: isSameFailure ? run : longestRun,
    differences: firstComparison?.kind === 'present' ? firstComparison : comparison,
  };
}

/** Compares the objects of `run`. If that is impossible, uses the first of `substitutes` that can be compared. */
function compareFirstComparable(
  run: TestRun,
  substitutes: readonly TestRun[],
  baselines: readonly TestRun[],
): Observation<readonly ObjectDifference[]> {
  const comparison = findDifferences(run, baselines);
  if (comparison.kind === 'present') return comparison;
  const others = substitutes.map((substitute) => findDifferences(substitute, baselines));
  return others.find(({ kind }) => kind === 'present') ?? comparison;
}
