// Runs seeds of the simulation, to check that they are deterministic and violate no invariant.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { describe, expect, it } from 'vitest';
import { runSeed } from '../../src/index.js';
import { profile, profileNames } from '../../src/options/profiles.js';
import type { ProfileName } from '../../src/options/profiles.js';
import { expectUnitsToSurvive } from '../fleet/outage-run.js';

const seedsByProfile: Partial<Record<ProfileName, readonly number[]>> = {
  // A random mix of faults needs more seeds to cover their combinations.
  swarm: [2, 3, 4],
  // This seed has large requests, and takes as long to run as several other seeds together.
  v3: [50008],
};

describe('runSeed', () => {
  it('repeats a run exactly for the same seed, even in another process', async () => {
    const first = await runSeed(7);
    const second = await runSeed(7);
    const otherSeed = await runSeed(8);
    const program = `${import.meta.dirname}/../../bin/corral-sim.js`;
    const { stdout } = await promisify(execFile)(program, ['--seed', '7', '-o', 'json']);
    const fromSubprocess = JSON.parse(stdout) as { trace: number; events: number };

    expect([second.trace, second.events]).toEqual([first.trace, first.events]);
    expect([fromSubprocess.trace, fromSubprocess.events]).toEqual([first.trace, first.events]);
    expect(otherSeed.trace).not.toBe(first.trace);
  });

  // With these seeds, units would stop if the first vote came later, or if slow votes did not count.
  it.each([
    ['cut links', 3],
    ['slow machines', 1],
  ] as const)("keeps fleet's units running without a quorum, and with %s", (outage, seed) =>
    expectUnitsToSurvive(12, outage, seed),
  );

  // The profiles with fleet have their own test files.
  it.each(profileNames.filter((name) => name !== 'fleet' && name !== 'outage'))(
    'violates no invariant with the `%s` profile',
    async (name) => {
      for (const seed of seedsByProfile[name] ?? [2, 3]) {
        const { failure } = await runSeed(seed, { change: profile(name) });

        expect(failure).toBeUndefined();
      }
    },
  );

  it('keeps a member with a wiped disk from rejoining and voting', async () => {
    const { failure, counts } = await runSeed(4, { change: profile('disk') });

    expect(failure).toBeUndefined();
    expect(counts.get('refused to start E_BOOTSTRAPPED_BEFORE')).toBe(1);
  });

  it('expires v3 leases on time when there are no faults', async () => {
    let expiredCount = 0;
    for (const seed of [2, 4]) {
      const { failure, counts } = await runSeed(seed, { change: profile('calm', { v3: true }) });
      expect(failure).toBeUndefined();
      expiredCount += counts.get('v3 leases ended') ?? 0;
    }
    expect(expiredCount).toBeGreaterThan(10);
  });
});
