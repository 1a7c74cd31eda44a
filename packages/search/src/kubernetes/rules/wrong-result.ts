// The test failed, and no earlier rule excuses the operator. This rule matches every failed run.
import type { FollowUp } from '../../classifier/rule.js';
import { createFailedRunRule } from '../analysis/failed-run.js';
import { createPause, defaultRecoveryMs, describeNoRecovery } from '../analysis/pauses.js';

export const wrongResult = createFailedRunRule('wrong-result', (analysis, { run }) => {
  const { pausedRun, pausedControl, longestRun, hadTime, next } = analysis;
  // The pause alone may be what fails the test, so a baseline run must be paused too.
  const control: FollowUp | undefined =
    pausedRun !== undefined && pausedControl === undefined
      ? { purpose: 'control', pause: createPause(run, defaultRecoveryMs) }
      : undefined;
  const message = hadTime
    ? describeNoRecovery(longestRun)
    : 'The operator had not recovered when the test failed.';
  return { category: 'finding', message, next: next ?? control };
});
