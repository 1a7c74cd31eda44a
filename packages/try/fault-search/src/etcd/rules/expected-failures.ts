// Rules for test failures that a fault can cause even in a correct application.
import type { Rule } from '../../classifier/rule.js';
import { readTrace } from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';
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

/**
 * Matches a test that failed without waiting for the application to recover. Tests that did wait never get here,
 * because the earlier rule `wrong-result` matches them.
 */
export const shortWait: Rule = {
  name: 'slow-recovery',
  check({ run }) {
    const trace = readTrace(run);
    const { effect, faultEndAt, testEndAt } = trace;
    if (run.code === 0 || effect === 'lease-loss' || effect === 'interleaving') return undefined;
    if (effect === 'closed-stream' && hasReceivedExtraEvents(trace)) return undefined;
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

/**
 * Whether the test has received more watch events than in its baseline run. If so, waiting longer would not have
 * helped it.
 */
function hasReceivedExtraEvents({ requests, baseline, testEndAt }: FaultTrace): boolean {
  const received = requests.filter(({ answer, at }) => answer === 'delivered' && at <= testEndAt);
  return received.length > baseline.filter(({ answer }) => answer === 'delivered').length;
}
