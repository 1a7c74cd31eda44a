// What became of acknowledged writes: which of them the final state contradicts, how long there were
// none, and which changes they prove to watchers.
import type { Change, History, Mark, Operation, Version } from './history.js';
import { madeIndex } from './words.js';

/**
 * Acknowledged writes that `final`, the state after the run, contradicts: it is older than they are,
 * or lacks a key that nobody can have removed. A missing key is one that is not there.
 */
export function lostWrites(
  history: History,
  final: ReadonlyMap<string, Version>,
): readonly Operation[] {
  const removed = new Map<string, number>();
  for (const operation of history.operations) {
    if (!isRemoval(operation)) continue;
    const index =
      operation.outcome.kind === 'ok' ? (operation.outcome.index ?? Infinity) : Infinity;
    removed.set(operation.key, Math.max(index, removed.get(operation.key) ?? 0));
  }
  return history.operations.filter((operation) => {
    const { key, action, outcome } = operation;
    if (action.kind === 'get' || outcome.kind !== 'ok') return false;
    const index = madeIndex(operation);
    const now = final.get(key);
    if (now === undefined) return outcome.node !== undefined && index > (removed.get(key) ?? 0);
    if (now.modifiedIndex !== index) return now.modifiedIndex < index;
    return now.value !== outcome.node?.value;
  });
}

function isRemoval({ action, outcome }: Operation): boolean {
  const asked = action.kind === 'delete' || action.kind === 'compareAndDelete';
  return asked && (outcome.kind === 'ok' || outcome.kind === 'unknown');
}

export type WriteGap = {
  readonly from: number;
  readonly to: number;
  readonly milliseconds: number;
  /** The last fault that began before the gap ended and was not over when it began. */
  readonly fault: Mark | undefined;
};

/** The times without an acknowledged write while somebody wanted one, the longest first. */
export function writeGaps(history: History, count = 10): readonly WriteGap[] {
  const tries = history.operations
    .filter(({ action }) => action.kind !== 'get')
    .map(({ invokedAt, returnedAt = invokedAt, outcome }) => {
      return { from: invokedAt, to: returnedAt, isDone: outcome.kind === 'ok' };
    })
    .sort((a, b) => b.to - a.to);
  const gaps: { from: number; to: number }[] = [];
  // From the end back: `earliestInvocation` is the first call of all that came to an end later.
  let wanted = Infinity;
  let to: number | undefined = tries[0]?.to;
  for (const attempt of tries) {
    if (attempt.isDone) {
      if (to !== undefined && wanted < Infinity)
        gaps.push({ from: Math.max(attempt.to, wanted), to });
      to = attempt.to;
    }
    wanted = Math.min(wanted, attempt.from);
  }
  if (to !== undefined && wanted < Infinity) gaps.push({ from: wanted, to });
  // Only the longest get a fault: finding it takes a pass over all marks.
  return gaps
    .map((gap) => ({ ...gap, milliseconds: gap.to - gap.from }))
    .sort((a, b) => b.milliseconds - a.milliseconds)
    .slice(0, count)
    .map((gap) => ({ ...gap, fault: faultOf(history.marks, gap.from, gap.to) }));
}

function faultOf(marks: readonly Mark[], from: number, to: number): Mark | undefined {
  const during = marks.filter(
    ({ kind, at, until = at }) => kind === 'fault' && at <= to && until >= from,
  );
  return during.sort((a, b) => b.at - a.at)[0];
}

/** What acknowledged writes prove: a watcher of the key must have seen these. */
export function changesOf(history: History): readonly Change[] {
  return history.operations.flatMap((operation) => {
    const index = madeIndex(operation);
    const { key, outcome } = operation;
    if (index === 0 || outcome.kind !== 'ok') return [];
    return [{ index, key, value: outcome.node?.value }];
  });
}
