// An incremental merge sort. Short runs are sorted natively and then merged pairwise.
import type { StepBudget, Incremental } from './incremental.js';

type Compare<Item> = (a: Item, b: Item) => number;

/** A run of this length takes a few milliseconds to sort. */
const runLength = 4096;

/** A stable sort that yields between batches of work. */
export function* sortInParts<Item>(
  items: readonly Item[],
  compare: Compare<Item>,
  budget: StepBudget,
): Incremental<readonly Item[]> {
  if (items.length <= runLength) return items.toSorted(compare);
  let runs: (readonly Item[])[] = [];
  for (let i = 0; i < items.length; i += runLength) {
    runs.push(items.slice(i, i + runLength).sort(compare));
    yield;
  }
  while (runs.length > 1) {
    const merged: (readonly Item[])[] = [];
    for (let i = 0; i < runs.length; i += 2) {
      merged.push(yield* merge(runs[i] ?? [], runs[i + 1] ?? [], compare, budget));
    }
    runs = merged;
  }
  return runs[0] ?? [];
}

function* merge<Item>(
  left: readonly Item[],
  right: readonly Item[],
  compare: Compare<Item>,
  budget: StepBudget,
): Incremental<readonly Item[]> {
  const [leftLast, rightFirst] = [left.at(-1), right[0]];
  if (leftLast === undefined || rightFirst === undefined || compare(leftLast, rightFirst) <= 0)
    return left.concat(right);
  const merged: Item[] = [];
  let [i, j] = [0, 0];
  while (i < left.length && j < right.length) {
    const [a, b] = [left[i] as Item, right[j] as Item];
    if (compare(a, b) <= 0) {
      merged.push(a);
      i += 1;
    } else {
      merged.push(b);
      j += 1;
    }
    if (budget.step()) yield;
  }
  return merged.concat(left.slice(i), right.slice(j));
}
