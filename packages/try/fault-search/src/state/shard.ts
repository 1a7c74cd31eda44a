// Splits a search across machines. Each machine computes its own part, without communicating with the others.
import { createHash } from 'node:crypto';
import type { RequestFault } from '@corral/fault-proxy';
import type { Test } from '../runners/runner.js';
import { maskIds } from '../runs/request-shapes.js';

/** One of the `count` parts of a search. `index` starts at 1. */
export type Shard = { readonly index: number; readonly count: number };

export type Workload = {
  /** The tests that this shard runs. An undefined entry stands for the whole command. */
  readonly tests: readonly (Test | undefined)[];
  /** Whether this shard tries the fault. It is only set if the shards split the faults instead of the tests. */
  readonly ownsFault?: (test: Test | undefined, fault: RequestFault) => boolean;
};

/**
 * Returns this shard's part of the search. If there are at least two tests per shard, the tests are divided among
 * the shards. Otherwise, every shard runs all tests, and the faults are divided among the shards.
 */
export function selectWorkload(tests: Workload['tests'], shard: Shard | undefined): Workload {
  if (shard === undefined || shard.count === 1) return { tests };
  const isOwned = (index: number): boolean => index % shard.count === shard.index - 1;
  if (tests.length >= 2 * shard.count) {
    // Sort the IDs so that all shards agree on them. A runner may list the tests in a random order.
    const ids = tests.map((test) => test?.id).sort();
    const ownedIds = new Set(ids.filter((_, i) => isOwned(i)));
    return { tests: tests.filter((test) => ownedIds.has(test?.id)) };
  }
  return {
    tests,
    ownsFault(test, { kind, name }) {
      const text = `${test?.id ?? ''} ${kind} ${maskIds(name)}`;
      return isOwned(createHash('sha256').update(text).digest().readUInt32BE());
    },
  };
}
