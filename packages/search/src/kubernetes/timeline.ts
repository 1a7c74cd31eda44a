// When a test stopped looking, and what its operator had done by then. Times are milliseconds since the start of the run.
import {
  findFaultEnd,
  isBackgroundResource,
  findTestWrites,
  findWatchesEnd,
} from '@corral/witness/kubernetes';
import type { KubernetesRequestRecord } from '@corral/witness/kubernetes';
import { findFaultedRequest } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import { changeTimesIn } from './objects.js';

/** Where no runner tells the phases, the last deletes of a test are its clean-up if the operator ends this soon after. */
const cleanUpMs = 1_000;

export function seenIn({ seen }: TestRun): readonly KubernetesRequestRecord[] {
  return seen as readonly KubernetesRequestRecord[];
}

/** The moment at which the objects of a run count: before its clean-up, or where the clean-up failed. */
export function checkTimeOf(run: TestRun): number {
  const { result, from, lengthMs } = run;
  const seen = seenIn(run);
  const failure = result?.failure;
  // A run that is stopped cleans up in a hurry.
  if (failure?.phase === 'clean-up' || run.isHung) {
    return failure?.at === undefined ? lengthMs : failure.at - from;
  }
  const cleanUpAt = cleanUpTimeOf(run);
  if (cleanUpAt < Infinity || seen.some(({ phase }) => phase !== undefined)) {
    const mayBeCleanUp = (one: KubernetesRequestRecord): boolean =>
      one.at >= cleanUpAt && one.sort === 'write' && mayBeOfTest(one) && !isBackgroundResource(one);
    return seen.find(mayBeCleanUp)?.at ?? lengthMs;
  }
  const known = findTestWrites(seen);
  const writes =
    known.length > 0
      ? known
      : seen.filter((one) => one.sort === 'write' && !isBackgroundResource(one));
  const first = writes[writes.findLastIndex(({ verb }) => verb !== 'delete') + 1];
  const end = Math.min(lengthMs, operatorEndOf(run));
  return first !== undefined && end - first.at <= cleanUpMs ? first.at : lengthMs;
}

/** How many writes the test had made by then. */
export function stepsOf(run: TestRun): number {
  const time = checkTimeOf(run);
  return findTestWrites(seenIn(run)).filter(({ at }) => at < time).length;
}

/** The moment in a baseline run at which its test was as far as that of `run`. */
export function sameTimeIn(baseline: TestRun, run: TestRun): number {
  const writes = findTestWrites(seenIn(baseline));
  if (run.code === 0 || writes.length === 0) return checkTimeOf(baseline);
  return writes[stepsOf(run)]?.at ?? baseline.lengthMs;
}

/** For how long the operator had left the objects as they were, although it was running and the fault was over. */
export function quietMsOf(run: TestRun): number {
  const seen = seenIn(run);
  const until = Math.min(checkTimeOf(run), operatorEndOf(run));
  const faultEnd = findFaultEnd(seen);
  // A watch that is never resumed is the operator's doing.
  const healed = faultEnd === Infinity ? (findFaultedRequest(run)?.at ?? 0) : faultEnd;
  const last = changeTimesIn(run).findLast((at) => at < until) ?? 0;
  return until - Math.max(healed, last);
}

/** How long after the test had given up the objects were still changing; undefined if they were not. */
export function lateMsOf(run: TestRun): number | undefined {
  const failedAt = run.result?.failure?.at;
  if (failedAt === undefined) return undefined;
  const [from, until] = [failedAt - run.from, checkTimeOf(run)];
  const last = changeTimesIn(run).findLast((at) => at > from && at < until);
  return last === undefined ? undefined : last - from;
}

/** Until when the operator is known to have been running. */
function operatorEndOf(run: TestRun): number {
  const seen = seenIn(run);
  const watchesEnd = findWatchesEnd(seen);
  if (findFaultEnd(seen) < Infinity) return watchesEnd;
  // It may be about to resume its watches, but a clean-up often begins by stopping the manager.
  return Math.max(watchesEnd, cleanUpTimeOf(run));
}

/** Infinity where the runner does not tell. */
function cleanUpTimeOf({ result, from }: TestRun): number {
  return (result?.phases?.find(({ phase }) => phase === 'clean-up')?.at ?? Infinity) - from;
}

function mayBeOfTest({ isSpared, sender, caller }: KubernetesRequestRecord): boolean {
  return isSpared === true || (sender === undefined && caller.isTest);
}
