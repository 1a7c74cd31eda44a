// Detects a leaked lock: an application call acquired a lock, failed, and did not try to release the lock. Either a
// later request failed, or the response to the acquisition was lost.
import type { EtcdRequestRecord } from '@corral/fault-proxy';
import { notObserved } from '@corral/kit';
import { skipCheck } from '../../classifier/rule.js';
import type { Diagnosis, Evidence, Rule } from '../../classifier/rule.js';
import { summarizeFailure } from '../../runs/failure-summary.js';
import { getCallSite } from '../../runs/request-shapes.js';
import type { TestRun } from '../../runs/test-run.js';
import { findOrigin } from '../analysis/callers.js';
import {
  countRequestsByName,
  findAbandonedRequest,
  findCleanupTime,
  findInBaseline,
  hasSucceeded,
  observeWrittenKey,
  readTrace,
} from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';
import {
  findRelease,
  findReleaseOrTakeover,
  getAcquiredKey,
  isOwnedByLease,
  looksLikeLock,
} from '../analysis/locks.js';
import { canHold, recoveryMs } from '../analysis/recovery.js';
import { haveSameFailure, isErrorPropagated } from '../analysis/test-failure.js';

/** A renewal that arrives within this time after the error may have been sent before the application stopped. */
const lastRenewalMs = 1_000;
/**
 * The longest time to wait for a lease renewal. Corral normally waits for half of the TTL, because clients renew
 * a lease at least twice per TTL.
 */
const renewalIntervalMaxMs = 30_000;

export const leakedLock: Rule = {
  name: 'leaked-lock',
  check(evidence) {
    const trace = readTrace(evidence.run);
    // Ignore outages. During an outage, an attempt to release the lock would not reach the proxy, so Corral could
    // not see it.
    if (trace.effect !== 'error') return undefined;
    const { run } = evidence;
    const acquisition = findUnreleasedLock(trace);
    return (
      requireStored(run, acquisition, acquisition && checkLaterFailure(evidence, acquisition)) ??
      requireStored(run, trace.faulted, checkLostResponse(evidence, trace))
    );
  },
};

/**
 * Checks a suspected leak against the final contents of etcd. If the test passed, `leak` is only returned if the
 * lock's key still exists at the end of the run.
 */
function requireStored(
  run: TestRun,
  acquisition: EtcdRequestRecord | undefined,
  leak: Diagnosis | undefined,
): Diagnosis | undefined {
  if (acquisition === undefined || leak === undefined || run.code !== 0) return leak;
  const stored = observeWrittenKey(run, acquisition);
  if (stored.kind === 'missing') return skipCheck(stored);
  return stored.value.length > 0 ? leak : undefined;
}

function findUnreleasedLock(trace: FaultTrace): EtcdRequestRecord | undefined {
  const failed = findAbandonedRequest(trace);
  return trace.requests
    .slice(0, failed === undefined ? 0 : trace.requests.indexOf(failed))
    .findLast((request) => isUnreleasedLock(trace, request));
}

function checkLaterFailure(
  evidence: Evidence,
  acquisition: EtcdRequestRecord,
): Diagnosis | undefined {
  const leak = diagnoseLeak(evidence, acquisition);
  if (leak === undefined || leak.next !== undefined || !isOwnedByLease(acquisition)) return leak;
  // This lock is named after its lease, and letting the lease expire is a normal way to release such a lock. Do
  // not ask the user to review a failed run in which the leak is only suspected.
  if (leak.category === 'to-review' && evidence.run.code !== 0) return undefined;
  return requireRenewal(evidence, acquisition, leak);
}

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
  if (run.code === 0) return { ...details, category: 'to-review' };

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
 * Checks for a lock that leaked because the response to its acquisition was lost. etcd has granted the lock with
 * a lease, but the application received an error, and does not know that it holds the lock.
 */
