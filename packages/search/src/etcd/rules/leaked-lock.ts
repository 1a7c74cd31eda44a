// Detects a leaked lock: an application call acquired a lock, failed at a later request, and did not try to release
// the lock.
import type { EtcdRequestRecord } from '@corral/witness';
import type { Rule } from '../../classifier/rule.js';
import { summarizeFailure } from '../../runs/failure-summary.js';
import { getCallSite } from '../../runs/request-shapes.js';
import {
  countNamed,
  findAbandonedRequest,
  findCleanupTime,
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
    // Ignore outages. During an outage, an attempt to release the lock would not reach the proxy, so Corral could
    // not see it.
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

    // The test itself may have acquired the lock, and been aborted before it could release it. To find out, request
    // a run in which the acquisition fails instead. If the test fails on the same line in that run, a single
    // application call sent both requests.
    if (summarizeFailure(run).line === undefined) return { ...details, category: 'to-review' };
    const fault = { name: acquisition.name, count: acquisition.count, kind: 'refused' } as const;
    const probe = findProbe(fault);
    if (probe === undefined) {
      return {
        ...details,
        category: 'undecided',
        next: { purpose: 'probe', fault, isUrgent: true },
      };
    }
    if (probe.code === 0) return { ...details, category: 'to-review' };
    if (!haveSameFailure(run, probe)) return undefined;
    const message = 'One call acquired a lock, failed at a later request, and kept the lock.';
    return { ...details, category: 'finding', message };
  },
};

function isUnreleasedLock(trace: FaultTrace, request: EtcdRequestRecord): boolean {
  const { run, requests, baseline } = trace;
  if (!looksLikeLock(request) || isOwnedByLease(request) || !hasSucceeded(request)) return false;
  const inBaseline = findInBaseline(trace, request);
  if (inBaseline === undefined || findRelease(baseline, inBaseline) === undefined) return false;
  const release = findRelease(requests, request);
  return release === undefined || (run.code !== 0 && isCleanup(trace, release));
}

/**
 * Whether `release` is just the test's cleanup, and not a late release by the application. It counts as cleanup if
 * it comes after the test has failed, and the baseline run's cleanup sends the same request at least as often.
 */
function isCleanup(
  { run, requests, baseline, testEndAt }: FaultTrace,
  release: EtcdRequestRecord,
): boolean {
  const cleanupAt = (run.baseline && findCleanupTime(run.baseline)) ?? Infinity;
  const countAfter = (all: readonly EtcdRequestRecord[], startAt: number): number =>
    countNamed(
      all.filter(({ at }) => at >= startAt),
      release,
    );
  return (
    release.at > testEndAt && countAfter(requests, testEndAt) <= countAfter(baseline, cleanupAt)
  );
}
