// Converts the operations on one key into the input of the linearizability search: one step per
// operation, the versions of the key that clients observed, and the write that created each
// version. The store's indexes already determine most of the order, which leaves little to search.
import type { Action, Operation, Outcome, KeyVersion } from '../history/history.js';
import { Step, type WriteGroup, type ObservedVersion } from './step.js';
import { groupEquivalentWrites, assignWritersByValue } from './unindexed-writes.js';

/**
 * Looks up a write in the members' Raft logs after the run. Returns its index, 'never' if it will
 * never take effect, or undefined if the logs are inconclusive.
 */
export type CommitLookup = (operation: Operation) => number | 'never' | undefined;

export type SearchProblemOptions = {
  readonly committed?: CommitLookup | undefined;
  /** The key's version before the first operation. */
  readonly initial?: KeyVersion | undefined;
  /**
   * If set, only these operations are checked. Any other read is ignored, and any other write may
   * take effect at any time.
   */
  readonly checkedOperations?: ReadonlySet<Operation> | undefined;
  /**
   * True if `operations` is only a subset of the operations on the key. Only the order of indexes
   * is then checked, because an omitted write may have created any observed version.
   */
  readonly isSubset?: boolean | undefined;
};

export type SearchProblem = {
  readonly kind: 'problem';
  /** The steps of completed operations, in invocation order. */
  readonly steps: readonly Step[];
  /** The versions of the key that appear in responses, sorted by index. */
  readonly versions: readonly ObservedVersion[];
  /** Whether any completed write has an unknown index. */
  readonly hasUnindexedWrites: boolean;
  /**
   * Groups of interchangeable writes whose outcome and index are both unknown. Each may take effect
   * at any time after its invocation, or never.
   */
  readonly unknownWriteGroups: readonly WriteGroup[];
  readonly initial: KeyVersion | undefined;
};

/** Operations that contradict each other in every order. */
export type Contradiction = {
  readonly kind: 'contradiction';
  readonly reason: string;
  readonly operations: readonly Operation[];
};

/**
 * Builds the search input, or returns a contradiction that is evident without a search.
 * `operations` must all be on one key, in invocation order.
 */
export function buildSearchProblem(
  operations: readonly Operation[],
  options: SearchProblemOptions = {},
): SearchProblem | Contradiction {
  const builder = new SearchProblemBuilder(options);
  for (const operation of operations) builder.add(operation);
  return builder.finish();
}

class SearchProblemBuilder {
  readonly #options: SearchProblemOptions;
  readonly #versions = new Map<number, ObservedVersion>();
  readonly #steps: Step[] = [];
  readonly #unindexedWrites: Step[] = [];
  #contradiction: Contradiction | undefined;

  constructor(options: SearchProblemOptions) {
    this.#options = options;
    const { initial } = options;
    if (initial !== undefined) this.#observe(initial, undefined);
  }