function checkLostResponse(evidence: Evidence, trace: FaultTrace): Diagnosis | undefined {
  const { run, requests, faulted: acquisition } = trace;
  if (acquisition?.failure !== 'answer-lost') return undefined;
  const releaseInBaseline = findReleaseInBaseline(trace, acquisition);
  // The key counts as a lock if the baseline run releases it, or if it is named after its lease, as in etcd's
  // lock recipe. The second case covers tests that end without releasing the lock.
  const isLock =
    releaseInBaseline !== undefined || (looksLikeLock(acquisition) && isOwnedByLease(acquisition));
  const grant = findOrigin(run, acquisition);
  if (!isLock || grant.name !== 'LeaseGrant') return undefined;
  // If the test failed with anything but the injected error, leave the explanation to other rules.
  if (run.code !== 0 && !isErrorPropagated(trace)) return undefined;
  // There is no leak if a later request released or took over the lock. The exception is a release in the test's
  // cleanup, if the baseline run releases the lock earlier. The lock was then only freed because the application
  // shut down.
  const reaction = findReleaseOrTakeover(requests, acquisition);
  const isKeptUntilShutdown =
    reaction !== undefined &&
    isCleanup(trace, reaction) &&
    (releaseInBaseline?.at ?? Infinity) < findBaselineCleanupTime(trace);
  if (reaction !== undefined && !isKeptUntilShutdown) return undefined;

  // Check whether an earlier lock has used the same lease. If so, the lease belongs to a session that outlives
  // the failed call, even if the same function requested both the lease and the lock.
  const isLeaseReused = requests
    .slice(0, requests.indexOf(acquisition))
    .some((request) => getAcquiredKey(request) !== undefined && findOrigin(run, request) === grant);
  const blame =
    run.code === 0 || isKeptUntilShutdown || isLeaseReused
      ? suspectLeaseOwner(grant)
      : blameLeaseOwner(evidence, grant, acquisition);
  if (blame === undefined) {
    // If the test passed, only the stack trace of the `LeaseGrant` can show whether the session belongs to the
    // application or to the test. Without it, the check has to be skipped.
    const isOwnerUnknown = run.code === 0 && grant.caller?.isTest !== true;
    const skip = skipCheck(notObserved('it is unknown which code requested the lease of a lock'));
    return isOwnerUnknown ? requireRenewal(evidence, acquisition, skip) : undefined;
  }
  const leak = {
    ...blame,
    message: 'etcd granted a lock, but the response was lost, and the lock was not released.',
    advice:
      'If acquiring a lock fails, close its session or delete its key: etcd may have granted it.',
    proof: [{ request: acquisition, label: 'acquired, and never released' }],
    cause: `lost response to ${getCallSite(acquisition, run.test)}`,
  };
  return leak.next === undefined ? requireRenewal(evidence, acquisition, leak) : leak;
}

type Blame = Pick<Diagnosis, 'category' | 'next'>;

/**
 * Rates a leaked lock by who requested its lease. The leak is a finding if the failed application call requested
 * the lease itself, because the caller then has no session that it could close to release the lock.
 */
function blameLeaseOwner(
  { run, findProbe }: Evidence,
  grant: EtcdRequestRecord,
  acquisition: EtcdRequestRecord,
): Blame | undefined {
  const [grantCall, lockCall] = [grant.caller?.entry, acquisition.caller?.entry];
  if (grantCall && grantCall.name === lockCall?.name && grantCall.thread === lockCall.thread)
    return { category: 'finding' };
  const suspicion = suspectLeaseOwner(grant);
  if (suspicion !== undefined) return suspicion;
  if (grant.caller?.isTest === true || summarizeFailure(run).line === undefined) return undefined;
  // The test runner could not identify the code that requested the lease. Request a run in which the
  // `LeaseGrant` is rejected. If the test fails on the same line in that run, one application call requested
  // both the lease and the lock.
  const fault = { name: grant.name, count: grant.count, kind: 'refused' } as const;
  const probe = findProbe(fault);
  if (probe === undefined)
    return { category: 'undecided', next: { purpose: 'probe', fault, isUrgent: true } };
  return haveSameFailure(run, probe) ? { category: 'finding' } : undefined;
}

