// Decides whether an application that has not recovered from a fault would recover if it had more time.
import type { EtcdRequestRecord } from '@corral/fault-proxy';
import type { Diagnosis, Evidence, FollowUp } from '../../classifier/rule.js';
import type { TestRun } from '../../runs/test-run.js';
import { findCleanupTime, findInBaseline, isReadOrWrite, readTrace } from './fault-trace.js';
import type { FaultTrace } from './fault-trace.js';

/**
 * Corral assumes that an application never recovers if it has not done so after this time. The value allows for
 * npm's `etcd3` client, which backs off for 5 s.
 */
export const recoveryMs = 5_500;
/**
 * How long a repeated run delays the test, to let the application recover. The extra second allows for timing
 * differences between runs.
 */
const holdMs = recoveryMs + 1_000;
/**
 * The time that a process is assumed to need for exiting. If a watch or a lease ends within this time before the
 * end of the run, it counts as in use until the exit.
 */
export const exitMs = 300;

type RecoveryCheck = {
  readonly hasRecovered: (trace: FaultTrace) => boolean;
  /** When the application could have started to recover in the first run. */
  readonly recoverableAt: number;
  /**
   * The time at which the baseline run shuts down the component that has to recover, such as a watch. By default,
   * the component is never shut down.
   */
  readonly stoppedInBaselineAt?: number | undefined;
  /**
   * Whether the component that has to recover is still running at the time `at` of `control`, a run without a
   * fault.
   */
  readonly isRunning?: (control: TestRun, at: number) => boolean;
};

type Recovery =
  | { readonly status: 'never' | 'late' }
  /**
   * `next` requests a run that delays the test to allow more time. It is undefined if the test cannot be delayed
   * long enough.
   */
  | { readonly status: 'unknown'; readonly next?: FollowUp };

export const slowRecovery: Diagnosis = {
  category: 'expected',
  message: 'The application recovers, but the test does not wait long enough.',
};

export function checkRecovery(evidence: Evidence, check: RecoveryCheck): Recovery {
  const { run, repetitions } = evidence;
  const { hasRecovered, recoverableAt, stoppedInBaselineAt: stoppedAt = Infinity } = check;
  const trace = readTrace(run);
  const delayMs = recoverableAt - trace.faultStartAt;
  const isAfterStop = (observed: FaultTrace, request: EtcdRequestRecord): boolean => {
    const { at = 0, respondedAt = at } = findInBaseline(observed, request) ?? {};
    return isReadOrWrite(request) && respondedAt >= stoppedAt;
  };
  const hasHadTime = (observed: FaultTrace, endAt: number): boolean => {
    const stopAt = observed.later.find((request) => isAfterStop(observed, request))?.at ?? endAt;
    return Math.min(stopAt, endAt) - observed.faultStartAt - delayMs >= recoveryMs;
  };
  if (hasHadTime(trace, trace.testEndAt)) return { status: 'never' };

  // Give the application more time by delaying the test's next request. A request is assumed to come from the test
  // if the baseline run sends it too.
  const next = trace.later.find(
    (request) =>
      isReadOrWrite(request) && request.at > recoverableAt && request.at < trace.testEndAt,
  );
  const isBaselineStep = next && findInBaseline(trace, next) && !isAfterStop(trace, next);
  const request = isBaselineStep ? next : undefined;
  const heldRun = repetitions.find(({ isHeld }) => isHeld === true);
  if (heldRun !== undefined) {
    const held = readTrace(heldRun);
    if (hasRecovered(held)) return { status: 'late' };
    // Draw a conclusion only if the application had a chance to recover while the test was held (delayed). For
    // example, it had none if the test failed in one of the application's callbacks, because holding the test
    // there blocks the application too.
    const { isHoldable, at: reportedAt } = heldRun.result?.failure ?? {};
    const isConclusive =
      (isHoldable !== false || reportedAt === undefined) &&
      (request !== undefined ||
        canHoldAtEnd(trace, stoppedAt) ||
        hasFailedBeforeStop(trace, stoppedAt)) &&
      hasHadTime(held, findCleanupTime(heldRun) ?? heldRun.lengthMs);
    return isConclusive ? checkControl(evidence, check, request) : { status: 'unknown' };
  }
  if (request === undefined && !canHold(trace, stoppedAt)) return { status: 'unknown' };
  const hold = {
    request: request && { name: request.name, count: request.count },
    maxMs: delayMs + holdMs,
    until: (requests: readonly EtcdRequestRecord[]) =>
      hasRecovered(readTrace({ ...run, seen: requests })),
  };
  return { status: 'unknown', next: { purpose: 'repetition', hold, isUrgent: true } };
}

