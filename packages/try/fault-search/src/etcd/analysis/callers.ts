// Relates requests to the code that sent them, as far as the test runner has identified it.
import type { EtcdRequestRecord, RequestCaller } from '@corral/fault-proxy';
import type { Classification } from '../../classifier/outcome.js';
import type { TestRun } from '../../runs/test-run.js';

/**
 * For a watch event, returns the request that opened the watch. For a request that uses a lease, returns the
 * request that created the lease. Otherwise, returns the request itself.
 */
export function findOrigin({ seen }: TestRun, request: EtcdRequestRecord): EtcdRequestRecord {
  const lease = request.lease ?? request.writes?.[0]?.lease;
  const isOrigin = (other: EtcdRequestRecord): boolean =>
    request.sort === 'event'
      ? other.watch === request.watch
      : lease !== undefined && other.lease === lease;
  return seen.find(isOrigin) ?? request;
}

/** Whether the application may have returned the error of one of these requests to a test that ignored it. */
export function mayTestDiscardError(
  { result }: TestRun,
  ...requests: readonly (EtcdRequestRecord | undefined)[]
): boolean {
  return (
    result?.failure?.mayIgnoreErrors === true ||
    requests.some(
      (request) => request?.caller?.errorPath === 'discarded' || request?.caller?.isTest,
    )
  );
}

/** Whether the request is known to come from background work, which has no caller to return an error to. */
export function isSentInBackground({ caller }: EtcdRequestRecord): boolean {
  return caller !== undefined && caller.errorPath === undefined;
}

/**
 * Returns the application's stack frames, innermost first, for the request that is most relevant to the
 * classification. Reports show them as the location of the problem.
 */
export function findSourceFrames(
  run: TestRun,
  classification: Classification,
): RequestCaller['frames'] {
  const frames = findBlamedFrames(run, classification);
  // If no frames are blamed, fall back to those of the faulted request. Skip that for Kubernetes, where a
  // request's `caller` describes its client and has no frames.
  if (frames.length > 0 || run.protocol === 'kubernetes') return frames;
  return findFrames(run, run.seen.filter(isFaulted).slice(0, 1));
}

/**
 * Returns the stack frames that identify a bug. Unlike `findSourceFrames`, this ignores the faulted request if
 * it only triggered an outage or a lease expiry. Any other request could have been the trigger, so its source
 * line says nothing about the bug.
 */
export function findBlamedFrames(
  run: TestRun,
  { proof = [] }: Classification,
): RequestCaller['frames'] {
  if (run.protocol === 'kubernetes') return [];
  const isRequestFault = run.failure?.kind === 'refused' || run.failure?.kind === 'answer-lost';
  const faulted = isRequestFault ? run.seen.filter(isFaulted).slice(0, 1) : [];
  return findFrames(run, [...faulted, ...proof.map(({ request }) => request)]);
}

function isFaulted({ failure }: EtcdRequestRecord): boolean {
  return failure !== undefined;
}

function findFrames(run: TestRun, requests: readonly EtcdRequestRecord[]): RequestCaller['frames'] {
  const callers = requests.flatMap((request) => [request.caller, findOrigin(run, request).caller]);
  return callers.find((caller) => caller !== undefined && caller.frames.length > 0)?.frames ?? [];
}
