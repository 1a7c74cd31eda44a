// The analysis that the rules for a passed test share. A passed test does not prove the operator
// correct: the objects may have ended up in a wrong state that no assertion checks.
import { settledMs } from '@corral/fault-proxy/kubernetes';
import { notObserved, observed } from '@corral/kit';
import type { Observation } from '@corral/kit';
import type { Diagnosis, Evidence, FollowUp, Rule } from '../../classifier/rule.js';
import { findFaultedRequest } from '../../runs/test-run.js';
import type { TestRun } from '../../runs/test-run.js';
import { dependsOnCleanupStart } from './cleanup-start.js';
import { findDifferences, includesDifference, isDuplicate, observeObjects } from './differences.js';
import type { ObjectDifference } from './differences.js';
import { memoize } from './memoize.js';
import {
  chooseRecoveryMs,
  createPause,
  defaultRecoveryMs,
  findPausedRun,
  wasQuietFor,
} from './pauses.js';
import { findOmissionReason } from './recorded-changes.js';
import { findCheckTime, measureQuietMs } from './timeline.js';

type PassedRunAnalysis = {
  /** How the objects differ from those of the baseline runs. The list is never empty. */
  readonly differences: readonly ObjectDifference[];
  /** Of the runs that show the differences, the one that gave the operator the most time. */
  readonly longestRun: TestRun;
  /** The number of faulted runs that show the differences. */
  readonly occurrences: number;
  /** Whether the differences appeared in only some runs with the fault. If so, the fault may not be their cause. */
  readonly isIntermittent: boolean;
  /** Whether the operator had enough time to recover in `longestRun`. */
  readonly hadTimeToRecover: boolean;
  /** Whether the operator had too little time to recover, even though Corral tried to pause the test. */
  readonly isPauseTooShort: boolean;
  /** Whether the objects were still changing shortly before the final checks of `longestRun`. */
  readonly isUnsettled: boolean;
  /** The run that would help to confirm the differences. Undefined if no further run is needed. */
  readonly next: FollowUp | undefined;
};

/**
 * The result of analyzing a passed run. `unchanged` means that all objects were compared with those of the
 * baseline runs, and that no relevant difference persisted.
 */
type PassedRunResult = Observation<PassedRunAnalysis | 'unchanged'>;

type Comparison = { readonly run: TestRun; readonly differences: readonly ObjectDifference[] };

/** How many runs without a fault are needed to learn which values vary between runs even without a fault. */
const maskingBaselinesMin = 3;
/**
 * How many runs confirm a difference. It must appear in `occurrences` runs with the fault, and in none of
 * `baselines` runs without it. The chance of a coincidence is then about 3%. A race does not occur every time, so
 * up to `missesMax` runs with the fault may lack the difference. Each such miss requires `baselinesPerMiss` more
 * runs without the fault.
 */
const confirmation = { occurrences: 3, missesMax: 1, baselines: 4, baselinesPerMiss: 2 };
const lateFaultReason = "the fault hit after the test's final checks";
const ambiguousCleanupReason =
  'a write during the cleanup may have come from either the test or the operator';
/**
 * How many repetitions, or how many baseline runs, may have objects that cannot be compared. Corral makes
 * another run in place of each, and gives up once this limit is exceeded.
 */
const uncomparedRunsMax = 2;

/** Analyzes the runs of a test that passed with the fault. */
export const analyzePassedRun = memoize(analyze);

/**
 * Creates a rule that applies only if the first run passed but its objects differ. The rule reports
 * the differences, and asks for the runs that confirm them.
 */
export function createPassedRunRule(
  name: string,
  check: (analysis: PassedRunAnalysis) => Diagnosis | undefined,
): Rule {
  return {
    name,
    check(evidence) {
      if (evidence.run.code !== 0) return undefined;
      const result = analyzePassedRun(evidence);
      // If the objects could not be compared (`missing`), the rule `uncomparedObjects` reports that instead.
      if (result.kind === 'missing' || result.value === 'unchanged') return undefined;
      const diagnosis = check(result.value);
      const { longestRun, differences, occurrences, next } = result.value;
      const run = longestRun.code === 0 ? longestRun : evidence.run;
      return diagnosis && { run, differences, occurrences, next, ...diagnosis };
    },
  };
}

/** Whether the test passed, and made its final checks after the fault. */
export function hasPassedAfterFault(run: TestRun): boolean {
  return run.code === 0 && (findFaultedRequest(run)?.at ?? 0) < findCheckTime(run);
}

