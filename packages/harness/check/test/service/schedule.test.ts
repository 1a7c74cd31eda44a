// Tests how a service's schedule is generated.
import { describe, expect, it } from 'vitest';
import { generateRounds, listSituations } from '../../src/service/group-rounds.js';
import type { GeneratorOptions } from '../../src/service/group-rounds.js';
import { readSchedule, requireMatchingLayout } from '../../src/engine/parse-schedule.js';
import { createPartition, listShapes } from '../../src/service/partitions.js';
import { resolveRoles, toFaultSpecs } from '../../src/engine/layout.js';
import { describeScheduledFault } from '../../src/engine/schedule.js';
import type { Round } from '../../src/engine/schedule.js';
import { parseFault } from '../../src/parse-fault.js';
import {
  defaultServiceFaults,
  listAvailableKinds,
  serviceFaultKinds,
} from '../../src/service/fault-kinds.js';
import type { ServiceLayout } from '../../src/service/project.js';
import { layout } from '../support/fake-service.js';

const defaultKinds = listAvailableKinds(defaultServiceFaults, layout);
const allKinds = listAvailableKinds(serviceFaultKinds, layout);
const seeds = [1, 2, 3, 4, 5];

function generate(
  count: number,
  options: Partial<GeneratorOptions> = {},
  nodes = layout,
): readonly Round[] {
  const rounds = generateRounds(nodes, { seed: 1, kinds: defaultKinds, ...options });
  return Array.from({ length: count }, () => rounds.next().value);
}

function withTargets(count: number): ServiceLayout {
  const targets = Array.from({ length: count }, (_, i) => `w${i + 1}`);
  return { ...layout, targets, diskTargets: targets };
}

describe('a generated schedule', () => {
  it('depends only on its seed', () => {
    expect(generate(9)).toEqual(generate(9));
    expect(generate(9, { seed: 2 })).not.toEqual(generate(9));
  });

  it.for(seeds)(
    'has every kind, an isolation of the primary and an overlap in six rounds (seed %i)',
    (seed) => {
      const rounds = generate(6, { seed });

      expect(new Set(rounds.flatMap(({ faults }) => faults.map(({ kind }) => kind)))).toEqual(
        new Set(defaultKinds),
      );
      expect(rounds.map(({ name }) => name)).toContain('isolated-primary');
      expect(rounds.some(({ faults }) => faults.length === 2)).toBe(true);
    },
  );

  it.for([1, 2, 3, 5, 30])(
    'is valid, and in the end kills a majority and all of %i targets',
    (count) => {
      const nodes = withTargets(count);
      const rounds = [
        ...listSituations(nodes, defaultKinds, 'known', true),
        ...generate(200, {}, nodes),
      ];

      requireMatchingLayout(readSchedule({ version: 1, rounds }), nodes);
      const kills = rounds.flatMap(({ faults }) => faults.filter(({ kind }) => kind === 'kill'));
      expect(kills.map(({ nodes }) => nodes.length)).toEqual(
        expect.arrayContaining([Math.floor(count / 2) + 1, count]),
      );
    },
  );

  it.for(allKinds)('uses only %s if that is the only kind', (kind) => {
    const faults = [
      ...listSituations(layout, [kind], 'known', true),
      ...generate(20, { kinds: [kind] }),
    ].flatMap((round) => round.faults);

    expect(new Set(faults.map((fault) => fault.kind))).toEqual(new Set([kind]));
  });

  it.for(allKinds)('saves %s in a form that replays as valid faults', (kind) => {
    const saved = JSON.parse(JSON.stringify(generate(20, { kinds: [kind] }))) as Round[];

    const specs = readSchedule({ version: 1, rounds: saved })
      .rounds.flatMap((round) => resolveRoles(round, layout, 'w2').faults)
      .flatMap((fault) => toFaultSpecs(fault, layout));

    expect(specs.map((spec) => parseFault(spec))).toEqual(specs);
  });

  it('never hits a paused node with a second fault', () => {
    const overlaps = generate(60, { kinds: ['pause', 'kill-unit'] }).filter(
      ({ faults }) => faults.length > 1,
    );
    const nodeLists = overlaps.map(({ faults }) => faults.flatMap(({ nodes }) => nodes));

    expect(nodeLists).not.toEqual([]);
    expect(nodeLists).toEqual(nodeLists.map((nodes) => [...new Set(nodes)]));
  });

  it.for([
    [3, 1],
    [4, 1],
    [5, 2],
  ] as const)('with %i targets, corrupts the same %i throughout', ([count, minority]) => {
    const faults = generate(
      20,
      { kinds: ['corrupt'], corruptFiles: '/d/*' },
      withTargets(count),
    ).flatMap((round) => round.faults);

    expect(new Set(faults.flatMap(({ nodes }) => nodes)).size).toBe(minority);
    expect(faults.flatMap((fault) => toFaultSpecs(fault, layout))).toMatchObject(
      faults.map(() => ({ files: '/d/*' })),
    );
  });

  it('cuts the power only of nodes with a disk', () => {
    const rounds = generate(20, { kinds: ['power-loss'] }, { ...layout, diskTargets: ['w2'] });

    expect(new Set(rounds.flatMap(({ faults }) => faults.flatMap(({ nodes }) => nodes)))).toEqual(
      new Set(['w2']),
    );
  });
});

it('has five shapes of partition for three targets', () => {
  const faults = listShapes(layout).map((shape) => ({
    ...createPartition(shape, layout.targets, 1, layout),
    atMs: 0,
  }));

  expect(faults.map((fault) => describeScheduledFault(fault).replace('partition ', ''))).toEqual([
    'w1 -x- n1,w2,w3',
    'w1 -x- w2,w3',
    'w1 -x> w2,w3',
    'w1 -x- w2',
    'w1 -x- n1',
  ]);
  expect(faults.flatMap((fault) => toFaultSpecs(fault, layout))).toMatchObject(
    [6, 4, 2, 2, 2].map((length) => ({ links: { length } })),
  );
});
