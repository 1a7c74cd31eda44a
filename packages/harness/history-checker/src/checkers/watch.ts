// Checks watch events. Each watcher must see every change once, in index order, with no gaps
// between its first and last change. All watchers of a key must agree on each change.
import type { Change, Watcher } from '../history/history.js';

export type WatchVerdict =
  | { readonly kind: 'complete'; readonly watchers: number; readonly changes: number }
  | {
      readonly kind: 'violation';
      readonly watcher: string;
      readonly index: number;
      readonly reason: string;
    };

/**
 * The number of changes that the store keeps in its event history, so that a watch can start from a
 * past index (etcd 2.3, "waiting for a change").
 */
export const eventHistorySize = 1_000;

type WatchOptions = {
  /** Set if one index may contain changes to several keys, as with v3 transactions. */
  readonly transactions?: boolean;
};

/**
 * Checks that each watcher saw every change once and in order. `knownChanges` are changes that certainly
 * happened, according to acknowledged writes or the members' logs.
 */
export function checkWatch(
  watchers: readonly Watcher[],
  knownChanges: readonly Change[] = [],
  { transactions = false }: WatchOptions = {},
): WatchVerdict {
  const changesById = new Map<number | string, Change>();
  const changeId = ({ index, key }: Change): number | string =>
    transactions ? `${index} ${key}` : index;
  for (const change of knownChanges) changesById.set(changeId(change), change);
  for (const watcher of watchers) {
    const seen = new Set<number | string>();
    let lastIndex = (watcher.from ?? 1) - 1;
    for (const change of watcher.changes) {
      const id = changeId(change);
      // A change is new if this watcher has not seen it before. The watcher's first change must
      // also be at or after the requested start index.
      const isNew = !seen.has(id) && (seen.size > 0 || change.index > lastIndex);
      const reason = checkNextChange(change, lastIndex, isNew, changesById.get(id));
      if (reason !== undefined) return createViolation(watcher, change.index, reason);
      changesById.set(id, change);
      seen.add(id);
      lastIndex = change.index;
    }
  }
  const allChanges = [...changesById.values()].sort((a, b) => a.index - b.index);
  for (const watcher of watchers) {
    const verdict = checkCompleteness(watcher, allChanges, changeId);
    if (verdict !== undefined) return verdict;
  }
  return { kind: 'complete', watchers: watchers.length, changes: allChanges.length };
}

/**
 * Returns the reason why a watcher's next change is invalid, if it is. `expected` is the same
 * change as other clients saw it.
 */
function checkNextChange(
  change: Change,
  lastIndex: number,
  isNew: boolean,
  expected: Change | undefined,
): string | undefined {
  const { index, key, value } = change;
  if (index === lastIndex && !isNew) return `saw index ${index} twice`;
  if (index < lastIndex) return `saw index ${index} after index ${lastIndex}`;
  if (expected === undefined || (expected.key === key && expected.value === value))
    return undefined;
  return `saw ${describeChange(change)}, but other clients saw ${describeChange(expected)}`;
}

/**
 * Looks for a change that `watcher` missed, or an "index cleared" error for an index that the store
 * should still have had.
 */
function checkCompleteness(
  watcher: Watcher,
  allChanges: readonly Change[],
  changeId: (change: Change) => number | string,
): WatchVerdict | undefined {
  const { changes, cleared = [] } = watcher;
  const from = watcher.from ?? changes[0]?.index ?? Infinity;
  const until = watcher.until ?? changes.at(-1)?.index ?? 0;
  for (const { after, next, isKept: isStillReadable } of cleared) {
    if (isStillReadable === true) {
      const reason = `was told that index ${after + 1} was compacted, but a read at that index still succeeded`;
      return createViolation(watcher, after + 1, reason);
    }
    if (isStillReadable === false || next - after > eventHistorySize) continue;
    const reason = `was told that index ${after + 1} was cleared from the event history when the store was at index ${next}`;
    return createViolation(watcher, after + 1, `${reason}, only ${next - after} changes later`);
  }
  const seen = new Set(changes.map(changeId));
  // Walk through the cleared ranges in step with `allChanges`, which is sorted by index. The ranges
  // are sorted in reverse, so that `pop` yields the next one.
  const ranges = cleared.toSorted((a, b) => b.after - a.after);
  let clearedBelow = -Infinity;
  for (const change of allChanges) {
    if (change.index < from || change.index > until || seen.has(changeId(change))) continue;
    if (!isWatched(watcher, change.key)) continue;
    while ((ranges.at(-1)?.after ?? Infinity) < change.index) {
      clearedBelow = Math.max(clearedBelow, ranges.pop()?.next ?? -Infinity);
    }
    if (change.index < clearedBelow) continue;
    return createViolation(watcher, change.index, `missed ${describeChange(change)}`);
  }
  return undefined;
}

export function isWatched({ key, recursive }: Watcher, changedKey: string): boolean {
  if (changedKey === key) return true;
  return recursive && changedKey.startsWith(key.endsWith('/') ? key : `${key}/`);
}

function createViolation(watcher: Watcher, index: number, reason: string): WatchVerdict {
  const { name } = watcher;
  return { kind: 'violation', watcher: name, index, reason: `watcher ${name} ${reason}` };
}

function describeChange({ index, key, value }: Change): string {
  const description = value === undefined ? 'the deletion of' : `${JSON.stringify(value)} for`;
  return `${description} ${key} (index ${index})`;
}