/**
 * Whether another run without the fault could make the objects comparable. `reason` says why the comparison has
 * failed so far.
 */
export function needsBaseline(reason: string, { run, baselines }: Evidence): boolean {
  const comparedCount = baselines.filter(
    (baseline) => observeObjects(baseline).kind === 'present',
  ).length;
  // Require several baseline runs if the difference appeared after the test's final checks. It may just be a
  // value that varies between runs, which a single baseline run cannot reveal.
  const isAfterChecks = reason === lateFaultReason || reason === ambiguousCleanupReason;
  const comparedMin = isAfterChecks ? maskingBaselinesMin : 1;
  return (
    observeObjects(run).kind === 'present' &&
    comparedCount < comparedMin &&
    baselines.length - comparedCount <= uncomparedRunsMax
  );
}

function analyze({ run, repetitions, baselines }: Evidence): PassedRunResult {
  if (!hasPassedAfterFault(run)) return analyzeLateFault(run, baselines);
  const first = compareAtChecks(run, baselines);
  if (first.kind === 'missing') return first;
  const repeated = repetitions.map((repetition) => compareAtChecks(repetition, baselines));
  const comparisons = [first, ...repeated].flatMap((comparison) =>
    comparison.kind === 'present' ? comparison.value : [],
  );
  const faultedRuns = comparisons.map((comparison) => comparison.run);
  const comparedBaselines = baselines.filter(
    (baseline) => observeObjects(baseline).kind === 'present',
  );
  const analysis = analyzeDifferences(run, comparisons);
  if (analysis.kind === 'missing') return analysis;
  if (analysis.value === 'unchanged') {
    const reason = findOmissionReason([...faultedRuns, ...comparedBaselines]);
    if (reason !== undefined) return notObserved(reason);
    // Do not report `unchanged` if a run without differences may have been compared too early. That happens when
    // one of the test's writes is mistaken for the start of its cleanup.
    const isAmbiguous = comparisons.some(
      (comparison) =>
        comparison.differences.length === 0 &&
        dependsOnCleanupStart(comparison.run, comparedBaselines),
    );
    return isAmbiguous ? notObserved(ambiguousCleanupReason) : observed('unchanged');
  }
  const next = planNextRun(analysis.value, run, faultedRuns.length, comparedBaselines);
  const earlierAttempts = next?.purpose === 'control' ? baselines.map(observeObjects) : repeated;
  const lastAttempt = earlierAttempts.filter((attempt) => attempt.kind === 'missing')[
    uncomparedRunsMax
  ];
  if (next === undefined || lastAttempt === undefined) return observed({ ...analysis.value, next });
  return notObserved(
    `the objects differed, but further runs could not confirm that, because ${lastAttempt.reason}`,
  );
}

/**
 * Handles a fault that hit after the test's final checks, as in its cleanup. Nothing waits for the operator at the end
 * of a run, so a difference there is no proof of a bug. Without a difference, the operator has finished its work.
 */
function analyzeLateFault(run: TestRun, baselines: readonly TestRun[]): PassedRunResult {
  const differences = findDifferences(run, baselines, { findTime: ({ lengthMs }) => lengthMs });
  if (differences.kind === 'missing') return differences;
  return differences.value.length === 0 ? observed('unchanged') : notObserved(lateFaultReason);
}

function compareAtChecks(run: TestRun, baselines: readonly TestRun[]): Observation<Comparison> {
  const differences = findDifferences(run, baselines);
  if (differences.kind === 'missing') return differences;
  if (run.code === 0 && !hasPassedAfterFault(run)) return notObserved(lateFaultReason);
  return observed({ run, differences: differences.value });
}

/**
 * Decides whether the differences in the objects persist across the runs with the fault. `comparisons` has one
 * entry for each such run that could be compared. Its first entry belongs to `run`.
 */
