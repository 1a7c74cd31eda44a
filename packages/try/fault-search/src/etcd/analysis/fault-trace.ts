// Describes the requests of a run in relation to the injected fault. All times are in milliseconds since the start
// of the run.
import { haveCommonKeys, outageMs } from '@corral/fault-proxy';
import type { EtcdRequestRecord, KeyRange, RequestFaultKind } from '@corral/fault-proxy';
import type { Observation } from '@corral/kit';
import { observeKeys } from '../../runs/final-state.js';
import { getCallSite } from '../../runs/request-shapes.js';
import { findFaultedRequest, findRetry } from '../../runs/test-run.js';
import type { StoredKey, TestRun } from '../../runs/test-run.js';

export type FaultEffect =
  /** One request fails. */
  | 'error'
  /** Requests fail or block for a while. */
  | 'outage'
  /** A watch or a keep-alive stream is closed. */
  | 'closed-stream'
  | 'lease-loss'
  /** No request fails, but requests are reordered or a process dies. */
  | 'interleaving';

export const faultEffects: Readonly<Record<RequestFaultKind<'etcd'>, FaultEffect>> = {
  'answer-lost': 'error',
  refused: 'error',
  'lease-expired': 'lease-loss',
  'watch-ended': 'closed-stream',
  'renewal-lost': 'closed-stream',
  'watch-compacted': 'closed-stream',
  'leader-killed': 'outage',
  'no-leader': 'outage',
  unavailable: 'outage',
  'late-start': 'outage',
  overtaken: 'interleaving',
  'killed-before': 'interleaving',
  'killed-after': 'interleaving',
};

export type FaultTrace = {
  readonly run: TestRun;
  readonly kind: RequestFaultKind<'etcd'>;
  readonly effect: FaultEffect;
  readonly requests: readonly EtcdRequestRecord[];
  /** The requests of a run without a fault. Their names can be compared with those in `requests`. */
  readonly baseline: readonly EtcdRequestRecord[];
  /** The first request that the fault was injected into. Undefined for `late-start`. */
  readonly faulted: EtcdRequestRecord | undefined;
  /** The requests after `faulted`. */
  readonly later: readonly EtcdRequestRecord[];
  readonly faultStartAt: number;
  /** When etcd was fully available again. */
  readonly faultEndAt: number;
  /**
   * The time at which the test failed. If the runner reports no such time, this is the start of the test's cleanup.
   * If that is unknown too, it is the end of the run.
   */
  readonly testEndAt: number;
};

export function readTrace(run: TestRun): FaultTrace {
  const kind = run.failure?.kind as RequestFaultKind<'etcd'>;
  const effect = faultEffects[kind];
  const faulted = findFaultedRequest(run);
  const faultStartAt = faulted?.at ?? run.outage?.from ?? 0;
  const failedAt = run.result?.failure?.at;
  return {
    run,
    kind,
    effect,
    requests: run.seen,
    baseline: run.baseline?.seen ?? [],
    faulted,
    later: run.seen.slice(faulted === undefined ? 0 : run.seen.indexOf(faulted) + 1),
    faultStartAt,
    faultEndAt: faultStartAt + (effect === 'outage' ? outageMs : 0),
    testEndAt:
      failedAt === undefined ? (findCleanupTime(run) ?? run.lengthMs) : failedAt - run.from,
  };
}

/**
 * Returns a string that identifies the application code that has to handle the fault. Findings with the same string
 * are reported together.
 */
export function identifyHandler({ run, effect, faulted }: FaultTrace, request = faulted): string {
  return `${effect === 'outage' ? 'error' : effect} at ${getCallSite(request, run.test)}`;
}

/** Returns the time at which the test's cleanup started, or undefined if the runner does not report it. */
export function findCleanupTime({ result, from }: TestRun): number | undefined {
  const cleanup = result?.phases?.find(({ phase }) => phase === 'clean-up');
  return cleanup && cleanup.at - from;
}

