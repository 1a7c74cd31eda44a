// An operation as the search sees it: the interval in which it may take effect, its preconditions
// on the key, and its effect. `compile.ts` creates the steps, and `search.ts` orders them.
import type { Operation, Previous } from '../history/history.js';

/** The placeholder index for a write whose real index appears in no response. */
export const unseen = -1;

/**
 * How a step changes the key. `renew` assigns a new createdIndex, `rewrite` keeps the existing one,
 * and `put` keeps it if the key exists.
 */
export type Effect = 'none' | 'renew' | 'rewrite' | 'put' | 'remove';

/** A version of the key that some response revealed, identified by its index. Versions occur in index order. */
export type Seen = {
  readonly index: number;
  /** 0 until a response reveals it. */
  createdIndex: number;
  /** Undefined for a deletion, or until a response reveals it. */
  value: string | undefined;
  removed: boolean;
  /** The write that created this version, if that is certain. */
  maker: Step | undefined;
  /**
   * True if an operation outside the checked set wrote this version, so that it may appear whenever
   * it is needed.
   */
  given: boolean;
  /** The first operation whose response revealed this version. Undefined for the initial state. */
  readonly witness: Operation | undefined;
};

/** The state of the key between two steps. */
export type State = {
  /** How many of the observed versions have been written so far. */
  readonly versions: number;
  /** The index of the latest observed version, or 0 before the first. */
  readonly last: number;
  /** The index of the current value: `lastIndex`, or `unobservedIndex` after a write that no response revealed. */
  readonly index: number;
  readonly present: boolean;
  readonly value: string | undefined;
  /** 0 if unknown. */
  readonly createdIndex: number;
};

/**
 * Unknown-outcome writes with the same preconditions and effect. They are interchangeable, so the
 * search always takes the first unused one.
 */
export type Alike = { readonly steps: Step[]; used: number; readonly number: number };

export class Step {
  readonly operation: Operation;
  call: number;
  end: number;
  /** The position among the key's completed steps, in invocation order. */
  place = 0;
  effect: Effect = 'none';
  newValue: string | undefined;
  /** True for a write whose index is known, so that it creates one of the observed versions. */
  placed = false;

  // Preconditions on the key. 'any', 0 and undefined mean no constraint.
  presence: 'any' | 'present' | 'absent' = 'any';
  index = 0;
  value: string | undefined;
  /** The precondition of a failed compare. The key must exist and must not match it. */
  unlike: Previous | undefined;
  /**
   * The store's index when it evaluated the request. All changes up to this index had happened, and
   * no later ones.
   */
  judgedAt = 0;
  /**
   * For a non-quorum read, the index of the version that it returned. That version must have been
   * written, but may have been overwritten since.
   */
  reached = 0;

  alike: Alike | undefined;
  before: Step | undefined;
  after: Step | undefined;

  constructor(operation: Operation, start: number, end: number) {
    this.operation = operation;
    this.call = start;
    this.end = end;
  }
}

/** Whether `step` may take effect in `state`. `nextVersionIndex` is the index of the next observed version. */
export function fits(step: Step, state: State, nextVersionIndex: number): boolean {
  if (step.index !== 0 && step.index !== state.index) return false;
  if (step.presence !== 'any' && (step.presence === 'present') !== state.present) return false;
  if (step.value !== undefined && step.value !== state.value) return false;
  if (step.unlike !== undefined && matchesPrecondition(state, step.unlike)) return false;
  if (step.reached > state.last) return false;
  return step.judgedAt === 0 || (step.judgedAt >= state.last && step.judgedAt < nextVersionIndex);
}

/**
 * Whether `step` is impossible in `state` and all later states, because the version that it
 * observed has been overwritten.
 */
export function isTooLate(step: Step, state: State): boolean {
  if (step.index !== 0 && step.index <= state.last && step.index !== state.index) return true;
  return step.judgedAt !== 0 && step.judgedAt < state.last;
}

function matchesPrecondition(state: State, previous: Previous): boolean {
  if (previous.value !== undefined && previous.value !== state.value) return false;
  return previous.modifiedIndex === undefined || previous.modifiedIndex === state.index;
}