function analyzeDifferences(
  run: TestRun,
  comparisons: readonly Comparison[],
): Observation<Omit<PassedRunAnalysis, 'next'> | 'unchanged'> {
  const faultedRuns = comparisons.map((comparison) => comparison.run);
  const lasting = findLastingDifferences(comparisons);
  const [longestRun = run] = lasting.runs;
  const recoveryMs = chooseRecoveryMs(run);
  const isUnsettled = measureQuietMs(longestRun) < settledMs / 2;
  const pause = createPause(run, isUnsettled ? settledMs : recoveryMs);
  const hadTimeToRecover = wasQuietFor(longestRun, recoveryMs);
  const isPauseTooShort = !hadTimeToRecover && findPausedRun(faultedRuns, pause) !== undefined;
  // If even the paused run gave the operator too little time to recover, drop the differences that may only mean
  // that it is slow (`isLagging`). Runs without the fault pass through those states too.
  const differences = lasting.differences.filter(({ isLagging }) => !isPauseTooShort || !isLagging);
  const occurrences = lasting.runs.length;
  const isIntermittent = faultedRuns.length - occurrences > confirmation.missesMax;
  // A difference that appeared in only one of several runs is treated as chance, unless it is a duplicate object.
  const isChance = isIntermittent && occurrences === 1 && !differences.some(isDuplicate);
  if (lasting.differences.length === 0 || isChance) return observed('unchanged');
  if (differences.length === 0)
    return notObserved('the test ended before the operator had finished its work');
  return observed({
    differences,
    longestRun,
    occurrences,
    isIntermittent,
    hadTimeToRecover,
    isPauseTooShort,
    isUnsettled,
  });
}

/**
 * Finds the object differences that persist. Of the first run's differences, it keeps those that remain when the
 * test is paused, and picks the one that appears in the most runs. `runs` are the runs with that difference, sorted
 * by how long the operator had to recover, longest first. `differences` are the differences that all those runs
 * share.
 */
function findLastingDifferences(comparisons: readonly Comparison[]): {
  readonly differences: readonly ObjectDifference[];
  readonly runs: readonly TestRun[];
} {
  const filterComparisons = (difference: ObjectDifference): typeof comparisons =>
    comparisons.filter(({ differences }) => includesDifference(differences, difference));
  const paused = comparisons.filter(({ run }) => run.pause !== undefined);
  const lasting = (comparisons[0]?.differences ?? []).filter(
    (difference) =>
      difference.isSurplus ||
      paused.every(({ differences }) => includesDifference(differences, difference)),
  );
  const [mostFrequent] = lasting.toSorted(
    (a, b) =>
      filterComparisons(b).length - filterComparisons(a).length ||
      Number(a.isMinor) - Number(b.isMinor),
  );
  if (mostFrequent === undefined) return { differences: [], runs: [] };
  const affected = filterComparisons(mostFrequent).toSorted(
    (a, b) => measureQuietMs(b.run) - measureQuietMs(a.run),
  );
  const shared = (affected[0]?.differences ?? []).filter(
    (difference) =>
      includesDifference(lasting, difference) &&
      affected.every(({ differences }) => includesDifference(differences, difference)),
  );
  return { differences: shared, runs: affected.map(({ run }) => run) };
}

/**
 * Returns the next run that is needed to confirm the differences, or undefined if no further run would help.
 * `faultedRunCount` and `baselines` only include the runs whose objects could be compared.
 */
function planNextRun(
  analysis: Omit<PassedRunAnalysis, 'next'>,
  run: TestRun,
  faultedRunCount: number,
  baselines: readonly TestRun[],
): FollowUp | undefined {
  const { differences, occurrences, hadTimeToRecover } = analysis;
  if (baselines.length < maskingBaselinesMin) return { purpose: 'control', isUrgent: true };
  if (analysis.isIntermittent) return undefined;
  const mayWaitingHelp =
    !analysis.isPauseTooShort &&
    !differences.some(isDuplicate) &&
    differences.some(({ isSurplus }) => !isSurplus);
  if (mayWaitingHelp) {
    if (analysis.isUnsettled) {
      return { purpose: 'repetition', pause: createPause(run, settledMs), isUrgent: true };
    }
    const pause = createPause(run, defaultRecoveryMs);
    if (findPausedRun(baselines, pause) === undefined) return { purpose: 'control', pause };
  }
  // Repeat the run without a pause first. That is quick, and may make the slow, paused run unnecessary.
  if (occurrences < confirmation.occurrences - 1) return { purpose: 'repetition' };
  if (mayWaitingHelp && !hadTimeToRecover) {
    return { purpose: 'repetition', pause: createPause(run, chooseRecoveryMs(run)) };
  }
  if (occurrences < confirmation.occurrences) return { purpose: 'repetition' };
  const misses = faultedRunCount - occurrences;
  const baselinesMin = confirmation.baselines + misses * confirmation.baselinesPerMiss;
  return baselines.length < baselinesMin ? { purpose: 'control' } : undefined;
}