  add(operation: Operation): void {
    const { outcome, action } = operation;
    const isUnchecked = this.#options.checkedOperations?.has(operation) === false;
    if (outcome.kind === 'not-taken') return;
    if (outcome.kind === 'unknown') {
      if (action.kind !== 'get') this.#addUnknownWrite(operation, action, isUnchecked);
      return;
    }
    const isRead = action.kind === 'get' || outcome.kind === 'refused';
    if (isRead && isUnchecked) return;
    // A non-quorum read that returned no version is checked in `non-quorum-reads.ts` instead.
    const hasIndex = outcome.kind === 'ok' && (outcome.node?.modifiedIndex ?? 0) > 0;
    if (action.kind === 'get' && !action.quorum && !hasIndex) return;
    const step = new Step(operation, operation.invokedAt, operation.returnedAt ?? Number.MAX_VALUE);
    if (outcome.kind === 'refused') constrainByRejection(step, action, outcome);
    else if (action.kind === 'get') this.#constrainRead(step, action.quorum, outcome);
    else if (this.#constrainWrite(step, action, outcome, isUnchecked)) return;
    this.#steps.push(step);
  }

  finish(): SearchProblem | Contradiction {
    if (this.#contradiction !== undefined) return this.#contradiction;
    const { initial } = this.#options;
    const versions = [...this.#versions.values()];
    if (!isSorted(versions)) versions.sort((a, b) => a.index - b.index);
    // If the key has an initial version, it must be the oldest. The initial version is the only one without
    // an `observer`, so an oldest version with an observer is a contradiction.
    const oldest = initial && versions.shift();
    if (oldest?.observer !== undefined) {
      const reason = `index ${oldest.index} was seen, but the key's initial version is newer`;
      return { kind: 'contradiction', reason, operations: [oldest.observer] };
    }
    if (this.#options.isSubset === true) return createSubsetProblem(this.#steps, versions);
    const unindexedWrites = assignWritersByValue(this.#unindexedWrites, versions);
    if (!Array.isArray(unindexedWrites))
      return createUnwrittenVersionContradiction(unindexedWrites);
    const steps = numberSteps(this.#steps);
    return {
      kind: 'problem',
      steps,
      versions,
      hasUnindexedWrites: unindexedWrites.some((step) => step.end !== Infinity),
      unknownWriteGroups: groupEquivalentWrites(unindexedWrites, steps, versions),
      initial,
    };
  }

  #addUnknownWrite(operation: Operation, action: Write, isUnchecked: boolean): void {
    const committed = this.#options.committed?.(operation);
    if (committed === 'never') return;
    const step = new Step(operation, isUnchecked ? -Infinity : operation.invokedAt, Infinity);
    setEffect(step, action);
    if (!isUnchecked) constrainByAction(step, action);
    if (committed === undefined) this.#unindexedWrites.push(step);
    else this.#recordWrite(step, committed, 0, isUnchecked);
  }

  #constrainRead(step: Step, quorum: boolean, outcome: OkOutcome): void {
    const { node } = outcome;
    if (node === undefined) {
      step.expectedPresence = 'absent';
    } else if (node.modifiedIndex === 0) {
      step.expectedPresence = 'present';
      step.expectedValue = node.value;
    } else {
      this.#observe(node, step.operation);
      if (quorum) step.expectedIndex = node.modifiedIndex;
      else step.staleReadIndex = node.modifiedIndex;
    }
    if (quorum) step.storeIndex = outcome.index ?? 0;
  }

  /**
   * Fills in the step for a successful write. Returns true if the write is not in
   * `checkedOperations`, in which case the search does not need the step.
   */
  #constrainWrite(step: Step, action: Write, outcome: OkOutcome, isUnchecked: boolean): boolean {
    const { node, previous } = outcome;
    setEffect(step, action);
    if (node !== undefined && node.value !== step.newValue) {
      const [requestedValue, returnedValue] = [step.newValue ?? '', node.value].map((text) =>
        JSON.stringify(text),
      );
      this.#reportContradiction(
        `a write of ${requestedValue} returned the value ${returnedValue}`,
        [step.operation],
      );
    }
    if (isUnchecked) {
      step.start = -Infinity;
      step.end = Infinity;
    } else {
      constrainByAction(step, action);
      if (step.expectedIndex !== 0) {
        const compared = {
          value: step.expectedValue,
          modifiedIndex: step.expectedIndex,
          createdIndex: 0,
        };
        this.#observe(compared, step.operation);
      }
      if (previous !== undefined) this.#constrainPrevious(step, previous);
    }
    const index = (node?.modifiedIndex ?? 0) || (outcome.index ?? 0);
    if (index === 0) this.#unindexedWrites.push(step);
    else this.#recordWrite(step, index, node?.createdIndex ?? 0, isUnchecked);
    return isUnchecked;
  }

  #constrainPrevious(step: Step, previous: KeyVersion): void {
    const { value } = previous;
    if (step.expectedPresence === 'absent') {
      this.#reportContradiction(
        `a create succeeded, but the response reports ${JSON.stringify(value)} as the previous value`,
        [step.operation],
      );
    }
    step.expectedPresence = 'present';
    if (previous.modifiedIndex === 0) {
      step.expectedValue ??= value;
      if (step.expectedValue === value) return;
      this.#reportContradiction(
        `the compare with ${JSON.stringify(step.expectedValue)} succeeded, but the response reports ` +
          `${JSON.stringify(value)} as the previous value`,
        [step.operation],
      );
      return;
    }
    this.#observe(previous, step.operation);
    if (step.expectedIndex !== 0 && step.expectedIndex !== previous.modifiedIndex) {
      this.#reportContradiction(
        `the compare with index ${step.expectedIndex} succeeded, but the response reports ` +
          `index ${previous.modifiedIndex} as the previous index`,
        [step.operation],
      );
    }
    step.expectedIndex = previous.modifiedIndex;
  }

  /** Records that `step` wrote the version with this `index`. */
  #recordWrite(step: Step, index: number, createdIndex: number, isUnchecked: boolean): void {
    const effectiveCreatedIndex =
      createdIndex === 0 && step.effect === 'renew' ? index : createdIndex;
    const isDeletion = step.effect === 'remove';
    const version = isDeletion
      ? this.#observeDeletion(index, step.operation)
      : this.#observe(
          { value: step.newValue ?? '', modifiedIndex: index, createdIndex: effectiveCreatedIndex },
          step.operation,
        );
    if (
      step.effect !== 'put' &&
      effectiveCreatedIndex !== 0 &&
      (effectiveCreatedIndex === index) !== (step.effect === 'renew')
    ) {
      this.#reportContradiction(
        step.effect === 'renew'
          ? `a write that creates or replaces the key returned the createdIndex ${effectiveCreatedIndex} instead of its own index ` +
              '(record a write of the v3 API as "put")'
          : 'a write that updates an existing key returned its own index as the createdIndex',
        [step.operation],
      );
    }
    if (version.writer !== undefined || version.isUnchecked) {
      const otherWrite = version.writer?.operation ?? version.observer;
      this.#reportContradiction(`two writes both returned index ${index}`, [
        ...(otherWrite === undefined ? [] : [otherWrite]),
        step.operation,
      ]);
    }
    step.isIndexed = true;
    if (isUnchecked) version.isUnchecked = true;
    else version.writer = step;
  }

  #observe(observed: Observation, observer: Operation | undefined): ObservedVersion {
    const { modifiedIndex: index, createdIndex, value } = observed;
    const existing = this.#versions.get(index);
    const initialIndex = this.#options.initial?.modifiedIndex ?? 0;
    if (createdIndex > initialIndex && createdIndex !== index) {
      // The key's createdIndex proves that a write created the key at that index. Record that
      // version, even if no response showed it.
      const creation =
        this.#versions.get(createdIndex) ?? createVersion(createdIndex, 0, undefined, observer);
      creation.createdIndex ||= createdIndex;
      this.#versions.set(createdIndex, creation);
    }
    if (existing !== undefined) {
      this.#checkConsistent(existing, observed, observer);
      if (existing.createdIndex === 0) existing.createdIndex = createdIndex;
      existing.value ??= value;
      return existing;
    }
    const version = createVersion(index, createdIndex, value, observer);
    this.#versions.set(index, version);
    return version;
  }

  #observeDeletion(index: number, observer: Operation): ObservedVersion {
    const existing = this.#versions.get(index);
    if (existing === undefined) {
      const version = createVersion(index, 0, undefined, observer);
      version.isDeletion = true;
      this.#versions.set(index, version);
      return version;
    }
    if (!existing.isDeletion) {
      this.#reportContradiction(
        `index ${index} was returned for both a deletion and a value`,
        definedOperations(existing.observer, observer),
      );
    }
    return existing;
  }

  #checkConsistent(
    existing: ObservedVersion,
    observed: Observation,
    observer: Operation | undefined,
  ): void {
    const { modifiedIndex: index, createdIndex, value } = observed;
    const operations = definedOperations(existing.observer, observer);
    if (existing.isDeletion) {
      this.#reportContradiction(
        `index ${index} was returned for both a deletion and a value`,
        operations,
      );
    } else if (existing.value !== undefined && value !== undefined && existing.value !== value) {
      const values = `${JSON.stringify(existing.value)} and ${JSON.stringify(value)}`;
      this.#reportContradiction(`index ${index} was seen with two values, ${values}`, operations);
    } else if (
      existing.createdIndex !== 0 &&
      createdIndex !== 0 &&
      existing.createdIndex !== createdIndex
    ) {
      const createdIndexes = `${existing.createdIndex} and ${createdIndex}`;
      this.#reportContradiction(
        `index ${index} was seen with two createdIndex values, ${createdIndexes}`,
        operations,
      );
    }
  }

  #reportContradiction(reason: string, operations: readonly Operation[]): void {
    this.#contradiction ??= { kind: 'contradiction', reason, operations };
  }
}

