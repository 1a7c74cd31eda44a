// The last rule for a failed test. It reports a finding for every failure that no earlier rule has explained.
import type { FollowUp } from '../../classifier/rule.js';
import { createFailedRunRule } from '../analysis/failed-run.js';
import { createPause, defaultRecoveryMs, describeNoRecovery } from '../analysis/pauses.js';

export const wrongResult = createFailedRunRule('wrong-result', (analysis, { run }) => {
  const { pausedRun, pausedControl, longestRun, hadTimeToRecover, next } = analysis;
  // Also request a paused run without the fault, to check that the pause alone does not make the test fail.
  const control: FollowUp | undefined =
    pausedRun !== undefined && pausedControl === undefined
      ? { purpose: 'control', pause: createPause(run, defaultRecoveryMs) }
      : undefined;
  const message = hadTimeToRecover
    ? describeNoRecovery(longestRun)
    : 'The operator had not recovered when the test failed.';
  return { category: 'finding', message, next: next ?? control };
});
