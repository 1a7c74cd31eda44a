// Tests the schedules of a service that has several units.
import { expect, it } from 'vitest';
import { toFaultSpecs } from '../../src/engine/layout.js';
import { readSchedule, requireMatchingLayout } from '../../src/engine/parse-schedule.js';
import { describeScheduledFault } from '../../src/engine/schedule.js';
import { generateRounds } from '../../src/service/group-rounds.js';
import { layout as base, toRound } from '../support/fake-service.js';

const layout = { ...base, nodesByUnit: { 'db.service': base.targets, 'proxy.service': ['w3'] } };
const kill = { kind: 'kill-unit', nodes: ['w2', 'w3'], atMs: 0 } as const;

it('kills every unit where it runs, unless the fault names one', () => {
  const killDb = { kind: 'kill', node: 'w2,w3', unit: 'db.service' };

  expect(toFaultSpecs(kill, layout)).toEqual([
    killDb,
    { kind: 'kill', node: 'w3', unit: 'proxy.service' },
  ]);
  expect(toFaultSpecs({ ...kill, unit: 'db.service' }, layout)).toEqual([killDb]);
});

it('lets the units of a node take turns', () => {
  const [first, second] = generateRounds(layout, { seed: 1, kinds: ['kill-unit'] });
  const faults = [first, second].flatMap((round) => round?.faults ?? []);

  expect(faults.map(describeScheduledFault).toSorted()).toEqual([
    expect.stringMatching(/^kill-unit db.service on w/),
    'kill-unit proxy.service on w3',
  ]);
});

it.for([
  ['proxy.service', 'w2 does not run proxy.service'],
  ['web.service', 'web.service is not among the checked units'],
  ['db', 'must be the full name of a unit'],
] as const)('rejects a schedule that kills %s', ([unit, message]) => {
  const rounds = [{ ...toRound(), faults: [{ ...kill, unit }] }];

  expect(() => requireMatchingLayout(readSchedule({ version: 1, rounds }), layout)).toThrow(
    message,
  );
});