type Write = Exclude<Action, { kind: 'get' }>;
type OkOutcome = Extract<Outcome, { kind: 'ok' }>;
type Observation = Omit<KeyVersion, 'value'> & { readonly value: string | undefined };
type RejectedOutcome = Extract<Outcome, { kind: 'refused' }>;

function createVersion(
  index: number,
  createdIndex: number,
  value: string | undefined,
  observer: Operation | undefined,
): ObservedVersion {
  return {
    index,
    createdIndex,
    value,
    isDeletion: false,
    writer: undefined,
    isUnchecked: false,
    observer,
  };
}

function definedOperations(
  first: Operation | undefined,
  second: Operation | undefined,
): Operation[] {
  return [first, second].filter((operation) => operation !== undefined);
}

function isSorted(versions: readonly ObservedVersion[]): boolean {
  let lastIndex = 0;
  for (const { index } of versions) {
    if (index < lastIndex) return false;
    lastIndex = index;
  }
  return true;
}

function setEffect(step: Step, action: Write): void {
  if ('value' in action) {
    const isPut = action.kind === 'set' && action.isPut === true;
    const isNew = action.kind === 'set' || action.kind === 'create';
    step.effect = isPut ? 'put' : isNew ? 'renew' : 'rewrite';
    step.newValue = action.value;
  } else step.effect = 'remove';
}

