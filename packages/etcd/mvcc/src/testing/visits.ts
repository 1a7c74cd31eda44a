// Counts the key versions that a store reads, changes or frees. Simulations use the count to
// measure how much work a member does in one event-loop iteration, independently of machine speed.
// It costs nothing in production, because `Version` is patched only while counting.
import { Version } from '../keyspace/version.js';

/**
 * Calls `onVisit` whenever any store in this process touches a version. Consecutive touches of the
 * same version count once. Returns a function that stops counting.
 */
export function countVisits(onVisit: () => void): () => void {
  const { prototype } = Version;
  const originals = Object.getOwnPropertyDescriptors(prototype);
  const getLive = originals.live.get as (this: Version) => Version | undefined;
  const forgetPrevious: (this: Version) => void = Reflect.get(prototype, 'forgetPrevious');
  let last: Version | undefined;
  const visit = (version: Version): void => {
    if (version === last) return;
    last = version;
    onVisit();
  };
  Object.defineProperty(prototype, 'live', {
    ...originals.live,
    get(this: Version) {
      visit(this);
      return getLive.call(this);
    },
  });
  Object.defineProperty(prototype, 'forgetPrevious', {
    ...originals.forgetPrevious,
    value(this: Version) {
      visit(this);
      forgetPrevious.call(this);
    },
  });
  return () => {
    Object.defineProperties(prototype, {
      live: originals.live,
      forgetPrevious: originals.forgetPrevious,
    });
  };
}
