// Finds the setup and cleanup requests that nearly all tests of a suite share.
import type { RecordedRequest } from '@corral/fault-proxy';
import { countBy } from '../runs/collections.js';

const sharingTestsMin = 3;
const sharingFractionMin = 0.8;

/** A test's requests, each with a name that is comparable across tests. */
export type GeneralizedTrace = readonly {
  readonly request: RecordedRequest;
  readonly name: string;
}[];

/**
 * Returns the requests that belong to shared setup and cleanup. A request counts if nearly all tests send it, and
 * it is at the start or the end of its test.
 */
export function findSharedRequests(
  allTraces: readonly GeneralizedTrace[],
): ReadonlySet<RecordedRequest> {
  const traces = allTraces.filter(({ length }) => length > 0);
  const names = traces.flatMap((trace) => [...new Set(trace.map(({ name }) => name))]);
  const countTests = countBy(names, (name) => name);
  const threshold = Math.max(sharingTestsMin, sharingFractionMin * traces.length);
  const isSpecific = ({ name }: GeneralizedTrace[number]): boolean => countTests(name) < threshold;
  // If most tests send nothing but the common requests, those requests are the subject of the tests. Do not treat
  // them as setup.
  if (traces.filter((trace) => trace.some(isSpecific)).length < traces.length / 3) return new Set();
  return new Set(
    traces.flatMap((trace) => {
      const [first, last] = [trace.findIndex(isSpecific), trace.findLastIndex(isSpecific)];
      return trace.filter((_, i) => i < first || i > last).map(({ request }) => request);
    }),
  );
}