/**
 * Rates a leaked lock whose session may outlive the failed call. If application code requested the lease, the
 * result is only `to-review`, because the caller may be responsible for closing the session. Otherwise, it is
 * undefined.
 */
function suspectLeaseOwner({ caller }: EtcdRequestRecord): Blame | undefined {
  return caller !== undefined && caller.frames.length > 0 ? { category: 'to-review' } : undefined;
}

/**
 * Confirms `leak` by checking that the application keeps renewing the lock's lease, since the lock would
 * otherwise expire. This is used for locks that are named after their lease, and for acquisitions whose response
 * was lost. Most tests end before the next renewal, so this function may request a run in which the test is
 * delayed (see `Hold`).
 */
function requireRenewal(
  { run, repetitions }: Evidence,
  acquisition: EtcdRequestRecord,
  leak: Diagnosis,
): Diagnosis | undefined {
  const trace = readTrace(run);
  // Allow more time if the response to the acquisition was lost. The application may still take over its key in
  // the background, or close its session.
  const [graceMs, findEnd] = hasSucceeded(acquisition)
    ? [lastRenewalMs, findRelease]
    : [recoveryMs, findReleaseOrTakeover];
  // Ignore the renewals before the test's failure. The application may retry for a while before it returns the
  // error, and it needs the lease until then.
  const quietAfterMs = (run.code === 0 ? 0 : trace.testEndAt - trace.faultStartAt) + graceMs;
  const observe = (observed: TestRun): 'renewed' | 'released' | undefined => {
    const { requests, faultStartAt } = readTrace(observed);
    const lock = requests.find(
      ({ name, count }) => name === acquisition.name && count === acquisition.count,
    );
    const release = lock && findEnd(requests, lock);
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
  if (heldRun && observe(heldRun) === 'released') return undefined;
  const { unrecordedStream } = latest;
  if (unrecordedStream !== undefined) return skipCheck(notObserved(unrecordedStream));
  if (hasHadTime(latest)) return undefined;
  // If Corral cannot delay the failed test, it cannot tell a leak from an application that correctly lets the
  // lease expire. Report nothing in that case.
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
  if (!hasSucceeded(request) || findReleaseInBaseline(trace, request) === undefined) return false;
  const release = findRelease(trace.requests, request);
  return release === undefined || (trace.run.code !== 0 && isCleanup(trace, release));
}

/**
 * Returns the request with which the baseline run releases the lock that `request` acquires. Returns undefined
 * if `request` acquires no lock, or if the baseline run never releases it.
 */
function findReleaseInBaseline(
  trace: FaultTrace,
  request: EtcdRequestRecord,
): EtcdRequestRecord | undefined {
  const inBaseline = looksLikeLock(request) ? findInBaseline(trace, request) : undefined;
  return inBaseline && findRelease(trace.baseline, inBaseline);
}

/**
 * Whether `release` is just the test's cleanup, and not a late release by the application. It counts as cleanup if
 * it comes after the test has failed, and the baseline run's cleanup sends the same request at least as often.
 */
function isCleanup(trace: FaultTrace, release: EtcdRequestRecord): boolean {
  const { requests, baseline, testEndAt } = trace;
  const cleanupAt = findBaselineCleanupTime(trace);
  const countAfter = (all: readonly EtcdRequestRecord[], startAt: number): number =>
    countRequestsByName(
      all.filter(({ at }) => at >= startAt),
      release,
    );
  return (
    release.at > testEndAt && countAfter(requests, testEndAt) <= countAfter(baseline, cleanupAt)
  );
}

function findBaselineCleanupTime({ run }: FaultTrace): number {
  return (run.baseline && findCleanupTime(run.baseline)) ?? Infinity;
}
