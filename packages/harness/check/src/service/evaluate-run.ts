// Evaluates the history of a check of the user's service, and finds what its report says besides the verdict.
import type { History, Operation, SetVerdict } from '@corral/history-checker';
import { hasErrorCode } from '@corral/kit';
import type { ClusterError } from '@corral/kit';
import { shiftToZero } from '../check/histories.js';
import { evaluateHistory } from '../report/report.js';
import type { CheckResult } from '../report/report.js';
import type { EvaluatedRun } from '../engine/reruns.js';
import { shortHistoryMax } from '../engine/verification-budget.js';
import { finalConfirmationMs } from '../workload/final-set.js';
import { confirmationMs } from '../workload/set-anomalies.js';
import { hasSucceeded, isAcknowledgedWrite } from '../workload/traffic.js';
import type { Service } from './project.js';
import type { FaultRun } from './run-faults.js';

export type Evaluation = Pick<EvaluatedRun, 'anomalies' | 'anomalyAt'> & {
  /** Its times are relative to the first request or event. */
  readonly history: History;
  /** The time 0 of `history`, in the time of `periods`. */
  readonly historyOrigin: number;
  readonly result: CheckResult;
};

type AnomalyDetails = Pick<EvaluatedRun, 'anomalyAt' | 'isLastRoundSuspected'> & {
  /** Whether an acknowledged write may wait in a queue, which a later round can lose. */
  readonly mayHaveQueue: boolean;
  /** How long no missing write had arrived when the check gave up on the lost ones. */
  readonly lateWriteMs: number;
  /** The number of acknowledged writes at the end, if none of them became readable although no fault was active. */
  readonly stalledWrites: number | undefined;
  /** A wait that is probably long enough for the reruns of a project's failure, if it is shorter than this run's. */
  readonly shortRecoveryMs: number | undefined;
};

export type FinishedRun = FaultRun &
  Evaluation &
  AnomalyDetails & { readonly tookMs: number; readonly clientCrashes: number };

type Anomaly = NonNullable<SetVerdict['anomalies']>[number] | 'not-linearizable' | 'not-recovered';

/** A recovery has ten writes, some of which may have been sent during the fault. */
const stalledWritesMin = 5;
const shortRecoveryMsMin = 15_000;

export function listSilentNodes(
  { operations, set }: History,
  nodes: readonly string[],
  healedAt: number,
): readonly string[] {
  if (set?.copies !== undefined) return [];
  const successes = operations.filter(
    (operation) => operation.invokedAt > healedAt && hasSucceeded(operation),
  );
  return nodes.filter((node) => !successes.some((operation) => operation.node === node));
}

export function evaluate(
  recorded: History,
  runError: ClusterError | undefined,
  check = evaluateHistory,
): Evaluation {
  const history = shiftToZero(recorded);
  const result = check(history);
  const { set, lost, linearizable } = result;
  const anomalies: Anomaly[] = [
    ...(set?.anomalies ?? (lost.length > 0 ? (['lost'] as const) : [])),
  ];
  if (linearizable.kind === 'violation') anomalies.unshift('not-linearizable');
  if (hasErrorCode(runError, 'E_TIMEOUT')) anomalies.push('not-recovered');
  const evidence = findNearestOperation(history, result);
  const anomalyAt =
    evidence && recorded.operations[history.operations.indexOf(evidence)]?.invokedAt;
  const historyOrigin =
    (recorded.operations[0]?.invokedAt ?? 0) - (history.operations[0]?.invokedAt ?? 0);
  return { history, historyOrigin, result, anomalies, anomalyAt };
}

/** Adds an event for each service, so that the timeline has its lane even if no fault has hit it. */
export function withServiceLanes(history: History, services: readonly Service[]): History {
  const at = history.operations[0]?.invokedAt ?? 0;
  const notes = services.map(
    ({ unit, nodes }) => ({ at, kind: 'note', text: `${unit} runs`, nodes }) as const,
  );
  return { ...history, marks: [...notes, ...history.marks] };
}