/** Finds the same request in the baseline run. It must have the same name and the same occurrence number (`count`). */
export function findInBaseline(
  { baseline }: FaultTrace,
  { name, count }: EtcdRequestRecord,
): EtcdRequestRecord | undefined {
  return baseline.find((request) => request.name === name && request.count === count);
}

export function isReadOrWrite({ sort }: EtcdRequestRecord): boolean {
  return sort === 'read' || sort === 'write';
}

/** Returns the message of the error that etcd responded with, if any. */
export function getServerError({ answer }: EtcdRequestRecord): string | undefined {
  return /^refused: (.*)/s.exec(answer ?? '')?.[1];
}

/** Whether the client received a response that was not an error. */
export function hasSucceeded(request: EtcdRequestRecord): boolean {
  const isAnswered = request.answer !== undefined && request.failure !== 'answer-lost';
  return isAnswered && getServerError(request) === undefined;
}

/** Returns the first read or write that failed because of the fault, and never succeeded on a retry. */
export function findAbandonedRequest(trace: FaultTrace): EtcdRequestRecord | undefined {
  if (trace.effect !== 'error' && trace.effect !== 'outage') return undefined;
  return trace.requests.find(
    (request) =>
      request.failure !== undefined &&
      isReadOrWrite(request) &&
      !hasSucceeded(request) &&
      findSuccessfulRetry(trace, request) === undefined,
  );
}

/** Follows the retries of a request until one succeeds. A retry may use a new key or a new client. */
export function findSuccessfulRetry(
  trace: FaultTrace,
  request: EtcdRequestRecord,
): EtcdRequestRecord | undefined {
  const { run, requests } = trace;
  const next = requests
    .slice(requests.indexOf(request) + 1)
    .find(({ name }) => name === request.name);
  if (next === undefined) return undefined;
  const isRetry =
    countRequestsByName(requests, request) > countRequestsByName(trace.baseline, request) ||
    (findRetry(request, run) !== undefined && !isNextStep(trace, request, next));
  if (!isRetry) return undefined;
  return hasSucceeded(next) ? next : findSuccessfulRetry(trace, next);
}

/**
 * Looks up the first key that the request wrote in the final contents of etcd. The list has one entry if the key
 * still exists, and is empty otherwise.
 */
export function observeWrittenKey(
  run: TestRun,
  { writes = [] }: EtcdRequestRecord,
): Observation<readonly StoredKey[]> {
  const written = writes.slice(0, 1).map(({ keys }) => keys);
  return observeKeys(run, (range) => haveCommonKeys(written, [range]));
}

export function countRequestsByName(
  requests: readonly EtcdRequestRecord[],
  { name }: Pick<EtcdRequestRecord, 'name'>,
): number {
  return requests.filter((request) => request.name === name).length;
}

/**
 * Whether `repeat` is a normal step of the test, and not a retry of `request`. It is a normal step if the baseline
 * run sends the same sequence of requests from `request` to `repeat`.
 */
function isNextStep(
  trace: FaultTrace,
  request: EtcdRequestRecord,
  repeat: EtcdRequestRecord,
): boolean {
  const listSteps = (requests: readonly EtcdRequestRecord[]): string | undefined => {
    const steps = requests.filter(isReadOrWrite);
    const [start, end] = [request, repeat].map(({ name, count }) =>
      steps.findIndex((step) => step.name === name && step.count === count),
    );
    return end === -1
      ? undefined
      : steps
          .slice(start, end)
          .map(({ name }) => name)
          .join('\n');
  };
  return listSteps(trace.requests) === listSteps(trace.baseline);
}

/**
 * Whether the request applies to `key`. For etcd's v2 API, keys below the request's key also match, because a
 * request for a directory is recorded with only the directory's key.
 */
export function coversKey({ keys = [], isV2 }: EtcdRequestRecord, key: KeyRange): boolean {
  return (
    haveCommonKeys(keys, [key]) ||
    (isV2 === true && keys.some(({ from }) => key.from.startsWith(from.replace(/\/?$/, '/'))))
  );
}
