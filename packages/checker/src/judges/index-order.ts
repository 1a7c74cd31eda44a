// Checks the order of indexes across all keys. The store's index grows with every change, so an
// operation invoked after another has returned cannot report a lower index. This takes one pass and
// no search.
import type { Operation } from '../history/history.js';
import { toldIndex } from '../history/words.js';

export type OutOfOrder = { readonly known: Operation; readonly late: Operation };

/** Finds the first operation that reported an older index than an operation that returned before it was invoked. */
export function findOutOfOrder(operations: readonly Operation[]): OutOfOrder | undefined {
  const byCall = sortBy(operations, (operation) => operation.invokedAt);
  const byEnd = sortBy(operations, endOf);
  let ended = 0;
  let known: Operation | undefined;
  let newest = 0;
  for (const late of byCall) {
    for (; ended < byEnd.length; ended += 1) {
      const operation = byEnd[ended] as Operation;
      if (endOf(operation) >= late.invokedAt) break;
      const index = toldIndex(operation);
      if (index > newest) {
        newest = index;
        known = operation;
      }
    }
    const index = judgedAt(late);
    if (known === undefined || index === 0 || index > newest) continue;
    if (index < newest || isChange(late)) return { known, late };
  }
  return undefined;
}

/** The store's index when it evaluated `operation`, or 0 if that is unknown. */
function judgedAt(operation: Operation): number {
  const { action, outcome } = operation;
  if (action.kind === 'get' && !action.quorum) return 0;
  if (action.kind === 'get' && outcome.kind === 'ok') return outcome.index ?? 0;
  return toldIndex(operation);
}

function isChange({ action, outcome }: Operation): boolean {
  return action.kind !== 'get' && outcome.kind === 'ok';
}

function endOf(operation: Operation): number {
  return operation.returnedAt ?? Infinity;
}

/**
 * Skips sorting if the input is already sorted. Recorders emit operations in either invocation or
 * return order, so one of the two sorts is only a scan.
 */
function sortBy(
  operations: readonly Operation[],
  time: (operation: Operation) => number,
): readonly Operation[] {
  let last = -Infinity;
  for (const operation of operations) {
    const at = time(operation);
    if (at < last) return [...operations].sort((a, b) => time(a) - time(b));
    last = at;
  }
  return operations;
}