/** Removes the node from each request, for a client that may have sent it elsewhere. */
export function withoutNodes(history: History): History {
  return {
    ...history,
    operations: history.operations.map(({ node: _node, ...request }) => request),
  };
}

/** `recoveryMs` is the full recovery time, which some reruns do not use. */
export function explainAnomaly(run: FaultRun & Evaluation, recoveryMs: number): AnomalyDetails {
  const { hasAnomaly, runError, history } = run;
  const mayHaveQueue = run.lateWriteMs !== undefined;
  const isEachRoundVerified = mayHaveQueue
    ? run.isAnomalyNew
    : history.operations.length <= shortHistoryMax;
  return {
    // If every round was verified, the search for the smallest schedule starts with the last.
    anomalyAt: hasAnomaly && isEachRoundVerified ? undefined : run.anomalyAt,
    isLastRoundSuspected:
      mayHaveQueue && isEachRoundVerified && (hasAnomaly || runError !== undefined),
    mayHaveQueue,
    lateWriteMs: run.lateWriteMs ?? (hasAnomaly ? confirmationMs : finalConfirmationMs),
    stalledWrites: countStalledWrites(run, run.healedAt),
    shortRecoveryMs: mayHaveQueue ? findShortRecoveryMs(run, recoveryMs) : undefined,
  };
}

/** Counts the last acknowledged writes if all of them are lost, and enough were sent after the last fault. */
function countStalledWrites(
  { history, historyOrigin, result }: Evaluation,
  healedAt: number,
): number | undefined {
  const lost = new Set(result.lost);
  const writes = history.operations.filter(isAcknowledgedWrite);
  const stalled = writes.slice(writes.findLastIndex((write) => !lost.has(write)) + 1);
  const afterHealing = stalled.filter(({ invokedAt }) => historyOrigin + invokedAt > healedAt);
  return afterHealing.length < stalledWritesMin ? undefined : stalled.length;
}

/** Returns twice the longest recovery so far, if the failure has taken a wait that is much longer than that. */
function findShortRecoveryMs(
  {
    anomalies,
    runError,
    periods,
    project,
    lateWriteMs,
  }: Evaluation & Pick<FaultRun, 'runError' | 'periods' | 'project' | 'lateWriteMs'>,
  recoveryMs: number,
): number | undefined {
  const hasWaited =
    anomalies[0] === 'lost' ||
    (anomalies[0] === 'not-recovered' && runError?.details['isFinal'] !== true);
  const recoveries = [
    ...periods.slice(0, -1).map(({ to, healingAt = to }) => to - healingAt),
    ...project.table.map((row) => row.recoveryMs ?? 0),
  ];
  const shortMs = Math.max(
    shortRecoveryMsMin,
    2_000 * Math.ceil(Math.max(0, ...recoveries) / 1_000),
  );
  const fullMs = (anomalies[0] === 'lost' ? lateWriteMs : undefined) ?? recoveryMs;
  return hasWaited && shortMs <= fullMs / 2 ? shortMs : undefined;
}

/** A fault can lose writes from long before it, but none from after it, so the last lost write is the nearest. */
function findNearestOperation(
  { operations, set }: History,
  { lost, linearizable }: CheckResult,
): Operation | undefined {
  if (linearizable.kind === 'violation') return linearizable.impossible;
  if (lost.length > 0) return lost.at(-1);
  const suspects = new Set(
    set?.copies?.flatMap((copy) => ('missing' in copy ? [...copy.missing, ...copy.extra] : [])),
  );
  const readIds = new Set<string>();
  for (const id of set?.finalRead ?? []) (readIds.has(id) ? suspects : readIds).add(id);
  return operations.findLast(
    ({ key, outcome }) => suspects.has(key) || (outcome.kind === 'not-taken' && readIds.has(key)),
  );
}
