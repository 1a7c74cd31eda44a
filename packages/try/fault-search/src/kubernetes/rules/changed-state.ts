// Rules for a test that passed, although its objects ended up in a different state.
import { createPassedRunRule } from '../analysis/passed-run.js';
import { describeNoRecovery } from '../analysis/pauses.js';

export const minorChange = createPassedRunRule('minor-change', ({ differences }) => {
  if (!differences.every(({ isMinor }) => isMinor)) return undefined;
  const message =
    'The test passed, and the objects differ only in ways that recording or repairing the fault could explain.';
  return { category: 'to-review', message };
});

/** Reports a finding for any difference in the objects that no earlier rule has explained. */
export const changedState = createPassedRunRule(
  'changed-state',
  ({ longestRun, hadTimeToRecover }) => ({
    category: 'finding',
    message: hadTimeToRecover
      ? describeNoRecovery(longestRun)
      : 'The final state of the objects differed.',
  }),
);
