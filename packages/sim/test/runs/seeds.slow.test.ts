// Runs seeds of the simulation, to check that they are deterministic and violate no invariant.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { runSeed } from '../../src/index.js';
import { profile, profileNames } from '../../src/options/profiles.js';
import type { ProfileName } from '../../src/options/profiles.js';

const seedsOf: Partial<Record<ProfileName, readonly number[]>> = {
  // A random mix of faults needs more seeds to cover their combinations.
  swarm: [2, 3, 4],
  // This seed has large requests, and takes as long as several others.
  v3: [50008],
};

describe('a seed', () => {
  it('gives the same run twice, and in another process; its neighbour gives another', async () => {
    const first = await runSeed(7);
    const second = await runSeed(7);
    const neighbour = await runSeed(8);
    const program = `${import.meta.dirname}/../../bin/corral-sim.js`;
    const { stdout } = await promisify(execFile)(program, ['--seed', '7', '-o', 'json']);
    const third = JSON.parse(stdout) as { trace: number; events: number };

    expect([second.trace, second.events]).toEqual([first.trace, first.events]);
    expect([third.trace, third.events]).toEqual([first.trace, first.events]);
    expect(neighbour.trace).not.toBe(first.trace);
  });

  // The fleet profile has its own test file.
  it.each(profileNames.filter((name) => name !== 'fleet'))(
    'breaks no rule under the faults "%s"',
    async (name) => {
      for (const seed of seedsOf[name] ?? [2, 3]) {
        const { failure } = await runSeed(seed, { change: profile(name) });

        expect(failure).toBeUndefined();
      }
    },
  );

  it('lets no member vote whose disk was emptied: the others tell it that it was there before', async () => {
    const { failure, counts } = await runSeed(4, { change: profile('disk') });

    expect(failure).toBeUndefined();
    expect(counts.get('refused to start E_BOOTSTRAPPED_BEFORE')).toBe(1);
  });

  it('ends leases of the v3 API in time where nothing is wrong', async () => {
    let ended = 0;
    for (const seed of [2, 4]) {
      const { failure, counts } = await runSeed(seed, { change: profile('calm', { v3: true }) });
      expect(failure).toBeUndefined();
      ended += counts.get('v3 leases ended') ?? 0;
    }
    expect(ended).toBeGreaterThan(10);
  });
});
