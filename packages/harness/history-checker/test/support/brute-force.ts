// A brute-force linearizability check that follows the definition literally. It tries every order
// of the operations, every subset of those with an unknown outcome, and every index that a write
// may have had. It is slow, and shares no logic with the real checker.
import type { Operation, KeyVersion } from '../../src/history/history.js';

type State = {
  readonly node: KeyVersion | undefined;
  /** The index of the latest write whose index appears in the history. */
  readonly lastIndex: number;
  /** Later writes must have a higher index than this, because a response showed the store at this index. */
  readonly floor: number;
};

/** Whether some order of `operations`, which are all on one key, is consistent with every response. */
export function isLinearizable(operations: readonly Operation[]): boolean {
  const relevant = operations.filter(
    ({ outcome, action }) =>
      outcome.kind !== 'not-taken' && !(outcome.kind === 'unknown' && action.kind === 'get'),
  );
  if (relevant.some((later) => relevant.some((earlier) => isOutOfOrder(earlier, later))))
    return false;
  return hasValidOrder(relevant, collectKnownIndexes(relevant), {
    node: undefined,
    lastIndex: 0,
    floor: 0,
  });
}

function hasValidOrder(
  remaining: readonly Operation[],
  knownIndexes: readonly number[],
  state: State,
): boolean {
  if (remaining.every(({ outcome }) => outcome.kind === 'unknown')) return true;
  const earliestReturn = Math.min(...remaining.map(returnTime));
  return remaining.some((operation) => {
    if (operation.invokedAt > earliestReturn) return false;
    const rest = remaining.filter((other) => other !== operation);
    return statesAfter(operation, knownIndexes, state).some((next) =>
      hasValidOrder(rest, knownIndexes, next),
    );
  });
}

/** Whether `later` was invoked after `earlier` returned, but was evaluated at an older store index. */
function isOutOfOrder(earlier: Operation, later: Operation): boolean {
  if (returnTime(earlier) >= later.invokedAt) return false;
  const [before, after] = [earlier, later].map(({ action, outcome }) => {
    if (outcome.kind === 'refused')
      return { observed: outcome.index ?? 0, evaluated: outcome.index ?? 0 };
    if (outcome.kind !== 'ok') return { observed: 0, evaluated: 0 };
    const { node, index = 0 } = outcome;
    const observed = Math.max(node?.modifiedIndex ?? 0, index);
    return { observed, evaluated: action.kind === 'get' ? index : observed };
  });
  const isWrite = later.outcome.kind === 'ok' && later.action.kind !== 'get';
  if (after!.evaluated === 0) return false;
  return isWrite ? after!.evaluated <= before!.observed : after!.evaluated < before!.observed;
}

function returnTime({ outcome, returnedAt }: Operation): number {
  return outcome.kind === 'unknown' ? Infinity : returnedAt!;
}

/**
 * Returns every state that can result from applying `operation` to `state`, given its recorded
 * response. The list is empty if that response is impossible.
 */
function statesAfter(operation: Operation, knownIndexes: readonly number[], state: State): State[] {
  const { action, outcome } = operation;
  const { node } = state;
  if (outcome.kind === 'refused')
    return isValidRejection(operation, state) ? [raiseFloor(outcome.index, state)] : [];
  const response = outcome.kind === 'ok' ? outcome : undefined;
  if (action.kind === 'get') {
    if (!matchesVersion(response!.node, node) || !isPlausibleIndex(response!.index, state))
      return [];
    return [raiseFloor(response!.index, state)];
  }
  if (findRejectionReason(operation, node) !== undefined) return [];
  if (response?.previous !== undefined && !matchesVersion(response.previous, node)) return [];
  const index = (response?.node?.modifiedIndex ?? 0) || (response?.index ?? 0);
  const indexes = index === 0 ? [...knownIndexes, state.lastIndex + 0.001] : [index];
  return indexes
    .filter(
      (candidate) =>
        !Number.isInteger(candidate) || candidate > Math.max(state.lastIndex, state.floor),
    )
    .map((modifiedIndex) => {
      const lastIndex = Number.isInteger(modifiedIndex) ? modifiedIndex : state.lastIndex;
      if (action.kind === 'delete' || action.kind === 'compareAndDelete') {
        return { node: undefined, lastIndex, floor: state.floor };
      }
      const keepsCreatedIndex =
        action.kind === 'set'
          ? action.isPut === true && node !== undefined
          : action.kind !== 'create';
      const createdIndex = keepsCreatedIndex ? node!.createdIndex : modifiedIndex;
      return {
        node: { value: action.value, modifiedIndex, createdIndex },
        lastIndex,
        floor: state.floor,
      };
    })
    .filter((next) => response?.node === undefined || matchesVersion(response.node, next.node));
}

/** Returns the reason why the store would reject the operation, or undefined if it would succeed. */
export function findRejectionReason(
  { action }: Pick<Operation, 'action'>,
  node: KeyVersion | undefined,
): 'not-found' | 'exists' | 'compare-failed' | undefined {
  if (action.kind === 'get' || action.kind === 'set') {
    return action.kind === 'get' && node === undefined ? 'not-found' : undefined;
  }
  if (action.kind === 'create') return node === undefined ? undefined : 'exists';
  if (node === undefined) return 'not-found';
  if (!('previous' in action)) return undefined;
  const { value, modifiedIndex } = action.previous;
  const isEqual =
    (value ?? node.value) === node.value &&
    (modifiedIndex ?? node.modifiedIndex) === node.modifiedIndex;
  return isEqual ? undefined : 'compare-failed';
}

function isValidRejection(operation: Operation, state: State): boolean {
  const { outcome } = operation;
  if (outcome.kind !== 'refused' || !isPlausibleIndex(outcome.index, state)) return false;
  return findRejectionReason(operation, state.node) === outcome.reason;
}

function isPlausibleIndex(index: number | undefined, state: State): boolean {
  return index === undefined || index >= state.lastIndex;
}

function raiseFloor(index: number | undefined, state: State): State {
  return { ...state, floor: Math.max(state.floor, index ?? 0) };
}

/**
 * Whether the version in a response matches the actual one. An index of 0 was not reported, and
 * matches any index.
 */
function matchesVersion(reported: KeyVersion | undefined, node: KeyVersion | undefined): boolean {
  if (reported === undefined || node === undefined) return reported === node;
  const matchesIndex = (reportedIndex: number, actualIndex: number): boolean =>
    reportedIndex === 0 || reportedIndex === actualIndex;
  return (
    reported.value === node.value &&
    matchesIndex(reported.modifiedIndex, node.modifiedIndex) &&
    matchesIndex(reported.createdIndex, node.createdIndex)
  );
}

function collectKnownIndexes(operations: readonly Operation[]): number[] {
  const knownIndexes = new Set<number>();
  for (const { action, outcome } of operations) {
    if (outcome.kind !== 'ok') continue;
    for (const version of [outcome.node, outcome.previous]) {
      if (version !== undefined) knownIndexes.add(version.modifiedIndex).add(version.createdIndex);
    }
    if ('previous' in action) knownIndexes.add(action.previous.modifiedIndex ?? 0);
    if (action.kind !== 'get') knownIndexes.add(outcome.index ?? 0);
  }
  knownIndexes.delete(0);
  return [...knownIndexes];
}
