// Failures that a correct application causes too.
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

/** The test did not wait for the recovery. `wrong-result` has already taken the tests that waited. */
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

/** Waiting longer would not help a test that has already received more events than its baseline. */
function hasReceivedExtraEvents({ requests, baseline, testEndAt }: FaultTrace): boolean {
  const received = requests.filter(({ answer, at }) => answer === 'delivered' && at <= testEndAt);
  return received.length > baseline.filter(({ answer }) => answer === 'delivered').length;
}
