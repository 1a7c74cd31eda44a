// Finds when a test made its final checks, and what its operator had done by then. All times are in
// milliseconds since the start of the run.
import {
  findFaultEnd,
  findTestWrites,
  findWatchesEnd,
  isBackgroundResource,
} from '@corral/fault-proxy/kubernetes';
import type { KubernetesRequestRecord } from '@corral/fault-proxy/kubernetes';
import { findFaultedRequest } from '../../runs/test-run.js';
import type { TestRun } from '../../runs/test-run.js';
import { listChangeTimes } from './objects.js';

/**
 * If a test's body ends with deletes and the operator stops within this time, the deletes count as cleanup. This
 * guess is not needed with Ginkgo, where each request is labeled with the test's phase.
 */
const cleanupMaxMs = 1_000;

export function getRequests({ seen: requests }: TestRun): readonly KubernetesRequestRecord[] {
  return requests as readonly KubernetesRequestRecord[];
}

/**
 * If the fault hit during one of the test's direct calls of `Reconcile`, returns the sequence number of that
 * call.
 */
export function findFaultedCall(run: TestRun): number | undefined {
  return (findFaultedRequest(run) as KubernetesRequestRecord | undefined)?.reconcileCall;
}

/** Whether the fault hit a direct call of `Reconcile`, and no manager was running. */
export function hasOnlyDirectCalls(run: TestRun): boolean {
  return (
    findFaultedCall(run) !== undefined &&
    getRequests(run).every(({ sort, isSpared }) => sort !== 'watch' || isSpared === true)
  );
}

/**
 * Returns the time at which to compare a run's objects with those of other runs. This is normally just before the
 * test's cleanup. If the cleanup failed, it is the time of that failure.
 */
export function findCheckTime(run: TestRun): number {
  const { result, from: startedAt, lengthMs } = run;
  const requests = getRequests(run);
  const failure = result?.failure;
  // If the cleanup failed or the run hung, use the time of the failure. A hung run only cleans up while it is being
  // killed, so the start of its cleanup does not show when it made its checks.
  if (failure?.phase === 'clean-up' || run.isHung) {
    return failure?.at === undefined ? lengthMs : failure.at - startedAt;
  }
  const writes = requests.filter(
    (request) => request.sort === 'write' && !isBackgroundResource(request),
  );
  const cleanupAt = findCleanupTime(run);
  const cleanupWriteAt =
    writes.find((write) => write.at >= cleanupAt && mayComeFromTest(write))?.at ?? lengthMs;
  if (requests.some(({ phase }) => phase !== undefined)) return cleanupWriteAt;
  const testWrites = findTestWrites(requests);
  const candidates = (testWrites.length > 0 ? testWrites : writes).filter(
    ({ at }) => at < cleanupAt,
  );
  const firstDelete = candidates[candidates.findLastIndex(({ verb }) => verb !== 'delete') + 1];
  const end = Math.min(lengthMs, findOperatorEnd(run));
  const isCleanup = firstDelete !== undefined && end - firstDelete.at <= cleanupMaxMs;
  return isCleanup ? firstDelete.at : cleanupWriteAt;
}

/**
 * Finds a request that makes the state at the test's final checks unreliable, because either the test or the
 * operator may have sent it. The proxy may have delayed the request until after the checks, or Corral may have
 * mistaken it for the start of the test's cleanup.
 */
export function findAmbiguousRequest(run: TestRun): KubernetesRequestRecord | undefined {
  const requests = getRequests(run);
  const isInspected = requests.some(({ phase }) => phase !== undefined);
  const checkTime = findCheckTime(run);
  return requests.find((request) => {
    const { at, sender, isSenderGuessed, isSpared } = request;
    if (isSenderGuessed === true) return true;
    if (!isInspected || at !== checkTime) return false;
    return (sender === undefined && isSpared !== true) || resemblesOperatorWrite(request, run);
  });
}

