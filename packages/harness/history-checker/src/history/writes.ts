// Analyzes the acknowledged writes in a history. Finds lost writes, periods in which no write
// succeeded, and the changes that watchers must have seen.
import type { Change, History, TimelineEvent, Operation, KeyVersion } from './history.js';
import { writtenIndex } from './describe.js';

/**
 * Returns the acknowledged writes that were lost. `final` is the store's state after the run. A
 * write is lost if the key's final version is older than the write, or has the same index but
 * another value. It is also lost if the key is missing and no delete can explain that.
 */
export function findLostWrites(
  history: History,
  final: ReadonlyMap<string, KeyVersion>,
): readonly Operation[] {
  const lastDeleteIndex = new Map<string, number>();
  for (const operation of history.operations) {
    if (!mayHaveDeleted(operation)) continue;
    const index =
      operation.outcome.kind === 'ok' ? (operation.outcome.index ?? Infinity) : Infinity;
    lastDeleteIndex.set(operation.key, Math.max(index, lastDeleteIndex.get(operation.key) ?? 0));
  }
  return history.operations.filter((operation) => {
    const { key, action, outcome } = operation;
    if (action.kind === 'get' || outcome.kind !== 'ok') return false;
    const index = writtenIndex(operation);
    const finalVersion = final.get(key);
    if (finalVersion === undefined)
      return outcome.node !== undefined && index > (lastDeleteIndex.get(key) ?? 0);
    if (finalVersion.modifiedIndex !== index) return finalVersion.modifiedIndex < index;
    return finalVersion.value !== outcome.node?.value;
  });
}

function mayHaveDeleted({ action, outcome }: Operation): boolean {
  const isDelete = action.kind === 'delete' || action.kind === 'compareAndDelete';
  return isDelete && (outcome.kind === 'ok' || outcome.kind === 'unknown');
}

export type WriteGap = {
  readonly from: number;
  readonly to: number;
  readonly milliseconds: number;
  /** The most recent fault that overlaps the gap. */
  readonly fault: TimelineEvent | undefined;
};

/** Returns the periods in which clients attempted writes but none was acknowledged, longest first. */
export function findWriteGaps(history: History, count = 10): readonly WriteGap[] {
  const attempts = history.operations
    .filter(({ action }) => action.kind !== 'get')
    .map(({ invokedAt, returnedAt = invokedAt, outcome }) => {
      return { from: invokedAt, to: returnedAt, isAcknowledged: outcome.kind === 'ok' };
    })
    .sort((a, b) => b.to - a.to);
  const gaps: { from: number; to: number }[] = [];
  // Walk backward in time. `earliestInvocation` is the earliest start of any attempt visited so
  // far, so a gap excludes the idle time before clients resumed writing.
  let earliestInvocation = Infinity;
  let to: number | undefined = attempts[0]?.to;
  for (const attempt of attempts) {
    if (attempt.isAcknowledged) {
      if (to !== undefined && earliestInvocation < Infinity)
        gaps.push({ from: Math.max(attempt.to, earliestInvocation), to });
      to = attempt.to;
    }
    earliestInvocation = Math.min(earliestInvocation, attempt.from);
  }
  if (to !== undefined && earliestInvocation < Infinity)
    gaps.push({ from: earliestInvocation, to });
  // Look up the fault only for the longest gaps, because each lookup scans all cluster events.
  return gaps
    .map((gap) => ({ ...gap, milliseconds: gap.to - gap.from }))
    .sort((a, b) => b.milliseconds - a.milliseconds)
    .slice(0, count)
    .map((gap) => ({ ...gap, fault: findOverlappingFault(history.marks, gap.from, gap.to) }));
}

function findOverlappingFault(
  marks: readonly TimelineEvent[],
  from: number,
  to: number,
): TimelineEvent | undefined {
  const overlapping = marks.filter(
    ({ kind, at: startedAt, until = startedAt }) =>
      kind === 'fault' && startedAt <= to && until >= from,
  );
  return overlapping.sort((a, b) => b.at - a.at)[0];
}

/** Returns the changes made by acknowledged writes. A watcher of the key must have seen each of them. */
export function acknowledgedChanges(history: History): readonly Change[] {
  return history.operations.flatMap((operation) => {
    const index = writtenIndex(operation);
    const { key, outcome } = operation;
    if (index === 0 || outcome.kind !== 'ok') return [];
    return [{ index, key, value: outcome.node?.value }];
  });
}
