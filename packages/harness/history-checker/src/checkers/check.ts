// Checks a history for linearizability. Each key is checked separately, and the order of the
// store's indexes is checked across all keys.
import type { History, Operation, KeyVersion } from '../history/history.js';
import { versionAfter } from '../history/describe.js';
import {
  buildSearchProblem,
  type CommitLookup,
  type SearchProblemOptions,
  type Contradiction,
} from './search-problem.js';
import {
  sortByInvocation,
  explainViolation,
  describeStaleIndex,
  stateToVersion,
} from './explain.js';
import { findOutOfOrder } from './index-order.js';
import { computeMinReadIndexes, checkNonQuorumRead } from './non-quorum-reads.js';
import { search } from './search.js';

export type CheckOptions = {
  /**
   * Looks up a write that got no response in the members' Raft logs, after the run. Returns:
   * - the index at which the write took effect
   * - 'never' if it is in no log or changed nothing
   * - undefined if the logs are inconclusive
   */
  readonly committed?: CommitLookup;
  /** The keys that existed before the first operation. All other keys start out absent. */
  readonly initial?: ReadonlyMap<string, KeyVersion>;
  /** The maximum number of search steps per key before the check gives up. Default: 20,000,000. */
  readonly stepsMax?: number;
};

export type Verdict = Linearizable | Violation | Undecided;

type Linearizable = {
  readonly kind: 'linearizable';
  readonly operations: number;
  readonly keys: number;
  /** The number of writes with an unknown outcome. */
  readonly open: number;
  /** The total number of search steps. */
  readonly steps: number;
};

export type Violation = {
  readonly kind: 'violation';
  readonly key: string;
  readonly reason: string;
  /** The smallest subset of the history that was found to contradict itself, in invocation order. */
  readonly operations: readonly Operation[];
  /** The operation that cannot be linearized, even though it must have taken effect. It is one of `operations`. */
  readonly impossible: Operation;
  /**
   * The longest valid order of this key's operations, meaning that it is consistent with their
   * responses. None of the remaining operations can come next.
   */
  readonly order: readonly Operation[];
  /**
   * The key's version at the end of `order`, just before the impossible operation. Undefined if the
   * key is absent.
   */
  readonly before: KeyVersion | undefined;
};

/** The verdict if the search hit its step limit. Linearizability was not proven, so the run counts as failed. */
type Undecided = { readonly kind: 'unknown'; readonly key: string; readonly steps: number };

/**
 * Checks linearizability: whether the operations can be put in one sequence that respects their
 * real-time order and is consistent with every response. A set history is undecided, because it has
 * no concurrent reads.
 */
export function checkHistory(history: History, options: CheckOptions = {}): Verdict {
  if (history.set !== undefined) return { kind: 'unknown', key: '', steps: 0 };
  const { operations } = history;
  const outOfOrder = findOutOfOrder(operations);
  if (outOfOrder !== undefined) {
    const { earlier, stale } = outOfOrder;
    for (const key of new Set([earlier.key, stale.key])) {
      const keyOperations = operations.filter((operation) => operation.key === key);
      const verdict = checkKey(key, sortByInvocation(keyOperations), new Map(), options);
      if (typeof verdict !== 'number' && verdict.kind === 'violation') return verdict;
    }
    return createViolation(describeStaleIndex(stale, earlier), [earlier, stale], stale);
  }
  const operationsByKey = groupByKey(operations);
  const minReadIndexes = computeMinReadIndexes(operations);
  let steps = 0;
  let undecided: Undecided | undefined;
  for (const [key, keyOperations] of operationsByKey) {
    const verdict = checkKey(key, keyOperations, minReadIndexes, options);
    if (typeof verdict === 'number') steps += verdict;
    else if (verdict.kind === 'violation') return verdict;
    // Continue after an undecided key, because another key may still prove a violation.
    else undecided ??= verdict;
  }
  if (undecided !== undefined) return undecided;
  let unknownWrites = 0;
  for (const { outcome, action } of operations) {
    if (outcome.kind === 'unknown' && action.kind !== 'get') unknownWrites += 1;
  }
  return {
    kind: 'linearizable',
    operations: operations.length,
    keys: operationsByKey.size,
    open: unknownWrites,
    steps,
  };
}

