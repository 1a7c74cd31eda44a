import { seededPrng } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import {
  generateRandomFaults,
  planInitialFaults,
  checkLinkFaultKinds,
  checkFaultKinds,
  durationForAllKindsMs,
} from '../../src/check/fault-schedule.js';
import type { PlannedFault } from '../../src/check/fault-schedule.js';
import { toPlannedSpecs } from '../support/planned-faults.js';

function generate(
  seed: number,
  count: number,
  centralCount = 5,
  targetsMax = 2,
): readonly PlannedFault[] {
  const faults = generateRandomFaults(seededPrng(seed), {
    kinds: checkFaultKinds,
    central: centralCount,
    victimsMax: targetsMax,
  });
  return Array.from({ length: count }, () => faults.next().value);
}

const baseFault: PlannedFault = { kind: 'kill', victims: [0], restMs: 1, holdMs: 1, degree: 0.2 };

describe('generateRandomFaults', () => {
  it('generates the same faults for the same seed, and different ones for another', () => {
    expect(generate(1, 50)).toEqual(generate(1, 50));
    expect(generate(1, 50)).not.toEqual(generate(2, 50));
  });

  it('spreads faults over all kinds and nodes, favoring the leader', () => {
    const faults = generate(3, 400);

    const targetCounts = [0, 1, 2, 3, 4].map(
      (index) => faults.filter(({ victims: targets }) => targets.includes(index)).length,
    );
    expect(Math.min(...targetCounts)).toBeGreaterThan(40);
    expect(targetCounts[0]).toBe(Math.max(...targetCounts));
    expect(new Set(faults.map(({ victims: targets }) => targets.length))).toEqual(new Set([1, 2]));
    expect(new Set(faults.map(({ kind }) => kind))).toEqual(new Set(checkFaultKinds));
  });

  it('can target a single node or all nodes', () => {
    expect(new Set(generate(4, 20, 1, 1).flatMap(({ victims: targets }) => targets))).toEqual(
      new Set([0]),
    );
    expect(generate(4, 50, 3, 3).some(({ victims: targets }) => targets.length === 3)).toBe(true);
  });

  it.each(checkLinkFaultKinds)(
    'applies a `%s` fault to every link if all central nodes are targets',
    (kind) => {
      const names = ['n2', 'n1', 'n3'];

      const [spec] = toPlannedSpecs({ ...baseFault, kind, victims: [0, 1, 2] }, names, [
        ...names,
        'w1',
      ]);

      const links = spec !== undefined && 'links' in spec ? spec.links : [];
      const pairs = new Set(links.map(({ from, to }) => [from, to].sort().join()));
      expect(pairs).toEqual(new Set(['n1,n2', 'n2,n3', 'n1,n3']));
    },
  );

  it('maps target indexes to node names, leader first', () => {
    const names = ['n2', 'n1', 'n3'];
    const allNames = ['n1', 'n2', 'n3', 'w1'];

    expect(toPlannedSpecs({ ...baseFault, victims: [0, 2] }, names, allNames)).toEqual([
      { kind: 'kill', node: 'n2' },
      { kind: 'kill', node: 'n3' },
    ]);
    expect(toPlannedSpecs({ ...baseFault, kind: 'one-way' }, names, allNames)).toEqual([
      { kind: 'cut', links: ['n1', 'n3', 'w1'].map((to) => ({ from: 'n2', to })) },
    ]);
    expect(
      toPlannedSpecs({ ...baseFault, kind: 'reset', victims: [1] }, names, names),
    ).toMatchObject([{ kind: 'reset', links: { length: 4 } }]);
    expect(toPlannedSpecs({ ...baseFault, kind: 'slow' }, names, allNames)).toMatchObject([
      { kind: 'slow', delayMs: 80 },
    ]);
  });
});

describe('planInitialFaults', () => {
  const kinds = ['kill', 'partition', 'pause'] as const;
  const initialKinds = (timeMs: number): readonly string[] =>
    planInitialFaults(kinds, timeMs).map(({ kind }) => kind);

  it('plans one fault of each kind against the leader in a ten-second check', () => {
    const faults = planInitialFaults(kinds, 10_000);

    expect(faults.map(({ kind, victims: targets }) => [kind, ...targets])).toEqual([
      ['kill', 0],
      ['partition', 0],
      ['pause', 0],
    ]);
    const tookMs = faults.reduce((sum, { restMs, holdMs }) => sum + restMs + holdMs, 0);
    expect(tookMs).toBeLessThan(8_000);
  });

  it('holds each fault for longer than an election timeout', () => {
    for (const { holdMs } of planInitialFaults(kinds, 10_000))
      expect(holdMs).toBeGreaterThan(2_000);
  });

  it("includes only as many kinds as fit in the check's duration", () => {
    expect(initialKinds(1_000)).toEqual(['kill']);
    expect(initialKinds(durationForAllKindsMs(kinds) - 1)).toEqual(['kill', 'partition']);
    expect(initialKinds(durationForAllKindsMs(kinds))).toEqual(kinds);
    expect(planInitialFaults([], 10_000)).toEqual([]);
  });
});
