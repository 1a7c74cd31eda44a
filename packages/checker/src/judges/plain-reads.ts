// Checks non-quorum reads. A member serves them from its local store, which may lag but never goes
// backward. So the response must be a state that the key really had, and that was not already
// overwritten at an index that the same member reported to the same client. `search.ts` checks that
// the read did not return a future state.
import type { Operation } from '../history/history.js';
import { describe, toldIndex } from '../history/words.js';
import type { Problem } from './compile.js';
import type { Seen, Step } from './step.js';

/**
 * Returns the lower bound for each non-quorum read: the highest index that its member had already
 * reported to its client.
 */
export function floorsOf(operations: readonly Operation[]): ReadonlyMap<Operation, number> {
  const floors = new Map<Operation, number>();
  if (!operations.some(isPlainRead)) return floors;
  const told = new Map<string, number>();
  for (const operation of [...operations].sort((a, b) => a.invokedAt - b.invokedAt)) {
    const connection = `${operation.client} ${operation.node ?? ''}`;
    const floor = told.get(connection) ?? 0;
    if (isPlainRead(operation)) floors.set(operation, floor);
    told.set(connection, Math.max(floor, toldIndex(operation)));
  }
  return floors;
}

/**
 * Returns the reason why `read` is impossible, or undefined if it is valid. `problem` is the
 * compiled problem for its key.
 */
export function judgePlainRead(
  read: Operation,
  floor: number,
  problem: Problem,
): string | undefined {
  const { outcome } = read;
  const { seen } = problem;
  if (outcome.kind !== 'ok' && outcome.kind !== 'refused') return undefined;
  const { index = 0 } = outcome;
  if (index > 0 && index < floor) {
    return `${describe(read)}, although the same member had already returned index ${floor} to this client`;
  }
  const shown = outcome.kind === 'ok' ? (outcome.node?.modifiedIndex ?? 0) : 0;
  if (shown === 0) return judgeAbsence(read, Math.max(floor, index), index > 0, problem);
  const next = seen[countUpTo(seen, shown)];
  if (next === undefined || next.index > Math.max(floor, index)) return undefined;
  return (
    `${describe(read)}, which index ${next.index} had overwritten, ` +
    `although the same member had returned index ${Math.max(floor, index)} to this client`
  );
}

/**
 * Checks a read that found no key, on a member at `memberIndex`. Unless `isExact`, the member may
 * have been further ahead.
 */
function judgeAbsence(
  read: Operation,
  told: number,
  exactly: boolean,
  { seen, steps, open }: Problem,
): string | undefined {
  const newest = seen[countUpTo(seen, told) - 1];
  if (newest === undefined || newest.removed) return undefined;
  if (!exactly && seen.some((version) => version.index > told && version.removed)) return undefined;
  // A delete with an unknown index may have come after that write.
  const setAt = newest.maker?.call ?? -Infinity;
  const isGone = ({ effect, placed, end }: Step): boolean =>
    effect === 'remove' && !placed && end >= setAt;
  if (steps.some(isGone) || open.some((alike) => alike.steps.some(isGone))) return undefined;
  return (
    `${describe(read)}, although the key was set at index ${newest.index} ` +
    `and the member had reached index ${told}`
  );
}

/**
 * Counts the versions whose index is at most `index`. It uses binary search, because it runs for
 * every non-quorum read.
 */
function countUpTo(seen: readonly Seen[], index: number): number {
  let [low, high] = [0, seen.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((seen[middle]?.index ?? 0) <= index) low = middle + 1;
    else high = middle;
  }
  return low;
}

export function isPlainRead({ action, outcome }: Operation): boolean {
  return action.kind === 'get' && !action.quorum && outcome.kind !== 'unknown';
}
