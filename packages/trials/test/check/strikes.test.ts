// Tests that seeded faults are reproducible, target nodes by role, and respect the limit on targets.
import { seededPrng } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import {
  drawStrikes,
  firstStrikes,
  linkKinds,
  specsOf,
  strikeKinds,
  timeForAllMs,
} from '../../src/check/strikes.js';
import type { Strike } from '../../src/check/strikes.js';

function draw(seed: number, count: number, central = 5, victimsMax = 2): readonly Strike[] {
  const strikes = drawStrikes(seededPrng(seed), { kinds: strikeKinds, central, victimsMax });
  return Array.from({ length: count }, () => strikes.next().value);
}

const strike: Strike = { kind: 'kill', victims: [0], restMs: 1, holdMs: 1, degree: 0.2 };

describe('generateRandomFaults', () => {
  it('generates the same faults for the same seed only', () => {
    expect(draw(1, 50)).toEqual(draw(1, 50));
    expect(draw(1, 50)).not.toEqual(draw(2, 50));
  });

  it('covers every node and fault kind, and targets the leader most often', () => {
    const all = draw(3, 400);

    const hits = [0, 1, 2, 3, 4].map(
      (place) => all.filter(({ victims }) => victims.includes(place)).length,
    );
    expect(Math.min(...hits)).toBeGreaterThan(40);
    expect(hits[0]).toBe(Math.max(...hits));
    expect(new Set(all.map(({ victims }) => victims.length))).toEqual(new Set([1, 2]));
    expect(new Set(all.map(({ kind }) => kind))).toEqual(new Set(strikeKinds));
  });

  it('can target a single node or all nodes', () => {
    expect(new Set(draw(4, 20, 1, 1).flatMap(({ victims }) => victims))).toEqual(new Set([0]));
    expect(draw(4, 50, 3, 3).some(({ victims }) => victims.length === 3)).toBe(true);
  });

  it.each(linkKinds)('affects every link for %s if all nodes are targets', (kind) => {
    const names = ['n2', 'n1', 'n3'];

    const [spec] = specsOf({ ...strike, kind, victims: [0, 1, 2] }, names, [...names, 'w1']);

    const links = spec !== undefined && 'links' in spec ? spec.links : [];
    const pairs = new Set(links.map(({ from, to }) => [from, to].sort().join()));
    expect(pairs).toEqual(new Set(['n1,n2', 'n2,n3', 'n1,n3']));
  });

  it('resolves targets to the nodes that currently have those roles', () => {
    const names = ['n2', 'n1', 'n3'];
    const all = ['n1', 'n2', 'n3', 'w1'];

    expect(specsOf({ ...strike, victims: [0, 2] }, names, all)).toEqual([
      { kind: 'kill', node: 'n2' },
      { kind: 'kill', node: 'n3' },
    ]);
    expect(specsOf({ ...strike, kind: 'one-way' }, names, all)).toEqual([
      { kind: 'cut', links: ['n1', 'n3', 'w1'].map((to) => ({ from: 'n2', to })) },
    ]);
    expect(specsOf({ ...strike, kind: 'reset', victims: [1] }, names, names)).toMatchObject([
      { kind: 'reset', links: { length: 4 } },
    ]);
    expect(specsOf({ ...strike, kind: 'slow' }, names, all)).toMatchObject([
      { kind: 'slow', delayMs: 80 },
    ]);
  });
});

describe('planInitialFaults', () => {
  const kinds = ['kill', 'partition', 'pause'] as const;
  const kindsIn = (timeMs: number): readonly string[] =>
    firstStrikes(kinds, timeMs).map(({ kind }) => kind);

  it('injects each kind once against the leader within ten seconds', () => {
    const strikes = firstStrikes(kinds, 10_000);

    expect(strikes.map(({ kind, victims }) => [kind, ...victims])).toEqual([
      ['kill', 0],
      ['partition', 0],
      ['pause', 0],
    ]);
    const tookMs = strikes.reduce((sum, { restMs, holdMs }) => sum + restMs + holdMs, 0);
    expect(tookMs).toBeLessThan(8_000);
  });

  it('holds each fault for longer than an election timeout', () => {
    for (const { holdMs } of firstStrikes(kinds, 10_000)) expect(holdMs).toBeGreaterThan(2_000);
  });

  it("includes only as many kinds as fit in the check's duration", () => {
    expect(kindsIn(1_000)).toEqual(['kill']);
    expect(kindsIn(timeForAllMs(kinds) - 1)).toEqual(['kill', 'partition']);
    expect(kindsIn(timeForAllMs(kinds))).toEqual(kinds);
    expect(firstStrikes([], 10_000)).toEqual([]);
  });
});
