// Derives a run's timeline from its recorded requests. Times are in milliseconds since the start of
// the run.
import { outageMs } from '../../run/run.js';
import { isAside, isOfEnvtest } from './seen.js';
import type { KubernetesSeen } from './seen.js';

/** How long the `stale-cache` fault delays a kind's watch events after the response to a write. */
export const staleMs = 500;
const retryAfterMs = 1_000;

/**
 * Returns when the operator's view of the server was accurate again. Returns Infinity while a watch
 * has not resumed, and 0 if no fault was injected.
 */
export function faultEndIn(seen: readonly KubernetesSeen[]): number {
  const hit = seen.findLast(({ failure }) => failure !== undefined);
  if (hit === undefined) return 0;
  const { at, endedAt = at, failure, resource } = hit;
  const watches = seen.filter(({ sort, answer }) => sort === 'watch' && answer === 'watching');
  const backAt = (kind: string): number =>
    watches.find((one) => one.resource === kind && one.at > at)?.at ?? Infinity;
  if (failure === 'restarted') {
    const first = seen.find((one) => one.failure !== undefined)?.at ?? at;
    const broken = watches.filter((one) => one.at < at && !one.isOfOne);
    return Math.max(first + outageMs, ...broken.map((one) => backAt(one.resource)));
  }
  if (isOfInformer(hit, seen)) return backAt(resource);
  return (
    endedAt + (failure === 'stale-cache' ? staleMs : failure === 'throttled' ? retryAfterMs : 0)
  );
}

/**
 * Returns when the operator's last watch ended. Returns Infinity if a watch is still open, or if
 * there never was one.
 */
export function watchesEndIn(seen: readonly KubernetesSeen[]): number {
  const watches = seen.filter(({ sort, isOfOne }) => sort === 'watch' && !isOfOne);
  if (watches.length === 0) return Infinity;
  return watches.reduce((last, { endedAt = Infinity }) => Math.max(last, endedAt), 0);
}

/**
 * Whether the request is a watch, a watch event, or the list that fills a cache before the first
 * watch of its kind.
 */
export function isOfInformer(request: KubernetesSeen, seen: readonly KubernetesSeen[]): boolean {
  const { verb, resource, at, caller } = request;
  if (verb !== 'list') return verb === 'watch';
  const alike = seen.filter(
    (one) => one.resource === resource && one.caller.name === caller.name && one.isSpared !== true,
  );
  const watch = alike.find(({ sort }) => sort === 'watch');
  if (watch === undefined || watch.at < at) return false;
  // Only the last successful list fills the cache. An earlier one may come from the test.
  const later = alike.filter((one) => one.verb === 'list' && one.at > at && one.at < watch.at);
  return later.length <= (request.failure === undefined ? 0 : 1);
}

/**
 * Returns the applied writes that are known to come from the test. They mark the test's steps, and
 * are the same in every run.
 */
export function testWritesIn(seen: readonly KubernetesSeen[]): readonly KubernetesSeen[] {
  return seen.filter(
    (one) =>
      one.isSpared === true && (one.wrote ?? []).length > 0 && !isAside(one) && !isOfEnvtest(one),
  );
}