/**
 * Whether a write that is attributed to the test looks like the operator's: the operator makes similar writes,
 * and the test's cleanup normally does not. The attribution can be wrong, because a stack trace does not show
 * which server a thread is waiting for. While the cleanup waits for a mock server, the proxy attributes the
 * operator's writes to the test.
 */
function resemblesOperatorWrite(write: KubernetesRequestRecord, run: TestRun): boolean {
  if (write.sender !== 'test' || run.baseline === undefined) return false;
  const listSimilar = (other: TestRun): readonly KubernetesRequestRecord[] =>
    getRequests(other).filter((request) => request.class === write.class);
  return (
    listSimilar(run).some(({ sender }) => sender === 'operator') &&
    !listSimilar(run.baseline).some(
      ({ sender, phase }) => sender === 'test' && phase === write.phase,
    )
  );
}

/** Counts the test's own writes before its final checks. */
export function countTestSteps(run: TestRun): number {
  const checkTime = findCheckTime(run);
  return findTestWrites(getRequests(run)).filter(({ at }) => at < checkTime).length;
}

/** Returns the time in `baseline` at which its test had progressed as far as the failed test in `run`. */
export function findMatchingTime(baseline: TestRun, run: TestRun): number {
  const writes = findTestWrites(getRequests(baseline));
  if (writes.length === 0) return findCheckTime(baseline);
  return writes[countTestSteps(run)]?.at ?? baseline.lengthMs;
}

/**
 * Returns how long the objects had been unchanged when the test made its final checks. Time only counts if the
 * fault had ended and the operator was still running.
 */
export function measureQuietMs(run: TestRun): number {
  // Ignore elapsed time if the test only calls `Reconcile` directly, because no controller manager works while it
  // waits. Return Infinity if Corral let the reconciler finish by calling it again in a pause, and 0 otherwise.
  if (hasOnlyDirectCalls(run)) return run.pause?.reconcileCall === undefined ? 0 : Infinity;
  // Return 0 if the proxy had to guess the sender of a request. The objects may then have stayed unchanged only
  // because the proxy delayed a request of the operator.
  if (getRequests(run).some(({ isSenderGuessed }) => isSenderGuessed)) return 0;
  const end = Math.min(findCheckTime(run), findOperatorEnd(run));
  const faultEnd = findFaultEnd(getRequests(run));
  // `faultEnd` is Infinity if the operator never resumed a closed watch. The operator is to blame for that, so
  // treat the fault as having ended immediately.
  const healedAt = faultEnd === Infinity ? (findFaultedRequest(run)?.at ?? 0) : faultEnd;
  const changedAt = listChangeTimes(run).findLast((at) => at < end) ?? 0;
  return end - Math.max(healedAt, changedAt);
}

/** Returns how long objects kept changing after the test had failed, or undefined if none did. */
export function measureLateChangesMs(run: TestRun): number | undefined {
  const wallTime = run.result?.failure?.at;
  if (wallTime === undefined) return undefined;
  const failedAt = wallTime - run.from;
  const checkTime = findCheckTime(run);
  const changedAt = listChangeTimes(run).findLast((at) => at > failedAt && at < checkTime);
  return changedAt === undefined ? undefined : changedAt - failedAt;
}

/** Returns the last time at which the operator is known to have been running. */
function findOperatorEnd(run: TestRun): number {
  const requests = getRequests(run);
  const watchesEnd = findWatchesEnd(requests);
  if (findFaultEnd(requests) < Infinity) return watchesEnd;
  // The operator has not resumed its watches, but it may have been about to. Assume that it ran until the test's
  // cleanup, which often starts by stopping the controller manager.
  return Math.max(watchesEnd, findCleanupTime(run));
}

/** Returns the time at which the test's cleanup started, or Infinity if the runner does not report it. */
function findCleanupTime({ result, from: startedAt }: TestRun): number {
  return (result?.phases?.find(({ phase }) => phase === 'clean-up')?.at ?? Infinity) - startedAt;
}

function mayComeFromTest({ isSpared, sender, caller }: KubernetesRequestRecord): boolean {
  return isSpared === true || (sender === undefined && caller.isTest);
}
