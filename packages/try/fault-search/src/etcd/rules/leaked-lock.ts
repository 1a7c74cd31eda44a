// Detects a leaked lock: an application call acquired a lock, failed at a later request, and did not try to release
// the lock.
import type { EtcdRequestRecord } from '@corral/fault-proxy';
import type { Diagnosis, Evidence, Rule } from '../../classifier/rule.js';
import { summarizeFailure } from '../../runs/failure-summary.js';
import { getCallSite } from '../../runs/request-shapes.js';
import type { TestRun } from '../../runs/test-run.js';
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
import { canHold } from '../analysis/recovery.js';
import { haveSameFailure } from '../analysis/test-failure.js';

/** A renewal that arrives within this time after the error may have been sent before the application stopped. */
const lastRenewalMs = 1_000;
/** Clients renew a lease at least twice per TTL. Corral waits for half a TTL, but no longer than this. */
const renewalIntervalMaxMs = 30_000;

export const leakedLock: Rule = {
  name: 'leaked-lock',
  check(evidence) {
    const trace = readTrace(evidence.run);
    // Ignore outages. During an outage, an attempt to release the lock would not reach the proxy, so Corral could
    // not see it.
    const failed = trace.effect === 'error' ? findAbandonedRequest(trace) : undefined;
    const acquisition = trace.requests
      .slice(0, failed === undefined ? 0 : trace.requests.indexOf(failed))
      .findLast((request) => isUnreleasedLock(trace, request));
    if (acquisition === undefined) return undefined;
    const leak = diagnoseLeak(evidence, acquisition);
    if (leak === undefined || leak.next !== undefined || !isOwnedByLease(acquisition)) return leak;
    // Letting its lease expire is a normal way to give up such a lock, so weak evidence is not worth a review.
    if (leak.category === 'to-review' && evidence.run.code !== 0) return undefined;
    return requireRenewal(evidence, acquisition, leak);
  },
};

function diagnoseLeak(
  { run, findProbe }: Evidence,
  acquisition: EtcdRequestRecord,
): Diagnosis | undefined {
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
  if (probe === undefined)
    return { ...details, category: 'undecided', next: { purpose: 'probe', fault, isUrgent: true } };
  if (probe.code === 0) return { ...details, category: 'to-review' };
  if (!haveSameFailure(run, probe)) return undefined;
  const message = 'One call acquired a lock, failed at a later request, and kept the lock.';
  return { ...details, category: 'finding', message };
}

/**
 * A lock that is named after its lease only leaks while the application renews that lease. Most tests end before the
 * next renewal, so this requests a run in which the test is held.
 */
function requireRenewal(
  { run, repetitions }: Evidence,
  acquisition: EtcdRequestRecord,
  leak: Diagnosis,
): Diagnosis | undefined {
  const trace = readTrace(run);
  // The application may retry for a while before it returns the error. It needs the lease until then.
  const quietAfterMs = (run.code === 0 ? 0 : trace.testEndAt - trace.faultStartAt) + lastRenewalMs;
  const observe = (observed: TestRun): 'renewed' | 'released' | undefined => {
    const { requests, faultStartAt } = readTrace(observed);
    const lock = requests.find(
      ({ name, count }) => name === acquisition.name && count === acquisition.count,
    );
    const release = lock && findRelease(requests, lock);
    const isRenewed = requests.some(
      ({ at, answer, lease }) =>
        answer === 'renewed' &&
        lease === lock?.writes?.[0]?.lease &&
        at > faultStartAt + quietAfterMs &&
        at < (release?.at ?? Infinity),
    );
    return isRenewed ? 'renewed' : release && 'released';
  };
  const heldRun = repetitions.find(({ isHeld }) => isHeld === true);
  const { lease } = getAcquiredKey(acquisition) ?? {};
  const ttlMs = trace.requests.find((request) => request.lease === lease)?.ttlMs ?? Infinity;
  const waitMs = quietAfterMs + Math.min(ttlMs / 2, renewalIntervalMaxMs);
  const hasHadTime = (observed: TestRun): boolean =>
    (findCleanupTime(observed) ?? observed.lengthMs) - readTrace(observed).faultStartAt >= waitMs;
  const latest = heldRun ?? run;
  if (observe(latest) === 'renewed')
    return { ...leak, message: `${leak.message} The application still renews its lease.` };
  if (hasHadTime(latest) || (heldRun && observe(heldRun) === 'released')) return undefined;
  // Without a hold, a leak looks like the normal way to give up this lock, which is not worth a review.
  const isHoldable = canHold(trace);
  if (!isHoldable && run.code !== 0) return undefined;
  const hold = {
    maxMs: waitMs + lastRenewalMs,
    until: (seen: readonly EtcdRequestRecord[]) => observe({ ...run, seen }) !== undefined,
  };
  return {
    ...leak,
    category: 'undecided',
    message: `${leak.message} The test ended before it was clear whether its lease is still renewed.`,
    next:
      isHoldable && heldRun === undefined
        ? { purpose: 'repetition', hold, isUrgent: true }
        : undefined,
  };
}

function isUnreleasedLock(trace: FaultTrace, request: EtcdRequestRecord): boolean {
  const { run, requests, baseline } = trace;
  if (!looksLikeLock(request) || !hasSucceeded(request)) return false;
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
