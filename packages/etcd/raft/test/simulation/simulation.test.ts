// Runs the cluster simulation with enough seeds to catch the planted bugs of @corral/mutants.
//   CORRAL_SIM_SEED=7 npx vitest run packages/etcd/raft/test/simulation          one seed
//   CORRAL_SIM_SEEDS=100000 npx vitest run packages/etcd/raft/test/simulation    more seeds
import { describe, expect, it } from 'vitest';
import { RaftNode } from '../../src/index.js';
import { formatFailure, runSeed } from './run.js';

const singleSeed = process.env['CORRAL_SIM_SEED'];
const seedCount = Number(process.env['CORRAL_SIM_SEEDS'] ?? 200);
const shards = 4;

/** Events that must occur across the seeds. Otherwise the simulation covers less than it claims. */
const requiredEvents = [
  'elections',
  'committed entries',
  'overwritten entries',
  'acknowledged',
  'reads',
  'reads of followers',
  'snapshots installed',
  'membership changes',
  'learners added',
  'learners promoted',
];

describe('Raft cluster simulation', () => {
  if (singleSeed === undefined) defineShardedTests();
  else defineSingleSeedTest(Number(singleSeed));

  it('produces the same trace for the same seed', () => {
    for (let seed = 1; seed <= 20; seed += 1) {
      const first = runSeed(seed, RaftNode);
      const second = runSeed(seed, RaftNode);

      expect([second.trace, second.events]).toEqual([first.trace, first.events]);
    }
  });

  it('produces different traces for different seeds', () => {
    const traces = new Set(Array.from({ length: 20 }, (_, i) => runSeed(i + 1, RaftNode).trace));

    expect(traces.size).toBe(20);
  });
});

function defineShardedTests(): void {
  const totals = new Map<string, number>();

  it.each(Array.from({ length: shards }, (_, shard) => shard))(
    `stays safe under faults and recovers after them (${seedCount} seeds, shard %i of ${shards})`,
    { timeout: 60_000 + seedCount * 100 },
    (shard) => {
      for (let seed = 1 + shard; seed <= seedCount; seed += shards) {
        const outcome = runSeed(seed, RaftNode);

        expect(outcome.failure, formatFailure(outcome)).toBe(undefined);

        for (const [event, count] of outcome.counts)
          totals.set(event, (totals.get(event) ?? 0) + count);
      }
    },
  );

  it('covers all required events', () => {
    const missing = requiredEvents.filter((event) => (totals.get(event) ?? 0) < seedCount / 20);

    expect(missing, JSON.stringify(Object.fromEntries(totals))).toEqual([]);
  });
}

function defineSingleSeedTest(seed: number): void {
  it(`stays safe under faults and recovers after them (seed ${seed})`, () => {
    const outcome = runSeed(seed, RaftNode);

    expect(outcome.failure, formatFailure(outcome)).toBe(undefined);
  });
}
