// Tests how a saved schedule is validated, and which faults it stands for.
import { describe, expect, it } from 'vitest';
import { chooseSettings } from '../../src/engine/settings.js';
import { resolveRoles, toFaultSpecs } from '../../src/engine/layout.js';
import { readSchedule, requireMatchingLayout } from '../../src/engine/parse-schedule.js';
import type { Schedule } from '../../src/engine/schedule.js';
import { layout, toRound } from '../support/fake-service.js';

describe('a schedule from the user', () => {
  const withFault = (fields: object) => ({
    version: 1,
    rounds: [
      { restMs: 0, holdMs: 5, faults: [{ kind: 'kill', nodes: ['w1'], atMs: 0, ...fields }] },
    ],
  });

  it.for<[object, object]>([
    [{ nodes: ['w1', 'w2'] }, { kind: 'kill', node: 'w1,w2' }],
    [{ kind: 'pause' }, { kind: 'pause', node: 'w1' }],
    [{ kind: 'kill-unit' }, { kind: 'kill', node: 'w1', unit: 'db.service' }],
    [{ kind: 'power-loss' }, { kind: 'power-loss', node: 'w1', seed: 7 }],
    [
      { kind: 'corrupt', mode: 'flip', seed: 3, files: '/d/*' },
      { kind: 'corrupt', node: 'w1', mode: 'flip', seed: 3, files: '/d/*' },
    ],
    [
      { kind: 'partition', peers: ['n1'], oneWay: true },
      { kind: 'cut', links: [{ from: 'w1', to: 'n1' }] },
    ],
  ])('keeps the meaning of the released fault %j', ([fields, spec]) => {
    const faults = readSchedule(withFault(fields) as Schedule).rounds.flatMap(
      (round) => round.faults,
    );

    expect(faults.flatMap((fault) => toFaultSpecs(fault, layout, 7))).toEqual([spec]);
  });

  it.for<[unknown, string]>([
    [null, 'the top level must be an object'],
    [{ version: 2, rounds: [] }, '"version" must be 1'],
    [{ version: 1, settings: null, rounds: [] }, '"settings" must be an object'],
    [
      { version: 1, settings: { ...chooseSettings(1), batchSizeMax: 1.5 }, rounds: [] },
      '"settings.batchSizeMax" must be a whole number from 1 to 100',
    ],
    [
      { version: 1, settings: { ...chooseSettings(1), 'data-dir': '/' }, rounds: [] },
      '"settings" has the unknown field "data-dir"',
    ],
    ['/nonexistent/schedule.json', 'in /nonexistent/schedule.json: ENOENT'],
    [withFault({ kind: 'boom' }), '"kind" in fault 1 of round 1 must be one of '],
    [
      withFault({ atMs: 6 }),
      '"atMs" in fault 1 of round 1 must be a number of milliseconds from 0 to 5',
    ],
    [withFault({ kind: 'partition', peers: [] }), '"peers" in fault 1'],
    [withFault({ forMs: 1 }), 'has the unknown field "forMs"'],
    [withFault({ nodes: ['n1'] }), 'n1 does not run db.service'],
    [withFault({ kind: 'power-loss' }), 'w1 has no disk'],
    [withFault({ kind: 'partition', peers: ['w9'] }), 'w9 does not exist'],
    [withFault({ nodes: ['replica-3'] }), 'replica-3 does not run db.service'],
    [
      withFault({ atMs: 2, healAtMs: 1 }),
      '"healAtMs" in fault 1 of round 1 must be a number of milliseconds from 2 to 5',
    ],
    [withFault({ when: 'soon' }), 'must be writing or caught-up'],
    [withFault({ until: 'later' }), 'must be replaced or behind'],
    [withFault({ peers: ['w2'] }), 'has the unknown field "peers"'],
    [withFault({ kind: 'slow' }), 'delayMs'],
    [
      { version: 1, rounds: [{ ...toRound(), faults: [null] }] },
      'fault 1 of round 1 must be an object',
    ],
    [{ version: 1, rounds: [{ ...toRound(), step: 'compaction' }] }, 'compaction is not available'],
    [
      { version: 1, rounds: [{ ...toRound('kill w1'), step: 'compaction' }] },
      '"faults" must be empty',
    ],
  ])('is rejected in case %#', ([schedule, message]) => {
    expect(() =>
      requireMatchingLayout(readSchedule(schedule as Schedule), { ...layout, diskTargets: [] }),
    ).toThrow(message);
  });
});

it('prefers the name of a node to the role with that name', () => {
  const { faults } = resolveRoles(
    toRound('kill primary'),
    { ...layout, targets: ['primary', 'standby'] },
    'standby',
  );

  expect(faults).toMatchObject([{ nodes: ['primary'] }]);
});