/**
 * Checks the operations on one key. Returns the number of search steps if they are linearizable,
 * and otherwise the failing verdict.
 */
function checkKey(
  key: string,
  operations: readonly Operation[],
  minReadIndexes: ReadonlyMap<Operation, number>,
  { committed, initial, stepsMax = 20_000_000 }: CheckOptions,
): number | Violation | Undecided {
  const options = { committed, initial: initial?.get(key) };
  const problem = buildSearchProblem(operations, options);
  if (problem.kind === 'contradiction') {
    return explainContradiction(problem, operations, options);
  }
  const result = search(problem, stepsMax);
  if (result.kind === 'unknown') return { kind: 'unknown', key, steps: result.steps };
  if (result.kind === 'none') {
    const {
      reason,
      operations: subset,
      impossible,
    } = explainViolation(operations, result, options);
    const order = result.order.map((step) => step.operation);
    return {
      ...createViolation(reason, subset, impossible),
      order,
      before: stateToVersion(result.state),
    };
  }
  if (minReadIndexes.size === 0) return result.steps;
  for (const read of operations) {
    const minReadIndex = minReadIndexes.get(read);
    const reason =
      minReadIndex === undefined ? undefined : checkNonQuorumRead(read, minReadIndex, problem);
    if (reason !== undefined) return createViolation(reason, [read], read);
  }
  return result.steps;
}

/**
 * Converts a contradiction to a violation. The violation should show the key's state at that point,
 * so this searches for a valid order without the impossible operation.
 */
function explainContradiction(
  { reason, operations: subset }: Contradiction,
  operations: readonly Operation[],
  options: SearchProblemOptions,
): Violation {
  const impossible = subset.at(-1) as Operation;
  const violation = createViolation(reason, subset, impossible);
  const problemWithoutImpossible = buildSearchProblem(
    operations.filter((operation) => operation !== impossible),
    options,
  );
  if (problemWithoutImpossible.kind === 'contradiction') return violation;
  const { order: steps } = search(problemWithoutImpossible, 1_000_000);
  const end = steps.findIndex(
    ({ start }) => start > (impossible.returnedAt ?? impossible.invokedAt),
  );
  const order = steps.slice(0, end < 0 ? undefined : end).map((step) => step.operation);
  return { ...violation, order, before: lastVersion(order) };
}

function lastVersion(order: readonly Operation[]): KeyVersion | undefined {
  return order.reduce<KeyVersion | undefined>(
    (before, operation) => versionAfter(operation, before),
    undefined,
  );
}

function createViolation(
  reason: string,
  operations: readonly Operation[],
  impossible: Operation,
): Violation {
  const { key } = impossible;
  return { kind: 'violation', key, reason, operations, impossible, order: [], before: undefined };
}

/** Groups the operations by key, each group in invocation order. */
function groupByKey(operations: readonly Operation[]): Map<string, Operation[]> {
  const operationsByKey = new Map<string, Operation[]>();
  let lastInvokedAt = -Infinity;
  let isSorted = true;
  for (const operation of operations) {
    isSorted &&= operation.invokedAt >= lastInvokedAt;
    lastInvokedAt = operation.invokedAt;
    const keyOperations = operationsByKey.get(operation.key);
    if (keyOperations === undefined) operationsByKey.set(operation.key, [operation]);
    else keyOperations.push(operation);
  }
  if (!isSorted) {
    for (const [key, keyOperations] of operationsByKey)
      operationsByKey.set(key, sortByInvocation(keyOperations));
  }
  return operationsByKey;
}
