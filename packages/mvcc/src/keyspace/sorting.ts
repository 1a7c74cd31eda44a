// An incremental merge sort. Short runs are sorted natively and then merged pairwise.
import type { Pace, Parts } from './pace.js';

type Compare<One> = (a: One, b: One) => number;

/** A run of this length takes a few milliseconds to sort. */
const runLength = 4096;

/** The sort is stable. */
export function* sortedInParts<One>(
  all: readonly One[],
  compare: Compare<One>,
  pace: Pace,
): Parts<readonly One[]> {
  if (all.length <= runLength) return all.toSorted(compare);
  let runs: (readonly One[])[] = [];
  for (let at = 0; at < all.length; at += runLength) {
    runs.push(all.slice(at, at + runLength).sort(compare));
    yield;
  }
  while (runs.length > 1) {
    const merged: (readonly One[])[] = [];
    for (let at = 0; at < runs.length; at += 2) {
      merged.push(yield* merge(runs[at] ?? [], runs[at + 1] ?? [], compare, pace));
    }
    runs = merged;
  }
  return runs[0] ?? [];
}

function* merge<One>(
  some: readonly One[],
  more: readonly One[],
  compare: Compare<One>,
  pace: Pace,
): Parts<readonly One[]> {
  const [last, next] = [some.at(-1), more[0]];
  if (last === undefined || next === undefined || compare(last, next) <= 0)
    return some.concat(more);
  const merged: One[] = [];
  let [i, j] = [0, 0];
  while (i < some.length && j < more.length) {
    const [a, b] = [some[i] as One, more[j] as One];
    if (compare(a, b) <= 0) {
      merged.push(a);
      i += 1;
    } else {
      merged.push(b);
      j += 1;
    }
    if (pace.step()) yield;
  }
  return merged.concat(some.slice(i), more.slice(j));
}
