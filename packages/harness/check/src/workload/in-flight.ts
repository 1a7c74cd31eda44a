// Makes the history of running clients safe to check. A request is recorded only when it ends, so a
// read may already show the effect of a write that the history still lacks.
import type { Operation } from '@corral/history-checker';

/**
 * Returns the operations as they were known when the oldest request in flight was sent. A write that had no
 * response at that time gets an unknown outcome. If the result contains a violation, no later operation can
 * make it valid.
 */
export function settleOperations(
  operations: readonly Operation[],
  inFlightSince: Iterable<number>,
): readonly Operation[] {
  const cutoff = Math.min(...inFlightSince);
  return operations.flatMap((operation): Operation | [] => {
    const { action, outcome, invokedAt, returnedAt = invokedAt } = operation;
    if (returnedAt < cutoff) return operation;
    if (invokedAt > cutoff || action.kind === 'get') return [];
    if (outcome.kind === 'refused' || outcome.kind === 'not-taken') return [];
    return { ...operation, returnedAt: undefined, outcome: { kind: 'unknown' } };
  });
}
