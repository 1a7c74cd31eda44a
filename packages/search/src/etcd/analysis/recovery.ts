// Decides whether an application that has not recovered from a fault would do so, given time.
import type { EtcdRequestRecord } from '@corral/witness';
import type { Diagnosis, Evidence, FollowUp } from '../../classifier/rule.js';
import { findCleanupTime, findInBaseline, isReadOrWrite, readTrace } from './fault-trace.js';
import type { FaultTrace } from './fault-trace.js';

/** An application that has not recovered after this long never will. npm's `etcd3` backs off for 5 s. */
export const recoveryMs = 5_500;
/** How long a repetition holds the test back. The extra second allows for different timing. */
const holdMs = recoveryMs + 1_000;
/** A watch or lease that ends this close to the end of the run was still in use when the process exited. */
const exitMs = 300;

export type RecoveryCheck = {
  readonly hasRecovered: (trace: FaultTrace) => boolean;
  /** When the application could have started to recover in the first run. */
  readonly possibleAt: number;
  /** When the baseline run stops the part of the application that has to recover. Default: never. */
  readonly stoppedInBaselineAt?: number | undefined;
};

export type Recovery =
  | { readonly status: 'never' | 'late' }
  /** `next` is undefined if the test cannot be held long enough. */
  | { readonly status: 'unknown'; readonly next?: FollowUp };

export const slowRecovery: Diagnosis = {
  category: 'expected',
  message: 'The application recovers, but the test does not wait long enough.',
};

export function checkRecovery({ run, repetitions }: Evidence, check: RecoveryCheck): Recovery {
  const { hasRecovered, possibleAt, stoppedInBaselineAt: stoppedAt = Infinity } = check;
  const trace = readTrace(run);
  const delayMs = possibleAt - trace.faultStartAt;
  const isAfterStop = (observed: FaultTrace, request: EtcdRequestRecord): boolean => {
    const { at = 0, respondedAt = at } = findInBaseline(observed, request) ?? {};
    return isReadOrWrite(request) && respondedAt >= stoppedAt;
  };
  const hasHadTime = (observed: FaultTrace, endAt: number): boolean => {
    const stopAt = observed.later.find((request) => isAfterStop(observed, request))?.at ?? endAt;
    return Math.min(stopAt, endAt) - observed.faultStartAt - delayMs >= recoveryMs;
  };
  if (hasHadTime(trace, trace.testEndAt)) return { status: 'never' };

  const heldRun = repetitions.find(({ isHeld }) => isHeld === true);
  if (heldRun !== undefined) {
    const held = readTrace(heldRun);
    if (hasRecovered(held)) return { status: 'late' };
    return {
      status: hasHadTime(held, findCleanupTime(heldRun) ?? heldRun.lengthMs) ? 'never' : 'unknown',
    };
  }
  // Hold the test by delaying its next request. A request belongs to the test if the baseline sends it too.
  const next = trace.later.find(
    (request) => isReadOrWrite(request) && request.at > possibleAt && request.at < trace.testEndAt,
  );
  const isUsualStep = next && findInBaseline(trace, next) && !isAfterStop(trace, next);
  const request = isUsualStep ? next : undefined;
  if (request === undefined && !canHoldAtEnd(trace, stoppedAt)) return { status: 'unknown' };
  const hold = {
    request: request && { name: request.name, count: request.count },
    maxMs: delayMs + holdMs,
    until: (requests: readonly EtcdRequestRecord[]) =>
      hasRecovered(readTrace({ ...run, seen: requests })),
  };
  return { status: 'unknown', next: { purpose: 'repetition', hold, isUrgent: true } };
}

/** Whether a runner plug-in or the direct endpoint can hold the test while the application still runs. */
function canHoldAtEnd({ run }: FaultTrace, stoppedAt: number): boolean {
  if (run.baseline === undefined) return false;
  const directHoldAt = run.usesDirect === true ? run.baseline.lengthMs - exitMs : undefined;
  const holdAt = findCleanupTime(run.baseline) ?? directHoldAt;
  return holdAt !== undefined && holdAt <= stoppedAt;
}
