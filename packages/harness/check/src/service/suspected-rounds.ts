// Infers from the times of the affected requests which rounds caused an anomaly. This is needed if no read
// followed each round, or if the anomaly showed only in a later round.
import { findLargestLoss } from '@corral/history-checker';
import { describeLastRound } from '../engine/runner.js';
import type { ServiceRun } from './service-check.js';

export type AnomalousRun = Pick<
  ServiceRun,
  'history' | 'historyOrigin' | 'result' | 'injected' | 'periods' | 'hasAnomaly' | 'anomalyAt'
> &
  Partial<Pick<ServiceRun, 'project' | 'isAnomalyNew'>>;

/**
 * Returns a text such as "round 1: pause w1 for 5 s, or round 2: kill w1 for 3 s". Returns undefined if no round is
 * suspected, or only the one whose verification found the anomaly.
 */
export function describeSuspectedRounds(run: AnomalousRun): string | undefined {
  const { history, historyOrigin, result, injected, periods, hasAnomaly, anomalyAt } = run;
  // A queue loses writes that were acknowledged before its round, so their times would point to an earlier one.
  if (run.project !== undefined && hasAnomaly && run.isAnomalyNew === true) return undefined;
  const loss = findLargestLoss(history, result.lost);
  // A crash loses the writes from just before its round, so a loss lasts until the writes have resumed.
  const endedAt = loss === undefined ? anomalyAt : historyOrigin + loss.resumedAt;
  if (endedAt === undefined) return undefined;
  const startedAt = loss === undefined ? endedAt : historyOrigin + loss.from;
  const endIndex = periods.findLastIndex(({ from }) => from <= endedAt);
  const verifiedIndex = hasAnomaly ? injected.length - 1 : undefined;
  if (endIndex === verifiedIndex) return undefined;
  const indexes = new Set([
    periods.findIndex(({ from, to }) => from <= startedAt && startedAt <= to),
    endIndex,
    // A damaged file loses writes of any age.
    verifiedIndex ??
      injected.findIndex(
        ({ faults }, i) => i >= endIndex && faults.some(({ kind }) => kind === 'corrupt'),
      ),
  ]);
  const suspects = [...indexes].filter((i) => (injected[i]?.faults.length ?? 0) > 0);
  if (suspects.every((i) => i === verifiedIndex)) return undefined;
  return suspects
    .map((i) => describeLastRound({ injected: injected.slice(0, i + 1) }))
    .join(', or ');
}
