// Rules for tests that may have finished before their operator could recover.
import { formatLocation, summarizeFailure } from '../../runs/failure-summary.js';
import type { TestRun } from '../../runs/test-run.js';
import { createFailedRunRule } from '../analysis/failed-run.js';
import { createPassedRunRule } from '../analysis/passed-run.js';
import { measureLateChangesMs } from '../analysis/timeline.js';

const name = 'short-wait';
const category = 'to-review';

export const passesWithPause = createFailedRunRule(name, ({ pausedRun }) => {
  if (pausedRun?.code !== 0) return undefined;
  const message =
    'The test finished before the operator could react. It passes when Corral delays its final checks.';
  return { category, message };
});

export const changedAfterFailure = createFailedRunRule(name, ({ longestRun, next }) => {
  const lateMs = measureLateChangesMs(longestRun);
  if (lateMs === undefined) return undefined;
  const message = `The test finished before the operator could react. Objects were still changing ${Math.ceil(lateMs)} ms later.`;
  return { category, message, next };
});

export const ineffectivePause = createFailedRunRule(name, ({ pausedRun, hadTimeToRecover }) => {
  if (pausedRun === undefined || hadTimeToRecover) return undefined;
  const message =
    'The test may have finished before the operator could react, and delaying its final checks was inconclusive.';
  return { category, message };
});

/**
 * Matches if a pause makes the test fail even without a fault. For example, the test may expect a state that lasts
 * only briefly. A failure with both the pause and the fault then proves nothing.
 */
export const failsWithPauseAlone = createFailedRunRule(name, (analysis) => {
  const { pausedRun, pausedControl, longestRun } = analysis;
  if (pausedRun === undefined || pausedControl === undefined) return undefined;
  // Do not match if the paused run without a fault (`pausedControl`) failed only in its cleanup, unlike the run
  // with the fault. Its checks have passed, and the pause may just have used up the time for the cleanup.
  const isUnrelated = hasFailedInCleanup(pausedControl) && !hasFailedInCleanup(longestRun);
  if (pausedControl.code === 0 || isUnrelated) return undefined;
  const location = formatLocation(summarizeFailure(pausedControl)) ?? 'its end';
  const message = `The test may have finished too early, but Corral cannot delay its final checks. Even without the fault, the delay makes it fail at ${location}.`;
  return { category, message };
});

export const unfinishedState = createPassedRunRule(name, ({ isPauseTooShort }) => {
  if (!isPauseTooShort) return undefined;
  const message =
    'The final state of the objects differed, but the test finished before the operator could react.';
  return { category, message };
});

function hasFailedInCleanup({ result }: TestRun): boolean {
  return result?.failure?.phase === 'clean-up';
}
