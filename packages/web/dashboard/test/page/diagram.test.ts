import { linksBetween } from '@corral/check';
import type { Fault, FaultRecord } from '@corral/check';
import { describe, expect, it } from 'vitest';
import { computeLayout } from '../../src/page/diagram/layout.js';
import { findFaultyLinks } from '../../src/page/diagram/faulty-links.js';

const createNames = (letter: string, count: number): readonly string[] =>
  Array.from({ length: count }, (_, i) => `${letter}${i + 1}`);

describe('computeLayout', () => {
  it.each([
    [1, 0, 300],
    [3, 2, 300],
    [3, 2, 900],
    [5, 4, 900],
    [7, 3, 300],
    [5, 55, 300],
    [5, 55, 900],
  ])(
    'lays out %i central nodes and %i workers without overlap in %i pixels',
    (central, workers, width) => {
      const { height, positions } = computeLayout(
        createNames('n', central),
        createNames('w', workers),
        width,
      );
      const points = [...positions.values()];

      expect(points).toHaveLength(central + workers);
      for (const [index, a] of points.entries()) {
        expect(a.x).toBeGreaterThanOrEqual(28);
        expect(a.x).toBeLessThanOrEqual(width - 28);
        expect(a.y).toBeLessThanOrEqual(height - 20);
        for (const b of points.slice(index + 1)) {
          expect(Math.hypot(a.x - b.x, a.y - b.y)).toBeGreaterThan(56);
        }
      }
    },
  );
});

describe('findFaultyLinks', () => {
  const toRecords = (...specs: readonly Fault[]): readonly FaultRecord[] =>
    specs.map((spec, id) => ({ id, spec, since: '', until: null }));
  const slow = {
    kind: 'slow',
    links: [{ from: 'n1', to: 'n2' }],
    delayMs: 80,
    jitterMs: 0,
  } as const;

  it('merges both directions into one link when they have the same fault', () => {
    const cut = { kind: 'cut', links: linksBetween(['n2'], ['n1', 'n3']) } as const;
    const links = findFaultyLinks(toRecords(cut), []);

    expect(links.map(({ from, to, isMutual }) => [from, to, isMutual])).toEqual([
      ['n1', 'n2', true],
      ['n2', 'n3', true],
    ]);
  });

  it('shows a `no-leader` fault as cuts between all central nodes', () => {
    const links = findFaultyLinks(toRecords({ kind: 'no-leader' }), ['n1', 'n2', 'n3']);

    expect(links.map(({ from, to, kind }) => `${from}-${to} ${kind}`)).toEqual([
      'n1-n2 cut',
      'n1-n3 cut',
      'n2-n3 cut',
    ]);
  });

  it('draws each direction of a link with its own most severe fault', () => {
    const oneWay = { kind: 'cut', links: [{ from: 'n2', to: 'n1' }] } as const;
    const describeLinks = (...specs: readonly Fault[]): readonly string[] =>
      findFaultyLinks(toRecords(...specs), []).map(
        (link) => `${link.from}>${link.to} ${link.description}`,
      );

    expect(describeLinks(slow, oneWay)).toEqual(['n1>n2 slow, 80 ms', 'n2>n1 cut']);
    expect(describeLinks({ ...oneWay, links: slow.links }, slow)).toEqual(['n1>n2 cut']);
  });
});
