// A brute-force implementation of the definition of linearizability. It tries every order of the
// operations, every subset of those with an unknown outcome, and every index that a write may have
// had. It is slow, and independent of src/.
import type { Operation, Version } from '../../src/history/history.js';

type State = {
  readonly node: Version | undefined;
  /** The index of the latest write whose index appears in the history. */
  readonly last: number;
  /** Later writes must have a higher index than this, because a response showed the store at this index. */
  readonly floor: number;
};

/** Whether some order of `operations`, which are all on one key, explains every response. */
export function isLinearizable(operations: readonly Operation[]): boolean {
  const relevant = operations.filter(
    ({ outcome, action }) =>
      outcome.kind !== 'not-taken' && !(outcome.kind === 'unknown' && action.kind === 'get'),
  );
  if (relevant.some((late) => relevant.some((known) => isOutOfOrder(known, late)))) return false;
  return someOrder(relevant, namedIndexes(relevant), { node: undefined, last: 0, floor: 0 });
}

function someOrder(left: readonly Operation[], named: readonly number[], state: State): boolean {
  if (left.every(({ outcome }) => outcome.kind === 'unknown')) return true;
  const limit = Math.min(...left.map(endOf));
  return left.some((operation) => {
    if (operation.invokedAt > limit) return false;
    const rest = left.filter((other) => other !== operation);
    return statesAfter(operation, named, state).some((next) => someOrder(rest, named, next));
  });
}

/** Whether `later` was invoked after `earlier` returned, but was evaluated at an older store index. */
function isOutOfOrder(known: Operation, late: Operation): boolean {
  if (endOf(known) >= late.invokedAt) return false;
  const [before, after] = [known, late].map(({ action, outcome }) => {
    if (outcome.kind === 'refused') return { shown: outcome.index ?? 0, done: outcome.index ?? 0 };
    if (outcome.kind !== 'ok') return { shown: 0, done: 0 };
    const { node, index = 0 } = outcome;
    const shown = Math.max(node?.modifiedIndex ?? 0, index);
    return { shown, done: action.kind === 'get' ? index : shown };
  });
  const isNew = late.outcome.kind === 'ok' && late.action.kind !== 'get';
  if (after!.done === 0) return false;
  return isNew ? after!.done <= before!.shown : after!.done < before!.shown;
}

function endOf({ outcome, returnedAt }: Operation): number {
  return outcome.kind === 'unknown' ? Infinity : returnedAt!;
}

/** Returns every state that the store can be in after giving `operation` its recorded response. */
function statesAfter(operation: Operation, named: readonly number[], state: State): State[] {
  const { action, outcome } = operation;
  const { node } = state;
  if (outcome.kind === 'refused')
    return isTrue(operation, state) ? [judged(outcome.index, state)] : [];
  const told = outcome.kind === 'ok' ? outcome : undefined;
  if (action.kind === 'get') {
    if (!isSame(told!.node, node) || !canJudge(told!.index, state)) return [];
    return [judged(told!.index, state)];
  }
  if (refusalOf(operation, node) !== undefined) return [];
  if (told?.previous !== undefined && !isSame(told.previous, node)) return [];
  const index = (told?.node?.modifiedIndex ?? 0) || (told?.index ?? 0);
  const indexes = index === 0 ? [...named, state.last + 0.001] : [index];
  return indexes
    .filter(
      (candidate) => !Number.isInteger(candidate) || candidate > Math.max(state.last, state.floor),
    )
    .map((modifiedIndex) => {
      const last = Number.isInteger(modifiedIndex) ? modifiedIndex : state.last;
      if (action.kind === 'delete' || action.kind === 'compareAndDelete') {
        return { node: undefined, last, floor: state.floor };
      }
      const keeps = action.kind === 'update' || action.kind === 'compareAndSwap';
      const createdIndex = keeps ? node!.createdIndex : modifiedIndex;
      return {
        node: { value: action.value, modifiedIndex, createdIndex },
        last,
        floor: state.floor,
      };
    })
    .filter((next) => told?.node === undefined || isSame(told.node, next.node));
}

/** Returns the reason why the store would reject the operation, or undefined if it would succeed. */
function refusalOf({ action }: Operation, node: Version | undefined): string | undefined {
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

function isTrue(operation: Operation, state: State): boolean {
  const { outcome } = operation;
  if (outcome.kind !== 'refused' || !canJudge(outcome.index, state)) return false;
  return refusalOf(operation, state.node) === outcome.reason;
}

function canJudge(index: number | undefined, state: State): boolean {
  return index === undefined || index >= state.last;
}

function judged(index: number | undefined, state: State): State {
  return { ...state, floor: Math.max(state.floor, index ?? 0) };
}

/** An index of 0 means that the response did not include it, and matches any index. */
function isSame(told: Version | undefined, node: Version | undefined): boolean {
  if (told === undefined || node === undefined) return told === node;
  const isIndex = (one: number, other: number): boolean => one === 0 || one === other;
  return (
    told.value === node.value &&
    isIndex(told.modifiedIndex, node.modifiedIndex) &&
    isIndex(told.createdIndex, node.createdIndex)
  );
}

function namedIndexes(operations: readonly Operation[]): number[] {
  const named = new Set<number>();
  for (const { action, outcome } of operations) {
    if (outcome.kind !== 'ok') continue;
    for (const version of [outcome.node, outcome.previous]) {
      if (version !== undefined) named.add(version.modifiedIndex).add(version.createdIndex);
    }
    if ('previous' in action) named.add(action.previous.modifiedIndex ?? 0);
    if (action.kind !== 'get') named.add(outcome.index ?? 0);
  }
  named.delete(0);
  return [...named];
}
