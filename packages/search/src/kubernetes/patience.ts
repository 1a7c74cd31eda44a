// How long an operator gets to repair what a fault has done, and the runs that give it that time.
import { findFaultedRequest, findRetry } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import type { NextRun } from '../runs/examiner.js';
import { quietMsOf, stepsOf } from './timeline.js';

/** Informers pause for up to 5 s after two errors. */
export const patienceMs = 6_000;
/** Many operators answer an error with a RequeueAfter of up to 30 s. */
const requeueMs = 32_000;
/** A test that waits about as long by itself needs no pause. */
const slackMs = 1_000;

const errorKinds: readonly unknown[] = ['answer-lost', 'refused', 'conflict', 'restarted'];

/** By the first run with the fault. */
export function patienceFor(first: TestRun): number {
  const hit = findFaultedRequest(first);
  const isUnretried =
    hit !== undefined && errorKinds.includes(hit.failure) && !findRetry(hit, first);
  return isUnretried ? requeueMs : patienceMs;
}

export function hasWaited(run: TestRun, ms: number): boolean {
  return quietMsOf(run) >= ms - slackMs;
}

/** A run like `first`, whose test is held before its last checks. */
export function pausing(first: TestRun, hasFault: boolean, quietMs: number): NextRun {
  return { hasFault, pause: { afterWrites: stepsOf(first), quietMs } };
}

/** Those that were held at the same step as `first` would be, for at least that long. */
export function pausedAmong(
  runs: readonly TestRun[],
  first: TestRun,
  ms: number,
): readonly TestRun[] {
  const steps = stepsOf(first);
  return runs.filter(({ pause }) => pause?.afterWrites === steps && pause.quietMs >= ms);
}

export function notRepaired(run: TestRun): string {
  return `The operator did not recover: no object changed for ${Math.floor(quietMsOf(run) / 1000)} s.`;
}
