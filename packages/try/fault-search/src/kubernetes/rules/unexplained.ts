// Rules for suspicious runs in which the objects do not prove a bug in the operator.
import type { Rule } from '../../classifier/rule.js';
import { maskIds } from '../../runs/request-shapes.js';
import { getOutputLines } from '../../runs/test-run.js';
import type { OutputLine, TestRun } from '../../runs/test-run.js';
import { describeCrash } from '../analysis/crash.js';
import { seemsDifferent } from '../analysis/differences.js';
import { createFailedRunRule } from '../analysis/failed-run.js';
import { createPassedRunRule, hasPassedAfterFault } from '../analysis/passed-run.js';
import { findCheckTime, findFaultedCall, measureQuietMs } from '../analysis/timeline.js';

const name = 'unexplained';
const category = 'to-review';

/** An error that is still logged after this time is not transient. */
const transientErrorMs = 500;
/** Captures the error in a log line from zap, klog, logr or slog. */
const loggedErrorPattern = /(?:"error"[:=] ?|\berr(?:or)?=)"((?:[^"\\]|\\.)+)"/;

export const unchangedState = createFailedRunRule(name, ({ differences, next }, { run }) => {
  if (differences.kind === 'missing' || differences.value.length > 0) return undefined;
  const examples =
    findFaultedCall(run) === undefined
      ? 'an event, a mock or a transient state'
      : 'the result of Reconcile, a mock or the number of calls';
  const message = `The objects ended up in the same state as without the fault, so the test checks something else: ${examples}.`;
  return { category, message, next };
});

/**
 * Matches if the test failed, and unlucky timing kept Corral from comparing its objects. The comparison might
 * have shown that they are unchanged (see `unchangedState`). The rule does not match if the suite's objects
 * cannot be recorded at all. The failed test is then the only evidence, and remains a finding.
 */
export const unknownState = createFailedRunRule(name, (analysis, { baselines }) => {
  const { differences, longestRun, next } = analysis;
  if (differences.kind === 'present' || differences.isTransient !== true) return undefined;
  if (seemsDifferent(longestRun, baselines)) return undefined;
  const message = `The test failed, but Corral cannot tell whether the objects ended up in the usual state, because ${differences.reason}.`;
  return { category, message, next };
});

export const provokedError = createFailedRunRule(name, ({ longestRun, next }, { baselines }) => {
  if (!keepsLoggingBaselineError(longestRun, baselines)) return undefined;
  const message =
    'The operator keeps failing with an error that the test provokes, perhaps by a mock that counts its calls.';
  return { category, message, next };
});

export const failedRepetition: Rule = {
  name,
  check({ run, repetitions, baselines }) {
    if (!hasPassedAfterFault(run)) return undefined;
    // A paused run may have failed because of its pause, so it only counts if the operator crashed.
    const failedRuns = repetitions.filter(
      (repetition) =>
        repetition.code !== 0 &&
        (repetition.pause === undefined || describeCrash(repetition, baselines) !== undefined),
    );
    const [failedRun] = failedRuns;
    if (failedRun === undefined) return undefined;
    const message =
      'The test passed with this fault at first, but failed when the run was repeated.';
    return { category, message, run: failedRun, differences: [], occurrences: failedRuns.length };
  },
};

export const intermittentDifference = createPassedRunRule(name, ({ isIntermittent }) => {
  if (!isIntermittent) return undefined;
  const message =
    'The final state of the objects differed in only some of the runs with the fault.';
  return { category, message };
});

/**
 * Whether the operator keeps logging an error that it also logs without the fault. This only looks at the period
 * between the last object change and the test's final checks. Returns false if a write failed in that period.
 */
function keepsLoggingBaselineError(run: TestRun, baselines: readonly TestRun[]): boolean {
  const end = findCheckTime(run);
  const start = end - measureQuietMs(run);
  const hasFailedWrite = run.seen.some(
    ({ at, sort, answer: response = '' }) =>
      at > start && at < end && sort === 'write' && /^[45]\d\d /.test(response),
  );
  if (hasFailedWrite) return false;
  const lateOutput = run.output.filter(
    ({ at }) => at - run.from > start + transientErrorMs && at - run.from < end,
  );
  const baselineErrors = new Set(baselines.flatMap(({ output }) => extractErrors(output)));
  return extractErrors(lateOutput).some((error) => baselineErrors.has(error));
}

function extractErrors(output: readonly OutputLine[]): readonly string[] {
  return getOutputLines({ output })
    .flatMap((line) => loggedErrorPattern.exec(line)?.[1] ?? [])
    .map(maskIds);
}
