// Checks watch events. Each watcher must see every change once, in index order, with no gaps
// between its first and last change. All watchers of a key must agree on each change.
import type { Change, Watcher } from '../history/history.js';

export type WatchVerdict =
  | { readonly kind: 'complete'; readonly watchers: number; readonly changes: number }
  | {
      readonly kind: 'violation';
      readonly watcher: string;
      readonly index: number;
      /** A one-sentence explanation. */
      readonly reason: string;
    };

/**
 * The number of changes in the store's event history, from which late watchers catch up (etcd 2.3,
 * "waiting for a change").
 */
const kept = 1_000;

export type WatchOptions = {
  /** Set if one index may contain changes to several keys, as with v3 transactions. */
  readonly transactions?: boolean;
};

/** `knownChanges` are changes that certainly happened, according to acknowledged writes or the members' logs. */
export function checkWatch(
  watchers: readonly Watcher[],
  known: readonly Change[] = [],
  { transactions = false }: WatchOptions = {},
): WatchVerdict {
  const truth = new Map<number | string, Change>();
  const idOf = ({ index, key }: Change): number | string =>
    transactions ? `${index} ${key}` : index;
  for (const change of known) truth.set(idOf(change), change);
  for (const watcher of watchers) {
    const seen = new Set<number | string>();
    let last = (watcher.from ?? 1) - 1;
    for (const change of watcher.changes) {
      const id = idOf(change);
      // The first change must not be older than the requested start index.
      const isNew = !seen.has(id) && (seen.size > 0 || change.index > last);
      const reason = judgeNext(change, last, isNew, truth.get(id));
      if (reason !== undefined) return violation(watcher, change.index, reason);
      truth.set(id, change);
      seen.add(id);
      last = change.index;
    }
  }
  const all = [...truth.values()].sort((a, b) => a.index - b.index);
  for (const watcher of watchers) {
    const verdict = checkWhole(watcher, all, idOf);
    if (verdict !== undefined) return verdict;
  }
  return { kind: 'complete', watchers: watchers.length, changes: all.length };
}

/** `expected` is the same change as other clients saw it. */
function judgeNext(
  change: Change,
  last: number,
  isNew: boolean,
  other: Change | undefined,
): string | undefined {
  const { index, key, value } = change;
  if (index === last && !isNew) return `saw index ${index} twice`;
  if (index < last) return `saw index ${index} after index ${last}`;
  if (other === undefined || (other.key === key && other.value === value)) return undefined;
  return `saw ${inWords(change)}, but other clients saw ${inWords(other)}`;
}

/** Looks for a change that `watcher` should have seen, and for "index cleared" errors that were not justified. */
function checkWhole(
  watcher: Watcher,
  all: readonly Change[],
  idOf: (change: Change) => number | string,
): WatchVerdict | undefined {
  const { changes, cleared = [] } = watcher;
  const from = watcher.from ?? changes[0]?.index ?? Infinity;
  const until = watcher.until ?? changes.at(-1)?.index ?? 0;
  for (const { after, next, isKept } of cleared) {
    if (isKept === true) {
      const reason = `was told that index ${after + 1} was compacted, but a read at that index still succeeded`;
      return violation(watcher, after + 1, reason);
    }
    if (isKept === false || next - after > kept) continue;
    const reason = `was told that index ${after + 1} was cleared from the event history when the store was at index ${next}`;
    return violation(watcher, after + 1, `${reason}, only ${next - after} changes later`);
  }
  const seen = new Set(changes.map(idOf));
  // `allChanges` is sorted by index, so one pass over the cleared ranges is enough. They are sorted
  // in reverse, so that `pop` yields the next one.
  const ranges = cleared.toSorted((a, b) => b.after - a.after);
  let clearedBelow = -Infinity;
  for (const change of all) {
    if (change.index < from || change.index > until || seen.has(idOf(change))) continue;
    if (!isWatched(watcher, change.key)) continue;
    while ((ranges.at(-1)?.after ?? Infinity) < change.index) {
      clearedBelow = Math.max(clearedBelow, ranges.pop()?.next ?? -Infinity);
    }
    if (change.index < clearedBelow) continue;
    return violation(watcher, change.index, `missed ${inWords(change)}`);
  }
  return undefined;
}

function isWatched({ key, recursive }: Watcher, changed: string): boolean {
  if (changed === key) return true;
  return recursive && changed.startsWith(key.endsWith('/') ? key : `${key}/`);
}

function violation(watcher: Watcher, index: number, reason: string): WatchVerdict {
  const { name } = watcher;
  return { kind: 'violation', watcher: name, index, reason: `watcher ${name} ${reason}` };
}

function inWords({ index, key, value }: Change): string {
  const what = value === undefined ? 'the deletion of' : `${JSON.stringify(value)} for`;
  return `${what} ${key} (index ${index})`;
}
