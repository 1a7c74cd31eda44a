// Merges the histories of concurrent workloads, and shifts their timestamps to start at zero.
import type { History, LockAttempt } from '@corral/checker';

/**
 * Merges the histories of concurrent workloads, renumbering clients to keep them distinct. Cluster
 * events come from the first history, since all of them observed the same cluster.
 */
export function joinHistories([first, ...others]: readonly [History, ...History[]]): History {
  return others.reduce((all, one) => {
    const highest = all.operations.reduce((most, { client }) => Math.max(most, client), 0);
    const renumber = <T extends { readonly client: number }>(it: T): T => {
      return { ...it, client: it.client + highest };
    };
    const holds = [...(all.holds ?? []), ...(one.holds ?? []).map(renumber)];
    const watchers = [...(all.watchers ?? []), ...(one.watchers ?? [])];
    return {
      operations: [...all.operations, ...one.operations.map(renumber)],
      marks: all.marks,
      ...(holds.length === 0 ? {} : { holds }),
      ...(watchers.length === 0 ? {} : { watchers }),
    };
  }, first);
}

/**
 * Shifts all timestamps so that the first request or event is at 0, which is easier to read than
 * clock readings.
 */
export function fromZero(history: History): History {
  const { operations, marks, holds } = history;
  let zero = Infinity;
  for (const { invokedAt } of operations) zero = Math.min(zero, invokedAt);
  for (const { at } of marks) zero = Math.min(zero, at);
  if (zero === Infinity) return history;
  return {
    ...history,
    operations: operations.map((operation) => ({
      ...operation,
      invokedAt: operation.invokedAt - zero,
      returnedAt: operation.returnedAt === undefined ? undefined : operation.returnedAt - zero,
    })),
    marks: marks.map((mark) => ({
      ...mark,
      at: mark.at - zero,
      ...(mark.until === undefined ? {} : { until: mark.until - zero }),
    })),
    ...(holds === undefined ? {} : { holds: holds.map((hold) => shifted(hold, zero)) }),
  };
}

function shifted(hold: LockAttempt, zero: number): LockAttempt {
  const { renewedAt, leftAt, seenAt, goneAt } = hold;
  return {
    ...hold,
    renewedAt: renewedAt - zero,
    leftAt: leftAt - zero,
    seenAt: seenAt - zero,
    ...(goneAt === undefined ? {} : { goneAt: goneAt - zero }),
  };
}
