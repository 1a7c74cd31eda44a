// Infers from the times of the affected requests which rounds caused an anomaly. This is needed if no read
// followed each round, or if the anomaly showed only in a later round.
import { findLargestLoss } from '@corral/history-checker';
import type { FinishedRun } from './evaluate-run.js';

export type AnomalousRun = Pick<
  FinishedRun,
  'history' | 'historyOrigin' | 'result' | 'injected' | 'periods' | 'hasAnomaly' | 'anomalyAt'
> &
  Partial<Pick<FinishedRun, 'lateWriteMs' | 'isAnomalyNew'>>;

/** Returns the rounds' indexes, or none if only the round whose verification found the anomaly is suspected. */
export function findSuspectedRounds(run: AnomalousRun): readonly number[] {
  const { history, historyOrigin, result, injected, periods, hasAnomaly, anomalyAt } = run;
  // A queue loses writes that were acknowledged before its round, so their times would point to an earlier one.
  if (run.lateWriteMs !== undefined && hasAnomaly && run.isAnomalyNew === true) return [];
  const loss = findLargestLoss(history, result.lost);
  // A crash loses the writes from just before its round, so a loss lasts until the writes have resumed.
  const endedAt = loss === undefined ? anomalyAt : historyOrigin + loss.resumedAt;
  if (endedAt === undefined) return [];
  const startedAt = loss === undefined ? endedAt : historyOrigin + loss.from;
  const endIndex = periods.findLastIndex(({ from }) => from <= endedAt);
  const verifiedIndex = hasAnomaly ? injected.length - 1 : undefined;
  if (endIndex === verifiedIndex) return [];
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
  return suspects.every((i) => i === verifiedIndex) ? [] : suspects;
}
