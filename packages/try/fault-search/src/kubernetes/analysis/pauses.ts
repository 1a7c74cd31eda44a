// Decides how long an operator gets to recover from a fault. To give it that time, a run pauses the
// test before its final checks.
import type { Pause } from '@corral/fault-proxy/kubernetes';
import { findFaultedRequest, findRetry } from '../../runs/test-run.js';
import type { TestRun } from '../../runs/test-run.js';
import { countTestSteps, findFaultedCall, hasOnlyDirectCalls, measureQuietMs } from './timeline.js';

/** The default time that an operator gets to recover. Informers back off for up to 5 s after two errors. */
export const defaultRecoveryMs = 6_000;
/** The time to recover from an error that was not retried. Many operators use a `RequeueAfter` of up to 30 s. */
const requeueRecoveryMs = 32_000;
/**
 * Corral does not pause a test that already waits nearly long enough by itself. The test's wait may fall short by
 * this much.
 */
const toleranceMs = 1_000;

const errorFaultKinds: readonly unknown[] = ['answer-lost', 'refused', 'conflict', 'restarted'];

/** Returns how long the operator may take to recover, judging by the first run with the fault. */
export function chooseRecoveryMs(run: TestRun): number {
  const request = findFaultedRequest(run);
  const mayBeRequeued =
    request !== undefined &&
    errorFaultKinds.includes(request.failure) &&
    findRetry(request, run) === undefined;
  return mayBeRequeued ? requeueRecoveryMs : defaultRecoveryMs;
}

export function wasQuietFor(run: TestRun, quietMs: number): boolean {
  return measureQuietMs(run) >= quietMs - toleranceMs;
}

/** Returns a pause at the step where the test in `run` made its final checks. */
export function createPause(run: TestRun, quietMs: number): Pause {
  const reconcileCall = findFaultedCall(run);
  return { afterWrites: countTestSteps(run), quietMs, ...(reconcileCall && { reconcileCall }) };
}

/** Returns the first run that was paused at the same step as `pause`, and for at least as long. */
export function findPausedRun(
  runs: readonly TestRun[],
  { afterWrites, quietMs, reconcileCall }: Pause,
): TestRun | undefined {
  return runs.find(
    ({ pause }) =>
      pause?.afterWrites === afterWrites &&
      pause.quietMs >= quietMs &&
      pause.reconcileCall === reconcileCall,
  );
}

export function describeNoRecovery(run: TestRun): string {
  if (hasOnlyDirectCalls(run))
    return 'The operator did not recover when Corral called Reconcile as a manager would.';
  const seconds = Math.floor(measureQuietMs(run) / 1000);
  return `The operator did not recover: no object changed for ${seconds} s.`;
}
