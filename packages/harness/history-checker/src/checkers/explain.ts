// Explains a violation with a minimal set of contradicting operations and a one-sentence reason. To
// test a candidate set, reads outside the set are ignored, and writes outside the set may take
// effect at any time.
import type { Operation, KeyVersion } from '../history/history.js';
import {
  describeOperation,
  describeVersion,
  writtenIndex,
  observedIndex,
} from '../history/describe.js';
import {
  buildSearchProblem,
  type SearchProblemOptions,
  type SearchProblem,
} from './search-problem.js';
import { search, type SearchResult } from './search.js';
import type { KeyState } from './step.js';

type Explanation = {
  readonly reason: string;
  /** The smallest contradicting subset found, in invocation order. */
  readonly operations: readonly Operation[];
  /** The operation that cannot be linearized, even though it must have taken effect. It is one of `operations`. */
  readonly impossible: Operation;
};

/**
 * Explains why no valid order exists. `result` is the failed search over `operations`, which are
 * all the operations on one key.
 */
export function explainViolation(
  operations: readonly Operation[],
  result: SearchResult,
  options: SearchProblemOptions,
): Explanation {
  const order = result.order.map((step) => step.operation);
  const linearized = new Set(order);
  const blockedEnd = result.blockedStep.end;
  const index = result.blockedStep.expectedIndex + result.blockedStep.staleReadIndex;
  // Always include the write whose version the blocked operation saw, even if the write was invoked
  // after the blocked operation returned.
  const isObservedWrite = (operation: Operation): boolean =>
    index > 0 && writtenIndex(operation) === index;
  const invokedOperations = operations.filter((operation) => {
    return operation.invokedAt <= blockedEnd || isObservedWrite(operation);
  });
  const remaining = invokedOperations.filter((operation) => !linearized.has(operation));
  const buildIsolatedProblem = (subset: readonly Operation[]): SearchProblem | undefined =>
    asProblem(buildSearchProblem(sortByInvocation(subset), { isSubset: true }));
  for (let size = 16; ; size *= 16) {
    const nearby = [...order.slice(-size), ...remaining];
    if (!mayBeLinearizable(buildIsolatedProblem(nearby)))
      return buildExplanation(minimize(nearby, buildIsolatedProblem), buildIsolatedProblem, result);
    if (size > order.length) break;
  }
  const buildProblemInContext = (subset: readonly Operation[]): SearchProblem | undefined =>
    asProblem(
      buildSearchProblem(invokedOperations, { ...options, checkedOperations: new Set(subset) }),
    );
  // Leave out the operations that returned after the operation at which the search got stuck. Their responses
  // may depend on later operations, which are not included.
  const candidates = invokedOperations.filter((operation) => {
    const { outcome, returnedAt = blockedEnd } = operation;
    return outcome.kind === 'unknown' || returnedAt <= blockedEnd || isObservedWrite(operation);
  });
  return buildExplanation(
    candidates.length > 2_000 ? candidates : minimize(candidates, buildProblemInContext),
    buildProblemInContext,
    result,
  );
}

type BuildSubsetProblem = (subset: readonly Operation[]) => SearchProblem | undefined;

/**
 * Shrinks a non-linearizable set of operations. Tries removing halves, then quarters and so on, and
 * keeps each removal that leaves the set non-linearizable (Zeller's ddmin).
 */
function minimize(
  operations: readonly Operation[],
  buildProblem: BuildSubsetProblem,
): readonly Operation[] {
  let current = operations;
  for (let size = Math.ceil(current.length / 2); size >= 1;) {
    const previousLength = current.length;
    for (let start = 0; start < current.length;) {
      const reduced = [...current.slice(0, start), ...current.slice(start + size)];
      if (reduced.length > 0 && !mayBeLinearizable(buildProblem(reduced))) current = reduced;
      else start += size;
    }
    if (size === 1 && current.length === previousLength) break;
    size = size === 1 ? 1 : Math.ceil(size / 2);
  }
  return current;
}

/**
 * Returns false only if a violation is proven: either `problem` is undefined because the operations
 * contradict each other, or the search finds no valid order. Returns true if the search hits its
 * step limit.
 */
function mayBeLinearizable(problem: SearchProblem | undefined): boolean {
  return problem !== undefined && search(problem, 100_000).kind !== 'none';
}

function asProblem(result: ReturnType<typeof buildSearchProblem>): SearchProblem | undefined {
  return result.kind === 'problem' ? result : undefined;
}

function buildExplanation(
  subset: readonly Operation[],
  buildProblem: BuildSubsetProblem,
  fullResult: SearchResult,
): Explanation {
  const problem = buildProblem(sortByInvocation(subset));
  const subsetResult = problem === undefined ? fullResult : search(problem, 100_000);
  const result = subsetResult.kind === 'none' ? subsetResult : fullResult;
  const impossible = result.blockedStep.operation;
  const operations = sortByInvocation([...new Set([...subset, impossible])]);
  return {
    reason: formatReason(operations, impossible, result.state),
    operations,
    impossible,
  };
}

function formatReason(
  operations: readonly Operation[],
  impossible: Operation,
  state: KeyState,
): string {
  const [first, second] = operations;
  if (operations.length === 2 && first !== undefined && second !== undefined) {
    const gap = second.invokedAt - (first.returnedAt ?? Infinity);
    if (gap > 0 && observedIndex(second) > 0 && observedIndex(second) < observedIndex(first)) {
      return describeStaleIndex(second, first);
    }
  }
  const returnedIndex =
    impossible.outcome.kind === 'ok' ? impossible.outcome.node?.modifiedIndex : 0;
  if (
    impossible.action.kind === 'get' &&
    returnedIndex !== undefined &&
    returnedIndex > 0 &&
    returnedIndex < state.lastIndex
  ) {
    return `${describeOperation(impossible)}, but index ${state.lastIndex} had already overwritten that value`;
  }
  return `${describeOperation(impossible)}, but the key was ${describeVersion(stateToVersion(state))} at that point`;
}

/** Describes `stale`, which was invoked after `earlier` returned, but reported a lower index. */
export function describeStaleIndex(stale: Operation, earlier: Operation): string {
  const gap = (stale.invokedAt - (earlier.returnedAt ?? 0)).toFixed(1);
  const keySuffix = earlier.key === stale.key ? '' : ` on ${earlier.key}`;
  const returnedIndex =
    earlier.outcome.kind === 'ok' ? (earlier.outcome.node?.modifiedIndex ?? 0) : 0;
  const index = observedIndex(earlier);
  const storeIndexSuffix =
    returnedIndex > observedIndex(stale) || returnedIndex === index
      ? ''
      : `, when the store was at index ${index}`;
  return `${describeOperation(stale)}, ${gap} ms after ${describeOperation(earlier)}${keySuffix}${storeIndexSuffix}`;
}

export function stateToVersion(state: KeyState): KeyVersion | undefined {
  if (!state.present) return undefined;
  const { value = '?', index, createdIndex } = state;
  return {
    value,
    modifiedIndex: Math.max(index, 0),
    createdIndex: Math.max(createdIndex, 0),
  };
}

export function sortByInvocation(operations: readonly Operation[]): Operation[] {
  return [...operations].sort((a, b) => a.invokedAt - b.invokedAt);
}
