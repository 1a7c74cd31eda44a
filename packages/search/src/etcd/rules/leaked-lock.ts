// One call acquired a lock, failed at a later request, and did not try to release the lock.
import type { EtcdRequestRecord } from '@corral/witness';
import type { Rule } from '../../classifier/rule.js';
import { summarizeFailure } from '../../runs/failure-summary.js';
import { getCallSite } from '../../runs/request-shapes.js';
import {
  findAbandonedRequest,
  findInBaseline,
  hasSucceeded,
  readTrace,
} from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';
import { findRelease, getAcquiredKey, isOwnedByLease, looksLikeLock } from '../analysis/locks.js';
import { haveSameFailure } from '../analysis/test-failure.js';

export const leakedLock: Rule = {
  name: 'leaked-lock',
  check({ run, findProbe }) {
    const trace = readTrace(run);
    // During an outage, an attempt to release the lock would not reach the proxy.
    const failed = trace.effect === 'error' ? findAbandonedRequest(trace) : undefined;
    const acquisition = trace.requests
      .slice(0, failed === undefined ? 0 : trace.requests.indexOf(failed))
      .findLast((request) => isUnreleasedLock(trace, request));
    if (acquisition === undefined) return undefined;
    const details = {
      message: 'A request failed while a lock was held, and the lock was not released.',
      advice: 'Release the lock on every error path after the acquisition.',
      proof: [{ request: acquisition, label: 'acquired, and never released' }],
      cause: `release of ${getCallSite(acquisition, run.test)}`,
    };
    if (run.code === 0) {
      const isStored = run.store?.some(({ key }) => key === getAcquiredKey(acquisition)?.keys.from);
      return isStored === true ? { ...details, category: 'to-review' } : undefined;
    }

    // If a fault in the acquisition fails the test on the same line, one call sent both requests.
    // Otherwise the test held the lock, and was aborted before it could release it.
    if (summarizeFailure(run).line === undefined) return undefined;
    const fault = { name: acquisition.name, count: acquisition.count, kind: 'refused' } as const;
    const probe = findProbe(fault);
    if (probe === undefined) {
      return {
        ...details,
        category: 'undecided',
        next: { purpose: 'probe', fault, isUrgent: true },
      };
    }
    if (!haveSameFailure(run, probe)) return undefined;
    const message = 'One call acquired a lock, failed at a later request, and kept the lock.';
    return { ...details, category: 'finding', message };
  },
};

function isUnreleasedLock(trace: FaultTrace, request: EtcdRequestRecord): boolean {
  const { run, requests, baseline, testEndAt } = trace;
  if (!looksLikeLock(request) || isOwnedByLease(request) || !hasSucceeded(request)) return false;
  const inBaseline = findInBaseline(trace, request);
  if (inBaseline === undefined || findRelease(baseline, inBaseline) === undefined) return false;
  // A release after the test has failed is part of the test's cleanup.
  const release = findRelease(requests, request);
  return release === undefined || (run.code !== 0 && release.at > testEndAt);
}
