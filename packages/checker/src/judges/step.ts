// One operation as the search sees it: when it may happen, what the key must be for it, and what it
// makes of the key. `compile.ts` makes steps, `search.ts` puts them in order.
import type { Operation, Previous } from '../history/history.js';

/** The index of a write that nobody saw: it has one, and no operation names it. */
export const unseen = -1;

/** The change that a step makes to the key. `renew` starts a new life (createdIndex), `rewrite` keeps it, `put` keeps one that is there. */
export type Effect = 'none' | 'renew' | 'rewrite' | 'put' | 'remove';

/** A state of the key that somebody saw, known by its index. Versions come in the order of these. */
export type Seen = {
  readonly index: number;
  /** 0 while nobody told it. */
  createdIndex: number;
  /** Undefined for a removal, and while nobody told it. */
  value: string | undefined;
  removed: boolean;
  /** The write that made it, when there is no doubt. */
  maker: Step | undefined;
  /** Made by what is left out of the question: comes when it is needed. */
  given: boolean;
  /** Who told first; undefined for the state before the history. */
  readonly witness: Operation | undefined;
};

/** The key between two steps. */
export type State = {
  /** How many of the seen versions there have been. */
  readonly versions: number;
  /** Index of the last of them; 0 before the first. */
  readonly last: number;
  /** Index of the present state: `lastIndex`, or `unobservedIndex` after a write that nobody saw. */
  readonly index: number;
  readonly present: boolean;
  readonly value: string | undefined;
  /** 0 when not known. */
  readonly createdIndex: number;
};

/** Steps that ask and do the same and have no end. They are interchangeable: the first left is taken. */
export type Alike = { readonly steps: Step[]; used: number; readonly number: number };

export class Step {
  readonly operation: Operation;
  call: number;
  end: number;
  /** Place among the steps of the key that have an end, by the time of their call. */
  place = 0;
  effect: Effect = 'none';
  newValue: string | undefined;
  /** A write whose index is known: it makes one of the seen versions. */
  placed = false;

  // What the key must be. Zero and undefined ask nothing.
  presence: 'any' | 'present' | 'absent' = 'any';
  index = 0;
  value: string | undefined;
  /** A compare that failed: the key is there, and is not this. */
  unlike: Previous | undefined;
  /** The store's index when it judged: all up to it had happened, and nothing behind it. */
  judgedAt = 0;
  /** A plain read: this version had been made, and may have been replaced since. */
  reached = 0;

  alike: Alike | undefined;
  before: Step | undefined;
  after: Step | undefined;

  constructor(operation: Operation, call: number, end: number) {
    this.operation = operation;
    this.call = call;
    this.end = end;
  }
}

/** Whether `step` may happen in `state`, when `nextVersionIndex` is the index of the next seen version. */
export function fits(step: Step, state: State, upcoming: number): boolean {
  if (step.index !== 0 && step.index !== state.index) return false;
  if (step.presence !== 'any' && (step.presence === 'present') !== state.present) return false;
  if (step.value !== undefined && step.value !== state.value) return false;
  if (step.unlike !== undefined && isLike(state, step.unlike)) return false;
  if (step.reached > state.last) return false;
  return step.judgedAt === 0 || (step.judgedAt >= state.last && step.judgedAt < upcoming);
}

/** Whether `step` can never happen from `state` on, as what it saw has been replaced. */
export function isTooLate(step: Step, state: State): boolean {
  if (step.index !== 0 && step.index <= state.last && step.index !== state.index) return true;
  return step.judgedAt !== 0 && step.judgedAt < state.last;
}

function isLike(state: State, previous: Previous): boolean {
  if (previous.value !== undefined && previous.value !== state.value) return false;
  return previous.modifiedIndex === undefined || previous.modifiedIndex === state.index;
}
