// How long an operator gets to repair what a fault has done, and the runs that give it that time.
import { hitOf, retryOf } from '../runs/attempt.js';
import type { Attempt } from '../runs/attempt.js';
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
export function patienceFor(first: Attempt): number {
  const hit = hitOf(first);
  const isUnretried = hit !== undefined && errorKinds.includes(hit.failure) && !retryOf(hit, first);
  return isUnretried ? requeueMs : patienceMs;
}

export function hasWaited(run: Attempt, ms: number): boolean {
  return quietMsOf(run) >= ms - slackMs;
}

/** A run like `first`, whose test is held before its last checks. */
export function pausing(first: Attempt, hasFault: boolean, quietMs: number): NextRun {
  return { hasFault, pause: { afterWrites: stepsOf(first), quietMs } };
}

/** Those that were held at the same step as `first` would be, for at least that long. */
export function pausedAmong(
  runs: readonly Attempt[],
  first: Attempt,
  ms: number,
): readonly Attempt[] {
  const steps = stepsOf(first);
  return runs.filter(({ pause }) => pause?.afterWrites === steps && pause.quietMs >= ms);
}

export function notRepaired(run: Attempt): string {
  return `The operator did not recover: no object changed for ${Math.floor(quietMsOf(run) / 1000)} s.`;
}