/** Whether Corral can delay the test (see `Hold`), either at the moment when it fails or just before it ends. */
export function canHold(trace: FaultTrace, stoppedAt = Infinity): boolean {
  return trace.run.result?.failure?.isHoldable === true || canHoldAtEnd(trace, stoppedAt);
}

/**
 * Verifies that a component which did not recover while the test was held was still running at that time. The
 * test may have stopped it before the hold, or a deadline in the test may have stopped it during the hold. To
 * rule that out, this requests the same hold in a run without the fault, and checks that the component keeps
 * running.
 */
function checkControl(
  { run, heldControl }: Evidence,
  { isRunning, recoverableAt, stoppedInBaselineAt: stoppedAt = Infinity }: RecoveryCheck,
  heldRequest: EtcdRequestRecord | undefined,
): Recovery {
  if (isRunning === undefined) return { status: 'never' };
  const trace = readTrace(run);
  const trigger = trace.faulted ?? trace.baseline[0];
  const delayMs = recoverableAt - trace.faultStartAt;
  if (heldControl !== undefined) {
    const start = trigger && findInBaseline({ ...trace, baseline: heldControl.seen }, trigger);
    const endAt = (start?.at ?? Infinity) + delayMs + recoveryMs;
    return {
      status: endAt <= heldControl.lengthMs && isRunning(heldControl, endAt) ? 'never' : 'unknown',
    };
  }
  const request = heldRequest ?? findStepAtFailure(trace, stoppedAt);
  const hold = {
    trigger: trigger && { name: trigger.name, count: trigger.count },
    request: request && { name: request.name, count: request.count },
    maxMs: delayMs + holdMs,
    until: () => false,
  };
  return { status: 'unknown', next: { purpose: 'control', hold, isUrgent: true } };
}

/**
 * Returns the request at which to hold the test in the run without a fault, close to where the test failed with
 * the fault. Holding the test at its end would be too late, because a passing test has stopped the component by
 * then. Returns undefined unless the test failed before that stop.
 */
function findStepAtFailure(trace: FaultTrace, stoppedAt: number): EtcdRequestRecord | undefined {
  if (trace.run.code === 0 || stoppedAt === Infinity || !hasFailedBeforeStop(trace, stoppedAt))
    return undefined;
  const startAt = (trace.faulted && findInBaseline(trace, trace.faulted))?.at ?? 0;
  const steps = trace.baseline.filter((step) => isReadOrWrite(step) && step.at >= startAt);
  return steps.findLast((step) => isReached(trace, step)) ?? steps[0];
}

/**
 * Whether the test failed before the step at which it stops the component that has to recover. The baseline run
 * reaches that step at `stoppedAt`. The test has failed earlier if it never got to one of the writes that the
 * baseline run sends before that time.
 */
function hasFailedBeforeStop(trace: FaultTrace, stoppedAt: number): boolean {
  return (
    stoppedAt === Infinity ||
    trace.baseline.some(
      (request) =>
        request.sort === 'write' && request.at <= stoppedAt && !isReached(trace, request),
    )
  );
}

function isReached(
  { requests, testEndAt }: FaultTrace,
  { name, count }: EtcdRequestRecord,
): boolean {
  return requests.some(
    (other) => other.name === name && other.count === count && other.at < testEndAt,
  );
}

/**
 * Whether Corral can delay the end of the test while the application is still running. A runner plug-in can delay
 * the test's cleanup. Corral can also delay the requests that the test sends to the direct endpoint, which bypasses
 * the fault proxy.
 */
function canHoldAtEnd({ run }: FaultTrace, stoppedAt: number): boolean {
  if (run.baseline === undefined || run.result?.failure?.isHoldable === false) return false;
  const directHoldAt = run.usesDirect === true ? run.baseline.lengthMs - exitMs : undefined;
  const holdAt = findCleanupTime(run.baseline) ?? directHoldAt;
  return holdAt !== undefined && holdAt <= stoppedAt;
}
