// One call acquired a lock, failed at a later request, and did not try to release the lock.
import type { EtcdRequestRecord } from '@corral/witness';
import type { Rule } from '../../classifier/rule.js';
import { formatLocation, summarizeFailure } from '../../runs/failure-summary.js';
import { getCallSite } from '../../runs/request-shapes.js';
import { findAbandonedRequest, findInBaseline, readTrace } from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';
import { findRelease, isOwnedByLease, looksLikeLock } from '../analysis/locks.js';

export const leakedLock: Rule = {
  name: 'leaked-lock',
  check({ run, findProbe }) {
    const trace = readTrace(run);
    const failed = findAbandonedRequest(trace);
    const location = formatLocation(summarizeFailure(run));
    if (failed === undefined || location === undefined) return undefined;
    const acquisition = trace.requests
      .slice(0, trace.requests.indexOf(failed))
      .findLast((request) => isUnreleasedLock(trace, request));
    if (acquisition === undefined) return undefined;

    // If a fault in the acquisition fails the test on the same line, one call sent both requests.
    // Otherwise the test held the lock, and was aborted before it could release it.
    const fault = { name: acquisition.name, count: acquisition.count, kind: 'refused' } as const;
    const probe = findProbe(fault);
    if (probe !== undefined && formatLocation(summarizeFailure(probe)) !== location)
      return undefined;
    const details = {
      advice: 'Release the lock on every error path after the acquisition.',
      proof: [{ request: acquisition, label: 'acquired, and never released' }],
      cause: `release of ${getCallSite(acquisition, run.test)}`,
    };
    if (probe === undefined) {
      const message = 'A request failed while a lock was held, and the lock was not released.';
      const next = { purpose: 'probe', fault, isUrgent: true } as const;
      return { ...details, category: 'undecided', message, next };
    }
    const message = 'One call acquired a lock, failed at a later request, and kept the lock.';
    return { ...details, category: 'finding', message };
  },
};

function isUnreleasedLock(trace: FaultTrace, request: EtcdRequestRecord): boolean {
  if (!looksLikeLock(request) || isOwnedByLease(request)) {
    return false;
  }
  const inBaseline = findInBaseline(trace, request);
  const isReleasedInBaseline =
    inBaseline !== undefined && findRelease(trace.baseline, inBaseline) !== undefined;
  return isReleasedInBaseline && findRelease(trace.requests, request) === undefined;
}
