// Detects an application that recovered from the fault, but still produced a wrong result.
import type { Rule } from '../../classifier/rule.js';
import { sumBy } from '../../runs/collections.js';
import {
  findAbandonedRequest,
  findSuccessfulRetry,
  hasSucceeded,
  identifyHandler,
  readTrace,
} from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';
import { isLeasedLock } from '../analysis/locks.js';
import { recoveryMs, slowRecovery } from '../analysis/recovery.js';
import { hasFailedOnResult, haveSameFailure } from '../analysis/test-failure.js';
import { findClosedWatches } from '../analysis/watches.js';

/** A test has had enough time if it waited this long after the application had recovered. */
const spareMs = 1_000;
/** A retry that takes at least this long may fail a test that depends on timing. */
const noticeableDelayMs = 50;

export const wrongResult: Rule = {
  name: 'wrong-result',
  check({ run, findProbe }) {
    const trace = readTrace(run);
    if (run.code === 0 || run.result?.failure?.kind === 'timeout') return undefined;
    // After an injected race (`overtaken`), only report a test that failed on a wrong result. An application that
    // returns a conflict error has handled the race correctly.
    if (trace.kind === 'overtaken' && !hasFailedOnResult(run)) return undefined;
    if (trace.effect === 'interleaving') {
      return { category: 'finding', message: 'The result was wrong, although no request failed.' };
    }
    if (!hasFailedOnResult(run) || !hadTimeToSpare(trace)) return undefined;
    const { faulted } = trace;
    const retry = faulted && findSuccessfulRetry(trace, faulted);
    const details = {
      message: 'The fault was over and the test had time to spare, but the result was still wrong.',
      proof: retry === undefined ? [] : [{ request: retry, label: 'retry' }],
      cause: identifyHandler(trace),
    };
    const isDelayed = faulted && retry && retry.at - faulted.at >= noticeableDelayMs;
    if (!isDelayed || trace.effect !== 'error') return { ...details, category: 'finding' };

    // Check whether the delay of the retry is enough to fail the test. Request a run with the `no-leader` fault,
    // which only delays the request. If the same check fails in that run, the test depends on timing.
    const fault = { name: faulted.name, count: faulted.count, kind: 'no-leader' } as const;
    const probe = findProbe(fault);
    if (probe === undefined) {
      return {
        ...details,
        category: 'undecided',
        next: { purpose: 'probe', fault, isUrgent: true },
      };
    }
    return haveSameFailure(run, probe) ? slowRecovery : { ...details, category: 'finding' };
  },
};

function hadTimeToSpare(trace: FaultTrace): boolean {
  const { run, effect, faulted, later, faultStartAt, faultEndAt, testEndAt } = trace;
  // Do not blame the application if the response to a `LeaseGrant` was lost. That leaves an unused lease behind,
  // which can fail a test that counts leases.
  if (
    findAbandonedRequest(trace) !== undefined ||
    (faulted?.failure === 'answer-lost' && faulted.name === 'LeaseGrant')
  )
    return false;
  if (effect === 'error')
    return ((faulted && findSuccessfulRetry(trace, faulted))?.at ?? Infinity) < testEndAt;
  const lookupMs = sumBy(trace.requests, ({ caller }) => caller?.lookupMs ?? 0);
  const extraMs =
    run.lengthMs - lookupMs - (run.baseline?.lengthMs ?? 0) - (faultEndAt - faultStartAt);
  // After a lost lease, require that the test waited for a recovery. A test that fails at once has only noticed
  // that the leased keys are gone.
  const isLeaseLost =
    effect === 'lease-loss' || later.some(({ answer }) => answer === 'lease is gone');
  if (isLeaseLost) return extraMs >= recoveryMs && !hasGivenUp(trace);
  const reopenTimes = findClosedWatches(trace).map(
    ({ replacement }) => replacement?.at ?? faultEndAt,
  );
  const recoveredAt = Math.max(faultEndAt, later.find(hasSucceeded)?.at ?? 0, ...reopenTimes);
  return extraMs >= spareMs && testEndAt - recoveredAt >= spareMs;
}

/**
 * Whether the application stopped on purpose after it lost a lease, which may be correct. It has not stopped on
 * purpose if it requested a new lease, or if it held a lock and did not react at all.
 */
function hasGivenUp({ requests, later, testEndAt }: FaultTrace): boolean {
  const reactions = later.filter(({ sort, at }) => sort === 'write' && at < testEndAt - spareMs);
  if (reactions.some(({ name }) => name === 'LeaseGrant')) return false;
  return reactions.length > 0 || !requests.some((request) => isLeasedLock(requests, request));
}
