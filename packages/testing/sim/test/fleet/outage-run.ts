// Runs the `outage` profile with a given size and kind of outage.
import { expect } from 'vitest';
import { runSeed } from '../../src/index.js';
import type { FleetOutageKind } from '../../src/options/options.js';
import { profile } from '../../src/options/profiles.js';

export async function expectUnitsToSurvive(
  machines: number,
  outage: FleetOutageKind,
  seed: number,
): Promise<void> {
  const fleet = { machines, outage, ttlMs: 30_000, isFencing: true, faults: [] };

  const { failure, counts } = await runSeed(seed, { change: profile('outage', { fleet }) });

  expect(failure).toBeUndefined();
  expect(counts.get('machine with units in an outage')).toBeGreaterThanOrEqual(machines / 2);
}
