// Failures that a correct application causes too.
import type { Rule } from '../../classifier/rule.js';
import { readTrace } from '../analysis/fault-trace.js';
import { slowRecovery } from '../analysis/recovery.js';
import { hasFailedOnResult, isErrorPropagated } from '../analysis/test-failure.js';

/** A client needs about this long to notice that an outage is over. */
const reconnectMs = 1_000;

export const injectedError: Rule = {
  name: 'injected-error',
  check: ({ run }) =>
    isErrorPropagated(readTrace(run))
      ? { category: 'passed-up', message: 'The injected error was propagated to the test.' }
      : undefined,
};

/** Applies once `wrong-result` has found that the test had no time to spare. */
export const shortWait: Rule = {
  name: 'slow-recovery',
  check({ run }) {
    const { effect, faultEndAt, testEndAt } = readTrace(run);
    if (run.code === 0 || effect === 'lease-loss' || effect === 'interleaving') return undefined;
    const hasEndedInOutage = effect === 'outage' && testEndAt < faultEndAt + reconnectMs;
    return hasEndedInOutage || hasFailedOnResult(run)
      ? { ...slowRecovery, message: 'The test failed before the application had time to recover.' }
      : undefined;
  },
};

export const reportedConflict: Rule = {
  name: 'fault-effect',
  check: ({ run }) =>
    run.failure?.kind === 'overtaken' && run.result?.failure?.kind === 'error'
      ? {
          category: 'expected',
          message: 'The application reported a conflict with the other request.',
        }
      : undefined,
};

export const expiredKeys: Rule = {
  name: 'fault-effect',
  check: ({ run }) =>
    run.code !== 0 && readTrace(run).effect === 'lease-loss'
      ? {
          category: 'expected',
          message: 'The test noticed that a lease had expired, or that its keys were gone.',
        }
      : undefined,
};
