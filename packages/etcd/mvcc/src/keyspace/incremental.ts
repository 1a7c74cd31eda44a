// Long operations are generators that yield after a number of steps, so that other work can run.
// The data that they read does not change meanwhile, because versions are immutable and compaction
// is held back.
import type { Keyspace } from './keyspace.js';

/** A computation that yields between batches of work and finally returns a `Value`. */
export type Incremental<Value> = Generator<undefined, Value>;

/** The number of steps between two yields, which takes about a millisecond. */
export const defaultStepsMax = 5000;

/** Counts the steps of an operation across all of its loops. */
export class StepBudget {
  readonly #stepsMax: number;
  #stepsLeft: number;

  constructor(stepsMax: number) {
    this.#stepsMax = stepsMax;
    this.#stepsLeft = stepsMax;
  }

  /** Counts one step. Returns true if it is time to yield. */
  step(): boolean {
    this.#stepsLeft -= 1;
    if (this.#stepsLeft > 0) return false;
    this.#stepsLeft = this.#stepsMax;
    return true;
  }
}

export function runToCompletion<Value>(task: Incremental<Value>): Value {
  let step = task.next();
  while (step.done !== true) step = task.next();
  return step.value;
}

/** Runs `task` and holds back compaction while it is suspended, so that the revisions it reads are not freed. */
export function* withCompactionHeld<Value>(
  keyspace: Keyspace,
  task: Incremental<Value>,
): Incremental<Value> {
  let step = task.next();
  if (step.done === true) return step.value;
  const release = keyspace.holdCompaction();
  try {
    for (; step.done !== true; step = task.next()) yield;
    return step.value;
  } finally {
    release();
  }
}
