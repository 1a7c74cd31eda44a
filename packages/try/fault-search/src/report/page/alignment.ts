// Aligns a faulted run with its baseline run. Requests are matched by name, because their times differ.
import { endId } from './timeline.js';
import type { Entry } from './timeline.js';

/** One row of the side-by-side view. A side is undefined if only the other run has the entry. */
export type Row = { readonly faulted?: Entry | undefined; readonly baseline?: Entry | undefined };

type Divergence = { readonly row: Row; readonly text: string };

/** A request that both runs sent, with its index in each. Matches form a linked list through `previous`. */
type Match = {
  readonly left: number;
  readonly right: number;
  readonly previous?: Match | undefined;
};

export function alignRuns(faulted: readonly Entry[], baseline: readonly Entry[]): readonly Row[] {
  const rows: Row[] = [];
  const end = { left: faulted.length, right: baseline.length };
  let [left, right] = [0, 0];
  for (const match of [...findCommonSubsequence(faulted, baseline), end]) {
    for (; left < match.left; left += 1) rows.push({ faulted: faulted[left] });
    for (; right < match.right; right += 1) rows.push({ baseline: baseline[right] });
    if (match !== end) rows.push({ faulted: faulted[left], baseline: baseline[right] });
    left += 1;
    right += 1;
  }
  return rows;
}

/**
 * Finds the first request or response after the fault that differs between the two runs. Three kinds of difference
 * are ignored: the retry of a rejected request, a different order of requests, and a different number of reads and
 * watches.
 */
export function findFirstDifference(rows: readonly Row[]): Divergence | undefined {
  const faultIndex = rows.findIndex(({ faulted }) => faulted?.isFaulted);
  const faultRow = rows[faultIndex];
  const faultedIds = new Set(rows.flatMap(({ faulted }) => faulted?.id ?? []));
  const baselineIds = new Set(rows.flatMap(({ baseline }) => baseline?.id ?? []));
  const isSuccessfulRetry = ({ text, response }: Entry): boolean =>
    faultRow?.faulted?.arrows.request === 'broken' &&
    text === faultRow.faulted.text &&
    response === faultRow.baseline?.response;
  const isMissingFrom = (ids: ReadonlySet<string>, { id, isRoutine }: Entry): boolean =>
    id !== undefined && !ids.has(id) && !(isRoutine && ids.has(id.replace(/\d+$/, '1')));
  for (const row of rows.slice(faultIndex + 1)) {
    const { faulted, baseline } = row;
    if (faulted?.isFaulted || faulted?.id === endId || baseline?.id === endId) continue;
    if (faulted !== undefined && baseline !== undefined) {
      if (faulted.response === baseline.response) continue;
      const text = `“${faulted.response}” instead of “${baseline.response}” for ${faulted.text}`;
      return { row, text };
    }
    if (faulted && isMissingFrom(baselineIds, faulted) && !isSuccessfulRetry(faulted)) {
      const response = faulted.response === '' ? '' : `: ${faulted.response}`;
      return { row, text: `${faulted.text} occurred only with the fault${response}` };
    }
    if (baseline && isMissingFrom(faultedIds, baseline)) {
      return { row, text: `${baseline.text} occurred only without the fault` };
    }
  }
  return undefined;
}

/**
 * Returns the longest common subsequence of the two runs. IDs are unique within a run, so this reduces to finding
 * the longest increasing subsequence of baseline indexes.
 */
function findCommonSubsequence(
  faulted: readonly Entry[],
  baseline: readonly Entry[],
): readonly Match[] {
  const baselineIndexes = new Map(baseline.map(({ id }, index) => [id, index]));
  // `chains[i]` is a chain of i + 1 matches. Of all such chains, it is the one that ends at the lowest baseline
  // index, which leaves the most room to extend it.
  const chains: Match[] = [];
  for (const [left, { id }] of faulted.entries()) {
    const right = id === undefined ? undefined : baselineIndexes.get(id);
    if (right === undefined) continue;
    const length = countChainsBefore(right, chains);
    chains[length] = { left, right, previous: chains[length - 1] };
  }
  const matches: Match[] = [];
  for (let match = chains.at(-1); match !== undefined; match = match.previous) matches.push(match);
  return matches.reverse();
}

/** Counts the chains that end before `index`. They are sorted by their end, so a binary search works. */
function countChainsBefore(index: number, chains: readonly Match[]): number {
  let [low, high] = [0, chains.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((chains[middle]?.right ?? index) < index) low = middle + 1;
    else high = middle;
  }
  return low;
}
