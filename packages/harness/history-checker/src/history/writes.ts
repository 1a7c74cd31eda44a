// Analyzes the acknowledged writes in a history. Finds lost writes, periods in which no write
// succeeded, and the changes that watchers must have seen.
import type { Change, History, TimelineEvent, Operation, KeyVersion } from './history.js';
import { writtenIndex } from './describe.js';

/**
 * Returns the acknowledged writes that were lost. `final` is the store's state after the run.
 *
 * If both a write and its key's final version have an index, the write is lost if that version is
 * older, or has the same index but another value. Otherwise, the write is lost if neither it nor a
 * write that may have followed it explains the key's final value or absence.
 */
export function findLostWrites(
  history: History,
  final: ReadonlyMap<string, KeyVersion>,
): readonly Operation[] {
  const writes = history.operations.filter(
    ({ action, outcome }) =>
      action.kind !== 'get' && (outcome.kind === 'ok' || outcome.kind === 'unknown'),
  );
  const finalWritersByKey = Map.groupBy(
    writes.filter((write) => writtenValue(write) === final.get(write.key)?.value),
    ({ key }) => key,
  );
  return writes.filter((write) => {
    if (write.outcome.kind !== 'ok') return false;
    const index = writtenIndex(write);
    const { value, modifiedIndex: finalIndex = 0 } = final.get(write.key) ?? {};
    if (index !== 0 && finalIndex !== 0)
      return finalIndex === index ? value !== writtenValue(write) : finalIndex < index;
    // The latest writer nearly always explains the final state, so search from the end.
    const finalWriters = finalWritersByKey.get(write.key) ?? [];
    return finalWriters.findLast((writer) => !isCertainlyBefore(writer, write)) === undefined;
  });
}

/**
 * Returns whether the write `first` must have taken effect before `second`. A write with an unknown outcome
 * is never certainly before another, because it may take effect at any later time.
 */
function isCertainlyBefore(first: Operation, second: Operation): boolean {
  if (first.outcome.kind !== 'ok') return false;
  const firstIndex = writtenIndex(first);
  if (firstIndex !== 0 && firstIndex < writtenIndex(second)) return true;
  return (first.returnedAt ?? Infinity) < second.invokedAt;
}

/**
 * Returns the value that an operation writes, or undefined for a delete. The value comes from the request,
 * because a response may omit it.
 */
function writtenValue({ action }: Operation): string | undefined {
  return 'value' in action ? action.value : undefined;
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
  const attempts = listWriteAttempts(history).sort((a, b) => b.to - a.to);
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

/** A shorter read is part of a client's usual work, and no sign of an outage. */
const stalledReadMs = 250;

/**
 * A client that waits for a read cannot write, so an outage may have no write at all. Each attempt therefore
 * starts earlier by the longest stalled read since its client's previous write.
 */
function listWriteAttempts({ operations }: History) {
  const longestReadMs = new Map<Operation['client'], number>();
  return operations.flatMap(({ client, action, invokedAt, returnedAt = invokedAt, outcome }) => {
    const waitedMs = longestReadMs.get(client) ?? 0;
    if (action.kind === 'get') {
      const readMs = returnedAt - invokedAt;
      if (readMs >= stalledReadMs) longestReadMs.set(client, Math.max(waitedMs, readMs));
      return [];
    }
    longestReadMs.delete(client);
    return { from: invokedAt - waitedMs, to: returnedAt, isAcknowledged: outcome.kind === 'ok' };
  });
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
    return index === 0 ? [] : [{ index, key: operation.key, value: writtenValue(operation) }];
  });
}
