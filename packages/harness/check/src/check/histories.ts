// Merges the histories of concurrent workloads, and shifts their timestamps to start at zero.
import type { History, LockAttempt, Watcher } from '@corral/history-checker';

/**
 * Merges several histories into one. Renumbers the clients and renames watchers to keep them distinct.
 * Cluster events come from the first history, since all workloads observed the same cluster.
 */
export function joinHistories([first, ...rest]: readonly [History, ...History[]]): History {
  return rest.reduce((merged, history) => {
    const clientOffset = merged.operations.reduce((max, { client }) => Math.max(max, client), 0);
    const renumber = <T extends { readonly client: number }>(record: T): T => {
      return { ...record, client: record.client + clientOffset };
    };
    const holds = [...(merged.holds ?? []), ...(history.holds ?? []).map(renumber)];
    const names = new Set(merged.watchers?.map(({ name }) => name));
    const rename = (watcher: Watcher): Watcher =>
      names.has(watcher.name) ? { ...watcher, name: `${watcher.name} on ${watcher.key}` } : watcher;
    const watchers = [...(merged.watchers ?? []), ...(history.watchers ?? []).map(rename)];
    return {
      operations: [...merged.operations, ...history.operations.map(renumber)],
      marks: merged.marks,
      ...(holds.length === 0 ? {} : { holds }),
      ...(watchers.length === 0 ? {} : { watchers }),
    };
  }, first);
}

/** Shifts all timestamps so that the first request or event is at 0. */
export function shiftToZero(history: History): History {
  const { operations, marks, holds } = history;
  let origin = Infinity;
  for (const { invokedAt } of operations) origin = Math.min(origin, invokedAt);
  for (const { at } of marks) origin = Math.min(origin, at);
  if (origin === Infinity) return history;
  return {
    ...history,
    origin,
    operations: operations.map((operation) => ({
      ...operation,
      invokedAt: operation.invokedAt - origin,
      returnedAt: operation.returnedAt === undefined ? undefined : operation.returnedAt - origin,
    })),
    marks: marks.map((event) => ({
      ...event,
      at: event.at - origin,
      ...(event.until === undefined ? {} : { until: event.until - origin }),
    })),
    ...(holds === undefined
      ? {}
      : { holds: holds.map((attempt) => shiftLockAttempt(attempt, origin)) }),
  };
}

function shiftLockAttempt(attempt: LockAttempt, origin: number): LockAttempt {
  const { renewedAt, leftAt, seenAt, goneAt } = attempt;
  return {
    ...attempt,
    renewedAt: renewedAt - origin,
    leftAt: leftAt - origin,
    seenAt: seenAt - origin,
    ...(goneAt === undefined ? {} : { goneAt: goneAt - origin }),
  };
}
