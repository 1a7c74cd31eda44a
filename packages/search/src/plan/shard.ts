// The part of a search that one of several machines does. They agree without talking to each other.
import { createHash } from 'node:crypto';
import type { Test } from '../runners/runner.js';
import { masked } from './shapes.js';
import type { Planned } from './subject.js';

/** `index` counts from 1. */
export type Shard = { readonly index: number; readonly count: number };

export type Share = {
  readonly tests: readonly (Test | undefined)[];
  /** Set where all machines run all tests, and split their faults. */
  readonly hasFault?: (test: Test | undefined, planned: Planned) => boolean;
};

/** Machines split the tests where each gets some, and else the faults. Undefined stands for the whole command. */
export function shareOf(tests: readonly (Test | undefined)[], shard: Shard | undefined): Share {
  if (shard === undefined || shard.count === 1) return { tests };
  const isOurs = (number: number): boolean => number % shard.count === shard.index - 1;
  if (tests.length >= 2 * shard.count) {
    // A runner may list them in a random order.
    const ids = tests.map((test) => test?.id).sort();
    const ours = new Set(ids.filter((_, i) => isOurs(i)));
    return { tests: tests.filter((test) => ours.has(test?.id)) };
  }
  return {
    tests,
    hasFault(test, { failure }) {
      const text = `${test?.id ?? ''} ${failure.kind} ${masked(failure.name)}`;
      return isOurs(createHash('sha256').update(text).digest().readUInt32BE());
    },
  };
}
