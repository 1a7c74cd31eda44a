// Whether the operator is to blame for a test that has failed with a fault.
import { findWatchesEnd } from '@corral/witness/kubernetes';
import { assertionOf, placeOf } from '../findings/assertion.js';
import { masked } from '../plan/shapes.js';
import { hasCrashedOutsideTest } from '../runners/output.js';
import { findFaultedRequest, getOutputLines } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import type { HarmEvidence, Judgement, NextRun, Runs } from '../runs/examiner.js';
import { differencesOf, duplicateSaid, isDuplicate } from './differences.js';
import {
  hasWaited,
  notRepaired,
  patienceFor,
  patienceMs,
  pausedAmong,
  pausing,
} from './patience.js';
import { checkTimeOf, lateMsOf, quietMsOf, seenIn } from './timeline.js';

/** So long before the test gave up, nobody was watching any more. */
const stoppedMs = 5_000;
/** An error that is still logged after this time is no passing one. */
const retriesMs = 500;
const tooEarly = 'the test finished before the operator could react';
/** The value of an error in a line of zap, klog, logr or slog. */
const loggedError = /(?:"error"[:=] ?|\berr(?:or)?=)"((?:[^"\\]|\\.)+)"/;

export function judgeFailed({ faulted, baselines, isStrict }: Runs): Judgement {
  const [first] = faulted;
  const waited = faulted.find(({ pause }) => pause !== undefined);
  const last = waited !== undefined && waited.code !== 0 ? waited : first;
  // The pause would show in the times of the same failure.
  const shown = placeOf(assertionOf(last)) === placeOf(assertionOf(first)) ? first : last;
  // Some steps of a test are optional, so one run may be compared with the wrong moment of the baseline runs.
  const settled = [last, ...(last !== first && hasWaited(first, patienceMs) ? [first] : [])];
  const compared = settled.map((run) => differencesOf(run, baselines));
  const differences = compared.find((found) => found?.length !== 0) ?? compared[0];
  const judged = (evidence: HarmEvidence, said: string, next?: NextRun): Judgement => {
    return { shown, differences: differences ?? [], harm: { evidence, said }, next };
  };
  if (isStrict) return judged('test-failed', '');
  const crash = crashIn(first, baselines);
  if (crash !== undefined) return { ...judged('crashed', crash), shown: first, differences: [] };
  if (differences?.some(isDuplicate) === true) return judged('duplicate', duplicateSaid);
  if (waited?.code === 0)
    return judged('short-wait', `${tooEarly}: it passes when Corral delays its final checks`);

  const neededMs = patienceFor(first);
  const isPatient = hasWaited(last, neededMs);
  const next = isPatient || waited !== undefined ? undefined : pausing(first, true, neededMs);
  const lateMs = lateMsOf(last);
  if (lateMs !== undefined) {
    return judged(
      'short-wait',
      `${tooEarly}: objects were still changing ${Math.ceil(lateMs)} ms later`,
      next,
    );
  }
  if (!isPatient && next === undefined) {
    return judged(
      'short-wait',
      'the test may have finished before the operator could react, and delaying its final checks was inconclusive',
    );
  }
  const [control] = pausedAmong(baselines, first, patienceMs);
  if (waited !== undefined && control !== undefined && failsBy(control, last)) {
    const place = placeOf(assertionOf(control)) ?? 'its end';
    const said = `the test may have finished too early, but Corral cannot delay its final checks: even without the fault, the delay makes it fail at ${place}`;
    return judged('short-wait', said);
  }
  if (differences?.length === 0) {
    const said =
      'the objects ended up in the same state as without the fault, so the test checks something else: an event, a mock or a transient state';
    return judged('unexplained', said, next);
  }
  if (meetsProvokedError(last, baselines)) {
    const said =
      'the operator keeps failing with an error that the test provokes, perhaps by a mock that counts its calls';
    return judged('unexplained', said, next);
  }
  // The pause alone may be what fails the test.
  const check =
    waited !== undefined && control === undefined ? pausing(first, false, patienceMs) : undefined;
  return judged('wrong-result', isPatient ? notRepaired(last) : '', next ?? check);
}

/** A clean-up that has no time for the pause says nothing about the checks before it. */
function failsBy(control: TestRun, failed: TestRun): boolean {
  const isInCleanUp = ({ result }: TestRun): boolean => result?.failure?.phase === 'clean-up';
  return control.code !== 0 && (!isInCleanUp(control) || isInCleanUp(failed));
}

/** A test that panics in its own code does not count: it may just have met an object that was not ready. */
export function crashIn(run: TestRun, baselines: readonly TestRun[]): string | undefined {
  if (run.code === 0) return undefined;
  if (!run.isHung && hasCrashedOutsideTest(getOutputLines(run))) return 'The operator crashed.';
  const kind = findFaultedRequest(run)?.failure ?? '';
  // These end its watches, too.
  if (/^(killed-|watch-|restarted)/.test(kind) || findFaultedRequest(run)?.sort === 'watch')
    return undefined;
  const hasStopped = (one: TestRun): boolean => {
    const failedAt = one.result?.failure?.at;
    const end = failedAt === undefined ? checkTimeOf(one) : failedAt - one.from;
    return end - findWatchesEnd(seenIn(one)) >= stoppedMs;
  };
  return hasStopped(run) && !baselines.some(hasStopped)
    ? 'The operator stopped: it closed all its watches and did not reopen them.'
    : undefined;
}

/** While no request failed and no object changed, the operator logged an error that it also logs without the fault. */
function meetsProvokedError(run: TestRun, baselines: readonly TestRun[]): boolean {
  const until = checkTimeOf(run);
  const from = until - quietMsOf(run);
  const errorsIn = (lines: readonly string[]): readonly string[] =>
    lines.flatMap((line) => loggedError.exec(line)?.[1] ?? []).map(masked);
  const hasFailed = run.seen.some(
    ({ at, sort, answer = '' }) =>
      at > from && at < until && sort === 'write' && /^[45]\d\d /.test(answer),
  );
  const lines = run.output.filter(
    ({ at }) => at - run.from > from + retriesMs && at - run.from < until,
  );
  const usual = new Set(baselines.flatMap((one) => errorsIn(getOutputLines(one))));
  return (
    !hasFailed && errorsIn(getOutputLines({ output: lines })).some((error) => usual.has(error))
  );
}
