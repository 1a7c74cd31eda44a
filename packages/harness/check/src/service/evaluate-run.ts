// Evaluates the history of a check of the user's service, and finds what its report says besides the verdict.
import type { History, Operation, SetVerdict } from '@corral/history-checker';
import { hasErrorCode } from '@corral/kit';
import { shiftToZero } from '../check/histories.js';
import type { CheckResult } from '../report/report.js';
import type { EvaluatedRun } from '../engine/reruns.js';
import { shortHistoryMax } from '../engine/verification-budget.js';
import { hasSucceeded, isAcknowledgedWrite } from '../workload/traffic.js';
import { isApplication } from './project.js';
import type { Service } from './project.js';
import type { FaultRun } from './run-faults.js';
import type { WorkloadSource } from './workload-source.js';

export type Evaluation = Pick<EvaluatedRun, 'anomalies' | 'anomalyAt' | 'isLastRoundSuspected'> & {
  /** Its times are relative to the first request or event. */
  readonly history: History;
  /** The time 0 of `history`, in the time of `periods`. */
  readonly historyOrigin: number;
  readonly result: CheckResult;
  /** The number of acknowledged writes at the end, if none of them became readable although no fault was active. */
  readonly stalledWrites: number | undefined;
  /** A wait that is probably long enough for the reruns of a project's failure, if it is shorter than this run's. */
  readonly shortRecoveryMs: number | undefined;
};

export type FinishedRun = FaultRun &
  Evaluation & { readonly tookMs: number; readonly clientCrashes: number };

type Anomaly = NonNullable<SetVerdict['anomalies']>[number] | 'not-linearizable' | 'not-recovered';

/** A recovery has ten writes, some of which may have been sent during the fault. */
const stalledWritesMin = 5;
const shortRecoveryMsMin = 15_000;

/** `recoveryMs` is the full recovery time, which some reruns do not use. */
export function evaluateRun(
  run: FaultRun,
  source: WorkloadSource,
  requests: History,
  recoveryMs: number,
): Evaluation {
  const { hasAnomaly, runError } = run;
  const { layout } = source;
  const recorded = run.usesNodes ? requests : withoutNodes(requests);
  const history = shiftToZero(
    isApplication(layout) ? withServiceLanes(recorded, layout.services) : recorded,
  );
  const historyOrigin =
    (recorded.operations[0]?.invokedAt ?? 0) - (history.operations[0]?.invokedAt ?? 0);
  const result = source.evaluate(history);
  const { set, lost, linearizable } = result;
  const anomalies: Anomaly[] = [
    ...(set?.anomalies ?? (lost.length > 0 ? (['lost'] as const) : [])),
  ];
  if (linearizable.kind === 'violation') anomalies.unshift('not-linearizable');
  if (hasErrorCode(runError, 'E_TIMEOUT')) anomalies.push('not-recovered');
  const mayHaveQueue = run.lateWriteMs !== undefined;
  const isEachRoundVerified = mayHaveQueue
    ? run.isAnomalyNew
    : history.operations.length <= shortHistoryMax;
  // If every round was verified, the search for the smallest schedule starts with the last.
  const evidence =
    hasAnomaly && isEachRoundVerified ? undefined : findNearestOperation(history, result);
  return {
    history,
    historyOrigin,
    result,
    anomalies,
    anomalyAt: evidence && recorded.operations[history.operations.indexOf(evidence)]?.invokedAt,
    isLastRoundSuspected:
      mayHaveQueue && isEachRoundVerified && (hasAnomaly || runError !== undefined),
    stalledWrites: countStalledWrites({ history, historyOrigin, result }, run.healedAt),
    shortRecoveryMs: mayHaveQueue ? findShortRecoveryMs(run, anomalies[0], recoveryMs) : undefined,
  };
}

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

/** Removes the node from each request, for a client that may have sent it elsewhere. */
function withoutNodes(history: History): History {
  const operations = history.operations.map(({ node: _node, ...request }) => request);
  return { ...history, operations };
}

/** Adds an event for each service, so that the timeline has its lane even if no fault has hit it. */
function withServiceLanes(history: History, services: readonly Service[]): History {
  const at = history.operations[0]?.invokedAt ?? 0;
  const notes = services.map(
    ({ unit, nodes }) => ({ at, kind: 'note', text: `${unit} runs`, nodes }) as const,
  );
  return { ...history, marks: [...notes, ...history.marks] };
}

/** Counts the last acknowledged writes if all of them are lost, and enough were sent after the last fault. */
function countStalledWrites(
  { history, historyOrigin, result }: Pick<Evaluation, 'history' | 'historyOrigin' | 'result'>,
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
  { runError, periods, project, lateWriteMs }: FaultRun,
  anomaly: Anomaly | undefined,
  recoveryMs: number,
): number | undefined {
  const hasWaited =
    anomaly === 'lost' || (anomaly === 'not-recovered' && runError?.details['isFinal'] !== true);
  const recoveries = [
    ...periods.slice(0, -1).map(({ to, healingAt = to }) => to - healingAt),
    ...project.table.map((row) => row.recoveryMs ?? 0),
  ];
  const shortMs = Math.max(
    shortRecoveryMsMin,
    2_000 * Math.ceil(Math.max(0, ...recoveries) / 1_000),
  );
  const fullMs = (anomaly === 'lost' ? lateWriteMs : undefined) ?? recoveryMs;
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
