// Long operations are generators that yield after a number of steps, so that other work can run.
// The data that they read does not change meanwhile, because versions are immutable and compaction
// is held back.
import type { Keyspace } from './keyspace.js';

/** A computation that yields between batches of work and finally returns a `Value`. */
export type Parts<Value> = Generator<undefined, Value>;

/** The number of steps between two yields, which takes about a millisecond. */
export const stepsMaxByDefault = 5000;

/** Counts the steps of an operation across all of its loops. */
export class Pace {
  readonly #stepsMax: number;
  #left: number;

  constructor(stepsMax: number) {
    this.#stepsMax = stepsMax;
    this.#left = stepsMax;
  }

  /** Counts one step. Returns true if it is time to yield. */
  step(): boolean {
    this.#left -= 1;
    if (this.#left > 0) return false;
    this.#left = this.#stepsMax;
    return true;
  }
}

/** Runs an incremental computation to the end without pausing. */
export function finished<Value>(parts: Parts<Value>): Value {
  let part = parts.next();
  while (part.done !== true) part = parts.next();
  return part.value;
}

/**
 * Runs `task`, and keeps compaction from freeing currently readable revisions from its first yield
 * until it ends.
 */
export function* holdingCompaction<Value>(keyspace: Keyspace, parts: Parts<Value>): Parts<Value> {
  let part = parts.next();
  if (part.done === true) return part.value;
  const release = keyspace.holdCompaction();
  try {
    for (; part.done !== true; part = parts.next()) yield;
    return part.value;
  } finally {
    release();
  }
}
