// Runs the cluster simulation with enough seeds to catch the planted bugs of @corral/mutants.
//   CORRAL_SIM_SEED=7 npx vitest run packages/raft/test/simulation          one seed
//   CORRAL_SIM_SEEDS=100000 npx vitest run packages/raft/test/simulation    more seeds
import { describe, expect, it } from 'vitest';
import { RaftNode } from '../../src/index.js';
import { replayLine, runSeed } from './run.js';

const single = process.env['CORRAL_SIM_SEED'];
const seeds = Number(process.env['CORRAL_SIM_SEEDS'] ?? 200);
const shards = 4;

/** Events that must occur across the seeds. Otherwise the simulation covers less than it claims. */
const sometimes = [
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
  if (single === undefined) manySeeds();
  else oneSeed(Number(single));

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

function manySeeds(): void {
  const totals = new Map<string, number>();

  it.each(Array.from({ length: shards }, (_, shard) => shard))(
    `stays safe under faults and recovers after them (${seeds} seeds, shard %i of ${shards})`,
    { timeout: 60_000 + seeds * 100 },
    (shard) => {
      for (let seed = 1 + shard; seed <= seeds; seed += shards) {
        const outcome = runSeed(seed, RaftNode);

        expect(outcome.failure, replayLine(outcome)).toBe(undefined);

        for (const [what, n] of outcome.counts) totals.set(what, (totals.get(what) ?? 0) + n);
      }
    },
  );

  it('covers all required events', () => {
    const missing = sometimes.filter((what) => (totals.get(what) ?? 0) < seeds / 20);

    expect(missing, JSON.stringify(Object.fromEntries(totals))).toEqual([]);
  });
}

function oneSeed(seed: number): void {
  it(`stays safe under faults and recovers after them (seed ${seed})`, () => {
    const outcome = runSeed(seed, RaftNode);

    expect(outcome.failure, replayLine(outcome)).toBe(undefined);
  });
}
