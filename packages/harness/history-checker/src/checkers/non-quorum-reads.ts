// Checks non-quorum reads. A member serves them from its local store, which may lag but never goes
// backward. So a read must return a state that the key really had. It must also not be older than
// an earlier response from the same member to the same client. `search.ts` checks that the read did
// not return a future state.
import type { Operation } from '../history/history.js';
import { describeOperation, observedIndex } from '../history/describe.js';
import type { SearchProblem } from './search-problem.js';
import type { ObservedVersion, Step } from './step.js';

/**
 * Returns the minimum store index that each non-quorum read must reflect. This is the highest index
 * that the same member had already reported to the same client.
 */
export function computeMinReadIndexes(
  operations: readonly Operation[],
): ReadonlyMap<Operation, number> {
  const minReadIndexes = new Map<Operation, number>();
  if (!operations.some(isNonQuorumRead)) return minReadIndexes;
  const highestIndexByConnection = new Map<string, number>();
  for (const operation of [...operations].sort((a, b) => a.invokedAt - b.invokedAt)) {
    const connection = `${operation.client} ${operation.node ?? ''}`;
    const minReadIndex = highestIndexByConnection.get(connection) ?? 0;
    if (isNonQuorumRead(operation)) minReadIndexes.set(operation, minReadIndex);
    highestIndexByConnection.set(connection, Math.max(minReadIndex, observedIndex(operation)));
  }
  return minReadIndexes;
}

/**
 * Returns the reason why the response to `read` is impossible, or undefined if it is valid.
 * `minReadIndex` is the highest index that the member had already reported to this client.
 * `problem` is the search input for the read's key.
 */
export function checkNonQuorumRead(
  read: Operation,
  minReadIndex: number,
  problem: SearchProblem,
): string | undefined {
  const { outcome } = read;
  const { versions } = problem;
  if (outcome.kind !== 'ok' && outcome.kind !== 'refused') return undefined;
  const { index = 0 } = outcome;
  if (index > 0 && index < minReadIndex) {
    return `${describeOperation(read)}, although the same member had already returned index ${minReadIndex} to this client`;
  }
  const node = outcome.kind === 'ok' ? outcome.node : undefined;
  if (node === undefined)
    return checkAbsence(read, Math.max(minReadIndex, index), index > 0, problem);
  if (node.modifiedIndex === 0) return checkUnindexedValue(read, node.value, problem);
  const nextVersion = versions[countVersionsUpTo(versions, node.modifiedIndex)];
  if (nextVersion === undefined || nextVersion.index > Math.max(minReadIndex, index))
    return undefined;
  return (
    `${describeOperation(read)}, which index ${nextVersion.index} had overwritten, ` +
    `although the same member had returned index ${Math.max(minReadIndex, index)} to this client`
  );
}

/**
 * Checks a read whose response has no index. The age of its value is then unknown, so this only verifies that
 * some client had started to write the value before the read returned, or that it is the initial value.
 */
function checkUnindexedValue(
  read: Operation,
  value: string,
  { initial, steps, versions, unknownWriteGroups }: SearchProblem,
): string | undefined {
  const isWriter = (step: Step | undefined): boolean =>
    step?.newValue === value && step.start <= (read.returnedAt ?? Infinity);
  const isWritten =
    initial?.value === value ||
    steps.some(isWriter) ||
    versions.some(({ writer }) => isWriter(writer)) ||
    unknownWriteGroups.some((group) => group.steps.some(isWriter));
  return isWritten ? undefined : `${describeOperation(read)}, which no client had written by then`;
}

/**
 * Checks a read that found the key absent. The member that served it had applied changes up to at
 * least `memberIndex`, or exactly that far if `isExact` is true.
 */
function checkAbsence(
  read: Operation,
  memberIndex: number,
  isExact: boolean,
  { versions, steps, unknownWriteGroups }: SearchProblem,
): string | undefined {
  const newest = versions[countVersionsUpTo(versions, memberIndex) - 1];
  if (newest === undefined || newest.isDeletion) return undefined;
  if (!isExact && versions.some((version) => version.index > memberIndex && version.isDeletion))
    return undefined;
  // The absence is valid if a delete with an unknown index may have followed the newest write.
  const writeStart = newest.writer?.start ?? -Infinity;
  const mayBeLaterDelete = ({ effect, isIndexed, end }: Step): boolean =>
    effect === 'remove' && !isIndexed && end >= writeStart;
  if (
    steps.some(mayBeLaterDelete) ||
    unknownWriteGroups.some((group) => group.steps.some(mayBeLaterDelete))
  )
    return undefined;
  return (
    `${describeOperation(read)}, although the key was set at index ${newest.index} ` +
    `and the member had reached index ${memberIndex}`
  );
}

/**
 * Counts the versions whose index is at most `index`. It uses binary search, because it runs for
 * every non-quorum read.
 */
function countVersionsUpTo(versions: readonly ObservedVersion[], index: number): number {
  let [low, high] = [0, versions.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((versions[middle]?.index ?? 0) <= index) low = middle + 1;
    else high = middle;
  }
  return low;
}

function isNonQuorumRead({ action, outcome }: Operation): boolean {
  return action.kind === 'get' && !action.quorum && outcome.kind !== 'unknown';
}
