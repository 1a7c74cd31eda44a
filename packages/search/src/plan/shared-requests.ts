// Which requests of a test are the set-up and clean-up that nearly all tests share.
import type { RecordedRequest } from '@corral/witness';
import { masked } from './shapes.js';

const testsLeast = 3;
const shareLeast = 0.8;

/** For the requests of each test, those at its beginning and end that nearly all tests have. */
export function sharedAmong(
  tests: readonly (readonly RecordedRequest[])[],
): ReadonlySet<RecordedRequest> {
  const asking = tests.filter(({ length }) => length > 0);
  const names = asking.map((requests) => requests.map(({ name }) => masked(name)));
  const counts = new Map<string, number>();
  for (const name of names.flatMap((ofOne) => [...new Set(ofOne)])) {
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  const least = Math.max(testsLeast, shareLeast * asking.length);
  const isOwn = (name: string): boolean => (counts.get(name) ?? 0) < least;
  // Where most tests send nothing else, these requests are what the tests are about.
  if (names.filter((ofOne) => ofOne.some(isOwn)).length < asking.length / 3) return new Set();
  return new Set(
    asking.flatMap((requests, test) => {
      const [first, last] = [names[test]?.findIndex(isOwn), names[test]?.findLastIndex(isOwn)];
      return requests.filter((_, i) => first === -1 || i < (first ?? 0) || i > (last ?? 0));
    }),
  );
}
