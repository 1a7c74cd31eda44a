// Detects a dead watch: the fault closed a watch, and the application never reopened it.
import type { EtcdRequestRecord } from '@corral/fault-proxy';
import { skipCheck } from '../../classifier/rule.js';
import type { Diagnosis, Evidence, Rule } from '../../classifier/rule.js';
import { getOperation } from '../../runs/request-shapes.js';
import { coversKey, findCleanupTime, findInBaseline, readTrace } from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';
import { checkRecovery, exitMs, slowRecovery } from '../analysis/recovery.js';
import {
  findBaselineWatchEnd,
  findClosedWatches,
  findUndeliveredChanges,
} from '../analysis/watches.js';
import type { ClosedWatch } from '../analysis/watches.js';

/**
 * If the baseline run closes a watch within this time after an event, the client is assumed to want only that one
 * event.
 */
const oneShotMs = 500;

/** Matches if a closed watch was not reopened, and the application has missed a change as a result. */
export const deadWatch: Rule = {
  name: 'dead-watch',
  check(evidence) {
    const trace = readTrace(evidence.run);
    const deadWatches = findClosedWatches(trace)
      .filter(({ replacement }) => replacement === undefined)
      .map((closed) => ({ closed, ...findUndeliveredChanges(trace, closed) }));
    const dead = deadWatches.find(({ changes }) => changes.length > 0);
    if (dead !== undefined) return diagnose(evidence, dead.closed);
    const { possibleChange } =
      deadWatches.find((other) => other.possibleChange && diagnose(evidence, other.closed)) ?? {};
    return possibleChange && skipCheck(possibleChange.missingEvidence);
  },
};

/**
 * Matches a closed watch that was not reopened but has not missed a change yet, if the baseline run keeps the
 * same watch open until the test ends.
 */
export const idleDeadWatch: Rule = {
  name: 'dead-watch',
  check(evidence) {
    const trace = readTrace(evidence.run);
    const dead = findClosedWatches(trace).find(
      ({ watch, replacement }) =>
        replacement === undefined && findBaselineWatchEnd(trace, watch) >= findBaselineEnd(trace),
    );
    const diagnosis = dead && diagnose(evidence, dead);
    if (diagnosis?.category === 'finding') return { ...diagnosis, category: 'to-review' };
    // If the test failed and no further run can decide, drop the diagnosis. It would ask the user to review the
    // run, although this watch has not missed any change.
    const isRelevant =
      evidence.run.code === 0 || diagnosis?.category === 'to-review' || diagnosis?.next;
    return isRelevant ? diagnosis : undefined;
  },
};

function diagnose(evidence: Evidence, dead: ClosedWatch): Diagnosis | undefined {
  const { run } = evidence;
  const trace = readTrace(run);
  const { watch, closedAt } = dead;
  const stoppedInBaselineAt = findBaselineWatchEnd(trace, watch);
  // Check whether the application closes this watch early even without a fault. That may depend on timing, so it
  // is enough to see it in one baseline run.
  const isClosedEarly = [run.baseline, ...evidence.baselines].some(
    (baseline) =>
      baseline?.seen.some(({ name }) => name === watch.name) &&
      closesEarly(readTrace({ ...run, baseline }), watch),
  );
  // A client that waits for a single event needs no new watch if it reads the key instead.
  const hasReadInstead =
    isOneShot(trace, stoppedInBaselineAt) &&
    trace.later.some(
      (request) =>
        request.sort === 'read' &&
        findInBaseline(trace, request) === undefined &&
        watch.keys?.some((range) => coversKey(request, range)),
    );
  if (run.code === 0 && (isClosedEarly || hasReadInstead)) return undefined;
  const recovery = checkRecovery(evidence, {
    hasRecovered: (held) =>
      findClosedWatches(held).some(
        (closed) => closed.watch.name === watch.name && closed.replacement,
      ),
    recoverableAt: Math.max(closedAt, trace.faultEndAt),
    stoppedInBaselineAt,
    isRunning: ({ seen }, at) => findBaselineWatchEnd({ ...trace, baseline: seen }, watch) >= at,
  });
  if (recovery.status === 'late') return run.code === 0 ? undefined : slowRecovery;
  const [change] = findUndeliveredChanges(trace, dead).changes;
  const missed = change?.request;
  const details = {
    advice: 'Reopen the watch whenever it ends, from the revision after the last event.',
    proof: [
      { request: watch, label: 'closed, and never reopened' },
      ...(missed === undefined ? [] : [{ request: missed, label: 'never delivered' }]),
    ],
    cause: `resumption of ${getOperation(watch)}`,
    errorSources: [watch, trace.faulted],
  };
  if (recovery.status === 'unknown') {
    const isHarmless =
      run.code === 0
        ? change !== undefined && isOneShot(trace, stoppedInBaselineAt)
        : isClosedEarly;
    if (recovery.next === undefined && isHarmless) return undefined;
    const message = 'A watch was closed, and the test ended before it was reopened.';
    return { ...details, category: 'undecided', message, next: recovery.next };
  }
  const message =
    'A watch was closed and never reopened, so the application misses all later changes.';
  return { ...details, category: run.code === 0 ? 'to-review' : 'finding', message };
}

function isOneShot(trace: FaultTrace, stoppedInBaselineAt: number): boolean {
  const inBaseline = trace.faulted && findInBaseline(trace, trace.faulted);
  return stoppedInBaselineAt - (inBaseline?.at ?? 0) < oneShotMs;
}

/** Whether the baseline run closes the watch right after the faulted event, and the test goes on without it. */
function closesEarly(trace: FaultTrace, watch: EtcdRequestRecord): boolean {
  const stoppedAt = findBaselineWatchEnd(trace, watch);
  if (!isOneShot(trace, stoppedAt)) return false;
  const endAt = findBaselineEnd(trace);
  const rest = trace.baseline.filter(({ at }) => at > stoppedAt && at < endAt);
  return (
    endAt - stoppedAt > oneShotMs ||
    (rest.length > 0 && rest.every(({ name }) => name !== watch.name))
  );
}

function findBaselineEnd({ run: { baseline } }: FaultTrace): number {
  return baseline === undefined ? 0 : (findCleanupTime(baseline) ?? baseline.lengthMs - exitMs);
}
