// Histories as a check gives them: those of workloads that ran side by side as one, and from zero on.
import type { History, LockAttempt } from '@corral/checker';

/** Those of workloads that ran side by side. Clients get numbers of their own. The marks are those of the first: all have seen the same cluster. */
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

/** The same history for people, whatever the clock said; its first request was made, or its first mark set, at 0. */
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