/** Records the state that the key must have for `action` to succeed. */
function constrainByAction(step: Step, action: Write): void {
  if (action.kind === 'set') return;
  step.expectedPresence = action.kind === 'create' ? 'absent' : 'present';
  if (action.kind === 'compareAndSwap' || action.kind === 'compareAndDelete') {
    step.expectedValue = action.previous.value;
    step.expectedIndex = action.previous.modifiedIndex ?? 0;
  }
}

function constrainByRejection(step: Step, action: Action, outcome: RejectedOutcome): void {
  step.expectedPresence = outcome.reason === 'not-found' ? 'absent' : 'present';
  step.storeIndex = outcome.index ?? 0;
  if (outcome.reason === 'compare-failed' && 'previous' in action)
    step.failedCompare = action.previous;
}

function numberSteps(steps: Step[]): Step[] {
  steps.forEach((step, position) => (step.position = position));
  return steps;
}

/** Builds the search input for a subset of a key's operations. Only the order of indexes is checked. */
function createSubsetProblem(
  allSteps: readonly Step[],
  versions: ObservedVersion[],
): SearchProblem {
  const steps = allSteps.filter((step) =>
    step.effect === 'none'
      ? step.expectedIndex + step.storeIndex + step.staleReadIndex > 0
      : step.isIndexed,
  );
  for (const step of steps) {
    step.expectedPresence = 'any';
    step.expectedValue = undefined;
    step.failedCompare = undefined;
  }
  for (const version of versions) {
    const { writer, index, createdIndex } = version;
    version.isUnchecked = writer === undefined;
    // Treat a put that created the key as an unconditional creation, because the subset may lack the deletion
    // that came before the put.
    if (writer?.effect === 'put' && createdIndex === index) writer.effect = 'renew';
  }
  return {
    kind: 'problem',
    steps: numberSteps(steps),
    versions,
    hasUnindexedWrites: false,
    unknownWriteGroups: [],
    initial: undefined,
  };
}

function createUnwrittenVersionContradiction(version: ObservedVersion): Contradiction {
  const value = version.value === undefined ? 'something' : JSON.stringify(version.value);
  return {
    kind: 'contradiction',
    reason: `${value} was seen with index ${version.index}, but no client wrote it`,
    operations: version.observer === undefined ? [] : [version.observer],
  };
}
