// A watch was closed and never reopened, so the application missed a later change.
import type { Rule } from '../../classifier/rule.js';
import { getOperation } from '../../runs/request-shapes.js';
import { findCleanupTime, findInBaseline, readTrace } from '../analysis/fault-trace.js';
import type { FaultTrace } from '../analysis/fault-trace.js';
import { checkRecovery, slowRecovery } from '../analysis/recovery.js';
import {
  findBaselineWatchEnd,
  findClosedWatches,
  findUndeliveredChanges,
} from '../analysis/watches.js';

/**
 * If the baseline run closes a watch within this time after an event, the client is assumed to want only that one
 * event.
 */
const oneShotMs = 500;

export const deadWatch: Rule = {
  name: 'dead-watch',
  check(evidence) {
    const { run } = evidence;
    const trace = readTrace(run);
    const dead = findClosedWatches(trace).find(
      (closed) =>
        closed.replacement === undefined && findUndeliveredChanges(trace, closed).length > 0,
    );
    if (dead === undefined) return undefined;
    const { watch, closedAt } = dead;
    const stoppedInBaselineAt = findBaselineWatchEnd(trace, watch);
    if (run.code === 0 && isClosedEarly(trace, stoppedInBaselineAt)) return undefined;
    const recovery = checkRecovery(evidence, {
      hasRecovered: (held) =>
        findClosedWatches(held).some(
          (closed) => closed.watch.name === watch.name && closed.replacement,
        ),
      possibleAt: Math.max(closedAt, trace.faultEndAt),
      stoppedInBaselineAt,
    });
    if (recovery.status === 'late') return run.code === 0 ? undefined : slowRecovery;
    const missed = findUndeliveredChanges(trace, dead)[0]?.request;
    const details = {
      advice: 'Reopen the watch whenever it ends, from the revision after the last event.',
      proof: [
        { request: watch, label: 'closed, and never reopened' },
        ...(missed === undefined ? [] : [{ request: missed, label: 'never delivered' }]),
      ],
      cause: `resumption of ${getOperation(watch)}`,
    };
    if (recovery.status === 'unknown') {
      if (recovery.next === undefined && isOneShot(trace, stoppedInBaselineAt)) return undefined;
      const message = 'A watch was closed, and the test ended before it was reopened.';
      return { ...details, category: 'undecided', message, next: recovery.next };
    }
    const message =
      'A watch was closed and never reopened, so the application misses all later changes.';
    return { ...details, category: run.code === 0 ? 'to-review' : 'finding', message };
  },
};

function isOneShot(trace: FaultTrace, stoppedInBaselineAt: number): boolean {
  const inBaseline = trace.faulted && findInBaseline(trace, trace.faulted);
  return stoppedInBaselineAt - (inBaseline?.at ?? 0) < oneShotMs;
}

/** Whether the baseline run closes the watch right after the faulted event, and long before the test ends. */
function isClosedEarly(trace: FaultTrace, stoppedInBaselineAt: number): boolean {
  const { baseline } = trace.run;
  const baselineEndAt =
    baseline === undefined ? 0 : (findCleanupTime(baseline) ?? baseline.lengthMs);
  return isOneShot(trace, stoppedInBaselineAt) && baselineEndAt - stoppedInBaselineAt > oneShotMs;
}
