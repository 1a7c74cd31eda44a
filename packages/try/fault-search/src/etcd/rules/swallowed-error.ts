// Detects a swallowed error: a request failed and was not retried, but the application returned a wrong result
// instead of an error.
import type { EtcdRequestRecord } from '@corral/fault-proxy';
import type { Diagnosis, Rule } from '../../classifier/rule.js';
import { summarizeFailure } from '../../runs/failure-summary.js';
import { isSentInBackground } from '../analysis/callers.js';
import { findAbandonedRequest, identifyHandler, readTrace } from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';
import { checkRecovery, slowRecovery } from '../analysis/recovery.js';
import { hasFailedOnResult, isErrorLogged, isReportedAsMissing } from '../analysis/test-failure.js';

/**
 * If the test fails within this time after the failed request, Corral assumes that the application call has
 * returned and will not retry.
 */
const synchronousMs = 100;

export const swallowedError: Rule = {
  name: 'swallowed-error',
  check(evidence) {
    const { run } = evidence;
    const trace = readTrace(run);
    const request = findAbandonedRequest(trace);
    const isReportedAsNotFound = isReportedAsMissing(trace);
    if (request === undefined || request.at > trace.testEndAt) return undefined;
    if (!isReportedAsNotFound && !hasFailedOnResult(run)) return undefined;
    const details = {
      advice: 'Return the error, or retry. If the fallback is deliberate, record it with --accept.',
      proof: [{ request, label: 'failed, and not retried' }],
      cause: identifyHandler(trace, request),
    };
    if (isReportedAsNotFound) {
      return {
        ...details,
        category: 'finding',
        message: 'A read failed, and the application reported that the key does not exist.',
      };
    }
    if (trace.testEndAt - request.at > synchronousMs) {
      const recovery = checkRecovery(evidence, {
        hasRecovered: (held) =>
          held.faulted !== undefined && findAbandonedRequest(held) === undefined,
        recoverableAt: Math.max(request.at, trace.faultEndAt),
      });
      if (recovery.status === 'late') return slowRecovery;
      if (recovery.status === 'unknown') {
        // Report nothing for an outage if no further run is planned. Retries do not reach the proxy during an
        // outage, so the application may have retried although the trace shows no retry.
        if (recovery.next === undefined && trace.effect === 'outage') return undefined;
        const message = 'A request failed, and the test failed on its result before any retry.';
        return { ...details, category: 'undecided', message, next: recovery.next };
      }
    }
    return { ...details, ...assignBlame(trace, request) };
  },
};

function assignBlame(
  trace: FaultTrace,
  request: EtcdRequestRecord,
): Pick<Diagnosis, 'category' | 'message'> {
  const { run } = trace;
  if (request.caller?.errorPath === 'none' && isErrorLogged(trace)) {
    const message =
      'A request failed in a function that has no error result, and the error was only logged.';
    return { category: 'to-review', message };
  }
  if (isSentInBackground(request) && isErrorLogged(trace)) {
    const message = 'A request failed in the background and was not retried. The error was logged.';
    return { category: 'to-review', message };
  }
  const isCheck =
    run.result?.failure !== undefined || /assert/i.test(summarizeFailure(run).message.join('\n'));
  return isCheck
    ? {
        category: 'finding',
        message:
          'A request failed and was not retried, but the call returned normally, with a wrong result.',
      }
    : {
        category: 'to-review',
        message:
          'A request failed and was not retried. Either the application or the test ignored the error.',
      };
}
