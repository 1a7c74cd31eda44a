// Analyzes acknowledged writes: which ones the final state contradicts, how long no write
// succeeded, and which changes watchers must have seen.
import type { Change, History, Mark, Operation, Version } from './history.js';
import { madeIndex } from './words.js';

/**
 * Returns the acknowledged writes that are missing from `final`, the state after the run. A write
 * is lost if the key's final version is older, or if the key is absent although no delete can have
 * removed it. A key that is not in `final` counts as absent.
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
  /** The most recent fault that overlaps the gap. */
  readonly fault: Mark | undefined;
};

/** Returns the periods in which clients attempted writes but none was acknowledged, longest first. */
export function writeGaps(history: History, count = 10): readonly WriteGap[] {
  const tries = history.operations
    .filter(({ action }) => action.kind !== 'get')
    .map(({ invokedAt, returnedAt = invokedAt, outcome }) => {
      return { from: invokedAt, to: returnedAt, isDone: outcome.kind === 'ok' };
    })
    .sort((a, b) => b.to - a.to);
  const gaps: { from: number; to: number }[] = [];
  // Walk backward in time. `earliestInvocation` is the earliest invocation among the attempts that
  // returned later.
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
  // Look up the fault only for the longest gaps, because each lookup scans all marks.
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

/** Returns the changes made by acknowledged writes. A watcher of the key must have seen each of them. */
export function changesOf(history: History): readonly Change[] {
  return history.operations.flatMap((operation) => {
    const index = madeIndex(operation);
    const { key, outcome } = operation;
    if (index === 0 || outcome.kind !== 'ok') return [];
    return [{ index, key, value: outcome.node?.value }];
  });
}
