// What the requests of a run tell about its course. Times are milliseconds since its start.
import { outageMs } from '../../run/run.js';
import { isAside, isOfEnvtest } from './seen.js';
import type { KubernetesSeen } from './seen.js';

/** So long the events of a kind stay behind the answer to a write. */
export const staleMs = 500;
const retryAfterMs = 1_000;

/** From when on the operator saw the server as it was again: Infinity while a watch is not back, 0 without a fault. */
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

/** When the operator's last watch ended: Infinity while it has one, or has had none. */
export function watchesEndIn(seen: readonly KubernetesSeen[]): number {
  const watches = seen.filter(({ sort, isOfOne }) => sort === 'watch' && !isOfOne);
  if (watches.length === 0) return Infinity;
  return watches.reduce((last, { endedAt = Infinity }) => Math.max(last, endedAt), 0);
}

/** A watch, one of its events, or the list that fills a cache before the first watch of its kind. */
export function isOfInformer(request: KubernetesSeen, seen: readonly KubernetesSeen[]): boolean {
  const { verb, resource, at, caller } = request;
  if (verb !== 'list') return verb === 'watch';
  const alike = seen.filter(
    (one) => one.resource === resource && one.caller.name === caller.name && one.isSpared !== true,
  );
  const watch = alike.find(({ sort }) => sort === 'watch');
  if (watch === undefined || watch.at < at) return false;
  // Only the last list that got through fills the cache: an earlier one may be the test's.
  const later = alike.filter((one) => one.verb === 'list' && one.at > at && one.at < watch.at);
  return later.length <= (request.failure === undefined ? 0 : 1);
}

/** The applied writes that are known to be the test's. They are its steps, and the same in each run. */
export function testWritesIn(seen: readonly KubernetesSeen[]): readonly KubernetesSeen[] {
  return seen.filter(
    (one) =>
      one.isSpared === true && (one.wrote ?? []).length > 0 && !isAside(one) && !isOfEnvtest(one),
  );
}
