// The application recovered from the fault, and still produced a wrong result.
import type { Rule } from '../../classifier/rule.js';
import {
  findAbandonedRequest,
  findSuccessfulRetry,
  hasSucceeded,
  identifyHandler,
  readTrace,
} from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';
import { recoveryMs } from '../analysis/recovery.js';
import { hasFailedOnResult } from '../analysis/test-failure.js';
import { findClosedWatches } from '../analysis/watches.js';

/** How much longer than its baseline a test must wait after a recovery, to have time to spare. */
const spareMs = 1_000;

export const wrongResult: Rule = {
  name: 'wrong-result',
  check({ run }) {
    const trace = readTrace(run);
    if (run.code === 0) return undefined;
    if (trace.effect === 'interleaving') {
      return { category: 'finding', message: 'The result was wrong, although no request failed.' };
    }
    if (!hasFailedOnResult(run) || !hadTimeToSpare(trace)) return undefined;
    const retry = trace.faulted && findSuccessfulRetry(trace, trace.faulted);
    return {
      category: 'finding',
      message: 'The fault was over and the test had time to spare, but the result was still wrong.',
      proof: retry === undefined ? [] : [{ request: retry, label: 'retry' }],
      cause: identifyHandler(trace),
    };
  },
};

function hadTimeToSpare(trace: FaultTrace): boolean {
  const { run, effect, faulted, later, faultStartAt, faultEndAt, testEndAt } = trace;
  if (findAbandonedRequest(trace) !== undefined) return false;
  if (effect === 'error')
    return ((faulted && findSuccessfulRetry(trace, faulted))?.at ?? Infinity) < testEndAt;
  const extraMs = run.lengthMs - (run.baseline?.lengthMs ?? 0) - (faultEndAt - faultStartAt);
  // A test that only notices that leased keys are gone fails without waiting for anything.
  const isLeaseLost =
    effect === 'lease-loss' || later.some(({ answer }) => answer === 'lease is gone');
  if (isLeaseLost) return extraMs >= recoveryMs;
  const reopenTimes = findClosedWatches(trace).map(
    ({ replacement }) => replacement?.at ?? faultEndAt,
  );
  const recoveredAt = Math.max(faultEndAt, later.find(hasSucceeded)?.at ?? 0, ...reopenTimes);
  return extraMs >= spareMs && testEndAt - recoveredAt >= spareMs;
}
