// Derives a run's timeline from its recorded requests. Times are in milliseconds since the start of
// the run.
import { outageMs } from '../../injection/run.js';
import { isBackgroundResource, isEnvtestResource } from './request-record.js';
import type { KubernetesRequestRecord } from './request-record.js';

/** How long the `stale-cache` fault delays a kind's watch events after the response to a write. */
export const staleMs = 500;
const retryAfterMs = 1_000;

/**
 * Returns the time at which the fault stopped affecting the operator. Returns Infinity while an
 * interrupted watch has not resumed, and 0 if no fault was injected.
 */
export function findFaultEnd(requests: readonly KubernetesRequestRecord[]): number {
  const lastFaulted = requests.findLast(({ failure: fault }) => fault !== undefined);
  if (lastFaulted === undefined) return 0;
  const { at, endedAt = at, failure: fault, resource } = lastFaulted;
  const watches = requests.filter(({ sort, answer }) => sort === 'watch' && answer === 'watching');
  const findResumeTime = (kind: string): number =>
    watches.find((watch) => watch.resource === kind && watch.at > at)?.at ?? Infinity;
  if (fault === 'restarted') {
    const firstFaultAt = requests.find((request) => request.failure !== undefined)?.at ?? at;
    const interruptedWatches = watches.filter((watch) => watch.at < at && !watch.isOfOne);
    return Math.max(
      firstFaultAt + outageMs,
      ...interruptedWatches.map((watch) => findResumeTime(watch.resource)),
    );
  }
  if (isInformerRequest(lastFaulted, requests)) return findResumeTime(resource);
  return endedAt + (fault === 'stale-cache' ? staleMs : fault === 'throttled' ? retryAfterMs : 0);
}

/** Returns the time of the last request, response or watch event. Returns Infinity while a response is pending. */
export function findActivityEnd(requests: readonly KubernetesRequestRecord[]): number {
  const getEndTime = ({ sort, at, endedAt = Infinity }: KubernetesRequestRecord): number =>
    sort === 'watch' || sort === 'event' ? at : endedAt;
  return requests.reduce(
    (last, request) => (isBackgroundResource(request) ? last : Math.max(last, getEndTime(request))),
    0,
  );
}

/**
 * Returns the time at which the operator's last watch ended. Returns Infinity if a watch is still open, or if
 * the operator never opened one.
 */
export function findWatchesEnd(requests: readonly KubernetesRequestRecord[]): number {
  const watches = requests.filter(
    ({ sort, isOfOne: isSingleObject }) => sort === 'watch' && !isSingleObject,
  );
  if (watches.length === 0) return Infinity;
  return watches.reduce((last, { endedAt = Infinity }) => Math.max(last, endedAt), 0);
}

/**
 * Whether the request is a watch, a watch event, or the list that fills a cache before the first
 * watch of its kind.
 */
export function isInformerRequest(
  request: KubernetesRequestRecord,
  requests: readonly KubernetesRequestRecord[],
): boolean {
  const { verb, resource, at, caller } = request;
  if (verb !== 'list') return verb === 'watch';
  const relatedRequests = requests.filter(
    (other) =>
      other.resource === resource && other.caller.name === caller.name && other.isSpared !== true,
  );
  const watch = relatedRequests.find(({ sort }) => sort === 'watch');
  if (watch === undefined || watch.at < at) return false;
  // Accept only the last list before the watch, because an earlier one may come from the test. If this list got
  // a fault, allow one more list after it, because only a successful list fills the cache.
  const laterLists = relatedRequests.filter(
    (other) => other.verb === 'list' && other.at > at && other.at < watch.at,
  );
  return laterLists.length <= (request.failure === undefined ? 0 : 1);
}

/**
 * Returns the applied writes that are known to come from the test. They mark the test's steps, and
 * are the same in every run.
 */
export function findTestWrites(
  requests: readonly KubernetesRequestRecord[],
): readonly KubernetesRequestRecord[] {
  return requests.filter(
    (request) =>
      request.isSpared === true &&
      (request.wrote ?? []).length > 0 &&
      !isBackgroundResource(request) &&
      !isEnvtestResource(request),
  );
}
