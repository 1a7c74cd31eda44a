// An operation as the search sees it: the interval in which it may take effect, its preconditions
// on the key, and its effect. `search-problem.ts` creates the steps, and `search.ts` orders them.
import type { Operation, Precondition } from '../history/history.js';

/** The placeholder index for a write whose real index appears in no response. */
export const unobservedIndex = -1;

/**
 * How a step changes the key:
 * - `renew` writes a value and assigns a new createdIndex.
 * - `rewrite` writes a value and keeps the createdIndex.
 * - `put` writes a value, and keeps the createdIndex if the key exists.
 */
type Effect = 'none' | 'renew' | 'rewrite' | 'put' | 'remove';

/** A version of the key that some response revealed, identified by its index. Versions occur in index order. */
export type ObservedVersion = {
  readonly index: number;
  /** The index at which the key was created, or 0 until a response reveals it. */
  createdIndex: number;
  /** Undefined for a deletion, or while no response has revealed the value. */
  value: string | undefined;
  isDeletion: boolean;
  /** The write that created this version, if that is certain. */
  writer: Step | undefined;
  /**
   * True if this version's write is not among the operations being checked. The search may then
   * apply the version at any time.
   */
  isUnchecked: boolean;
  /** The first operation whose response revealed this version. Undefined for the initial state. */
  readonly observer: Operation | undefined;
};

/** The state of the key between two steps. */
export type KeyState = {
  /** How many of the observed versions have been written so far. */
  readonly versionCount: number;
  /** The index of the latest observed version, or 0 before the first. */
  readonly lastIndex: number;
  /**
   * The index of the current value. It equals `lastIndex`, except after a write that no response
   * revealed, when it is `unobservedIndex`.
   */
  readonly index: number;
  readonly present: boolean;
  readonly value: string | undefined;
  /** The index at which the key was created, or 0 if unknown. */
  readonly createdIndex: number;
};

/**
 * A set of unknown-outcome writes with the same preconditions and effect. They are interchangeable,
 * so the search always takes the first unused one.
 */
export type WriteGroup = { readonly steps: Step[]; usedCount: number };

export class Step {
  readonly operation: Operation;
  start: number;
  end: number;
  /** The position among the key's completed steps, in invocation order. */
  position = 0;
  effect: Effect = 'none';
  newValue: string | undefined;
  /** True for a write whose index is known, so that it creates one of the observed versions. */
  isIndexed = false;

  // Preconditions on the key. 'any', 0 and undefined mean no constraint.
  expectedPresence: 'any' | 'present' | 'absent' = 'any';
  expectedIndex = 0;
  expectedValue: string | undefined;
  /** The precondition of a failed compare. The key must exist and must not match it. */
  failedCompare: Precondition | undefined;
  /**
   * The store's index when it evaluated the request, or 0 if unknown. Exactly the changes up to
   * this index had been applied by then.
   */
  storeIndex = 0;
  /**
   * For a non-quorum read, the index of the version that it returned. That version must have been
   * written, but may have been overwritten since.
   */
  staleReadIndex = 0;

  group: WriteGroup | undefined;
  previous: Step | undefined;
  next: Step | undefined;

  constructor(operation: Operation, start: number, end: number) {
    this.operation = operation;
    this.start = start;
    this.end = end;
  }
}

/** Whether `step` may take effect in `state`. `nextVersionIndex` is the index of the next observed version. */
export function canApply(step: Step, state: KeyState, nextVersionIndex: number): boolean {
  if (step.expectedIndex !== 0 && step.expectedIndex !== state.index) return false;
  if (step.expectedPresence !== 'any' && (step.expectedPresence === 'present') !== state.present)
    return false;
  if (step.expectedValue !== undefined && step.expectedValue !== state.value) return false;
  if (step.failedCompare !== undefined && matchesPrecondition(state, step.failedCompare))
    return false;
  if (step.staleReadIndex > state.lastIndex) return false;
  return (
    step.storeIndex === 0 ||
    (step.storeIndex >= state.lastIndex && step.storeIndex < nextVersionIndex)
  );
}

/**
 * Whether `step` is impossible in `state` and all later states, because the version that it
 * observed has been overwritten.
 */
export function isObservedVersionOverwritten(step: Step, state: KeyState): boolean {
  if (
    step.expectedIndex !== 0 &&
    step.expectedIndex <= state.lastIndex &&
    step.expectedIndex !== state.index
  )
    return true;
  return step.storeIndex !== 0 && step.storeIndex < state.lastIndex;
}

function matchesPrecondition(state: KeyState, previous: Precondition): boolean {
  if (previous.value !== undefined && previous.value !== state.value) return false;
  return previous.modifiedIndex === undefined || previous.modifiedIndex === state.index;
}
