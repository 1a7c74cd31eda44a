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

describe('strikes', () => {
  it('are the same for the same seed, and others for another', () => {
    expect(draw(1, 50)).toEqual(draw(1, 50));
    expect(draw(1, 50)).not.toEqual(draw(2, 50));
  });

  it('hit each place, leaders most, at most so many at once, with every fault', () => {
    const all = draw(3, 400);

    const hits = [0, 1, 2, 3, 4].map(
      (place) => all.filter(({ victims }) => victims.includes(place)).length,
    );
    expect(Math.min(...hits)).toBeGreaterThan(40);
    expect(hits[0]).toBe(Math.max(...hits));
    expect(new Set(all.map(({ victims }) => victims.length))).toEqual(new Set([1, 2]));
    expect(new Set(all.map(({ kind }) => kind))).toEqual(new Set(strikeKinds));
  });

  it('can be drawn for one node and for all', () => {
    expect(new Set(draw(4, 20, 1, 1).flatMap(({ victims }) => victims))).toEqual(new Set([0]));
    expect(draw(4, 50, 3, 3).some(({ victims }) => victims.length === 3)).toBe(true);
  });

  it.each(linkKinds)('break every link where all are victims: %s', (kind) => {
    const names = ['n2', 'n1', 'n3'];

    const [spec] = specsOf({ ...strike, kind, victims: [0, 1, 2] }, names, [...names, 'w1']);

    const links = spec !== undefined && 'links' in spec ? spec.links : [];
    const pairs = new Set(links.map(({ from, to }) => [from, to].sort().join()));
    expect(pairs).toEqual(new Set(['n1,n2', 'n2,n3', 'n1,n3']));
  });

  it('become faults of the nodes that have the roles now', () => {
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

describe('the first strikes of a check', () => {
  const kinds = ['kill', 'partition', 'pause'] as const;
  const kindsIn = (timeMs: number): readonly string[] =>
    firstStrikes(kinds, timeMs).map(({ kind }) => kind);

  it('are each kind once, against the leader, within ten seconds', () => {
    const strikes = firstStrikes(kinds, 10_000);

    expect(strikes.map(({ kind, victims }) => [kind, ...victims])).toEqual([
      ['kill', 0],
      ['partition', 0],
      ['pause', 0],
    ]);
    const tookMs = strikes.reduce((sum, { restMs, holdMs }) => sum + restMs + holdMs, 0);
    expect(tookMs).toBeLessThan(8_000);
  });

  it('last longer than an election time-out, so that another member has to lead', () => {
    for (const { holdMs } of firstStrikes(kinds, 10_000)) expect(holdMs).toBeGreaterThan(2_000);
  });

  it('are the first kinds alone where time is short, and all where there is enough', () => {
    expect(kindsIn(1_000)).toEqual(['kill']);
    expect(kindsIn(timeForAllMs(kinds) - 1)).toEqual(['kill', 'partition']);
    expect(kindsIn(timeForAllMs(kinds))).toEqual(kinds);
    expect(firstStrikes([], 10_000)).toEqual([]);
  });
});
