// Tests how a service's schedule is generated, validated and summarized.
import { describe, expect, it } from 'vitest';
import { listCoverageGaps } from '../../src/service/coverage.js';
import { generateRounds } from '../../src/service/generate-schedule.js';
import type { GeneratorOptions } from '../../src/service/generate-schedule.js';
import { readSchedule, requireMatchingLayout } from '../../src/service/parse-schedule.js';
import { createPartition, listShapes } from '../../src/service/partitions.js';
import {
  defaultServiceFaults,
  describeScheduledFault,
  serviceFaultKinds,
  toFaultSpec,
} from '../../src/service/schedule.js';
import type { Round, Schedule, ServiceLayout } from '../../src/service/schedule.js';
import { layout, toRound } from '../support/fake-service.js';

const seeds = [1, 2, 3, 4, 5];

function generate(
  count: number,
  options: Partial<GeneratorOptions> = {},
  nodes = layout,
): readonly Round[] {
  const rounds = generateRounds(nodes, { seed: 1, kinds: defaultServiceFaults, ...options });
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
    'has every kind, a total power loss, a long fault and an overlap in six rounds (seed %i)',
    (seed) => {
      const rounds = generate(6, { seed });

      expect(new Set(rounds.flatMap(({ faults }) => faults.map(({ kind }) => kind)))).toEqual(
        new Set(defaultServiceFaults),
      );
      expect(rounds[1]?.faults.map(describeScheduledFault)).toEqual(['power-loss w1,w2,w3']);
      expect(rounds[2]).toMatchObject({ holdMs: 45_000, faults: [{ peers: { length: 3 } }] });
      expect(rounds.some(({ faults }) => faults.length === 2)).toBe(true);
    },
  );

  it.for(seeds)('isolates every node once before it isolates any twice (seed %i)', (seed) => {
    const longRounds = generate(14, { seed }).filter(({ holdMs }) => holdMs > 10_000);

    expect(longRounds.flatMap(({ faults }) => faults[0]?.nodes ?? []).toSorted()).toEqual(
      layout.targets,
    );
  });

  it.for([1, 2, 3, 5, 30])(
    'is valid, and in the end covers everything, with %i targets',
    (count) => {
      const nodes = withTargets(count);
      const rounds = generate(200, {}, nodes);

      requireMatchingLayout(readSchedule({ version: 1, rounds }), nodes);
      expect(listCoverageGaps(rounds, nodes, defaultServiceFaults, 'too short')).toEqual([
        'corrupt (not requested)',
      ]);
    },
  );

  it.for(serviceFaultKinds)('uses only %s if that is the only kind', (kind) => {
    const faults = generate(20, { kinds: [kind] }).flatMap((round) => round.faults);

    expect(new Set(faults.map((fault) => fault.kind))).toEqual(new Set([kind]));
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
    expect(faults.map((fault) => toFaultSpec(fault, 'db'))).toMatchObject(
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
  expect(faults.map((fault) => toFaultSpec(fault, 'db'))).toMatchObject(
    [6, 4, 2, 2, 2].map((length) => ({ links: { length } })),
  );
});

it('lists what a run did not cover, with the reasons', () => {
  const rounds = [toRound('kill w1'), { ...toRound('kill w2'), holdMs: 45_000 }];

  expect(
    listCoverageGaps(
      rounds,
      { ...layout, diskTargets: [] },
      ['power-loss', 'kill', 'pause'],
      'too short',
    ),
  ).toEqual([
    'power-loss (no node of the service has a disk)',
    'kill on 2 or 3 of 3 nodes, pause, a fault of 45 s on w1 or w3 (too short)',
    'kill-unit, partition, corrupt (not requested)',
  ]);
});

describe('a schedule from the user', () => {
  const withFault = (fields: object) => ({
    version: 1,
    rounds: [
      { restMs: 0, holdMs: 5, faults: [{ kind: 'kill', nodes: ['w1'], atMs: 0, ...fields }] },
    ],
  });

  it.for<[unknown, string]>([
    [null, 'the top level must be an object'],
    [{ version: 2, rounds: [] }, '"version" in the top level must be 1'],
    ['/nonexistent/schedule.json', 'in /nonexistent/schedule.json: ENOENT'],
    [withFault({ kind: 'boom' }), '"kind" in fault 1 of round 1 must be "power-loss" or'],
    [
      withFault({ atMs: 6 }),
      '"atMs" in fault 1 of round 1 must be a number of milliseconds from 0 to 5',
    ],
    [withFault({ kind: 'partition' }), '"peers" in fault 1'],
    [withFault({ forMs: 1 }), 'has the unknown field "forMs"'],
    [withFault({ nodes: ['n1'] }), 'n1 does not run db.service'],
    [withFault({ kind: 'power-loss' }), 'w1 has no disk'],
    [withFault({ kind: 'partition', peers: ['w9'] }), 'w9 does not exist'],
  ])('is rejected in case %#', ([schedule, message]) => {
    expect(() =>
      requireMatchingLayout(readSchedule(schedule as Schedule), { ...layout, diskTargets: [] }),
    ).toThrow(message);
  });
});
