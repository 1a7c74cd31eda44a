// Checks the order of indexes across all keys. The store's index grows with every change, so an
// operation invoked after another has returned cannot report a lower index. This takes one pass and
// no search.
import type { Operation } from '../history/history.js';
import { observedIndex } from '../history/describe.js';

type OutOfOrder = { readonly earlier: Operation; readonly stale: Operation };

/**
 * Finds the first operation that reported a stale index. An index is stale if another operation had
 * already returned a newer one when this operation was invoked.
 */
export function findOutOfOrder(operations: readonly Operation[]): OutOfOrder | undefined {
  const byInvocation = sortBy(operations, (operation) => operation.invokedAt);
  const byReturn = sortBy(operations, returnTime);
  let returnedCount = 0;
  let earlier: Operation | undefined;
  let newestIndex = 0;
  for (const candidate of byInvocation) {
    for (; returnedCount < byReturn.length; returnedCount += 1) {
      const operation = byReturn[returnedCount] as Operation;
      if (returnTime(operation) >= candidate.invokedAt) break;
      const index = observedIndex(operation);
      if (index > newestIndex) {
        newestIndex = index;
        earlier = operation;
      }
    }
    const index = evaluationIndex(candidate);
    if (earlier === undefined || index === 0 || index > newestIndex) continue;
    if (index < newestIndex || isAcknowledgedWrite(candidate)) return { earlier, stale: candidate };
  }
  return undefined;
}

/** The store's index when it evaluated `operation`, or 0 if that is unknown. */
function evaluationIndex(operation: Operation): number {
  const { action, outcome } = operation;
  if (action.kind === 'get' && !action.quorum) return 0;
  if (action.kind === 'get' && outcome.kind === 'ok') return outcome.index ?? 0;
  return observedIndex(operation);
}

function isAcknowledgedWrite({ action, outcome }: Operation): boolean {
  return action.kind !== 'get' && outcome.kind === 'ok';
}

function returnTime(operation: Operation): number {
  return operation.returnedAt ?? Infinity;
}

/**
 * Sorts the operations by a timestamp, unless they are already sorted. Histories are recorded in
 * either invocation or return order, so one of the two sorts can usually be skipped.
 */
function sortBy(
  operations: readonly Operation[],
  getTime: (operation: Operation) => number,
): readonly Operation[] {
  let previousTime = -Infinity;
  for (const operation of operations) {
    const time = getTime(operation);
    if (time < previousTime) return [...operations].sort((a, b) => getTime(a) - getTime(b));
    previousTime = time;
  }
  return operations;
}
