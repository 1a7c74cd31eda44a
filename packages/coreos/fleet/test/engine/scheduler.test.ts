import { describe, expect, it } from 'vitest';
import { planScheduling } from '../../src/engine/scheduler.js';
import type { SchedulingDecision, SchedulingOptions } from '../../src/engine/scheduler.js';
import { updateLiveness } from '../../src/engine/liveness.js';
import type { MachineLiveness } from '../../src/engine/liveness.js';
import { desiredUnitsOn } from '../../src/engine/desired-units.js';
import type { SchedulingState } from '../../src/model/snapshot.js';
import { applyTasks, buildCluster, placementsByUnit } from '../support/builders.js';
import type { UnitSpec } from '../support/builders.js';

const defaultOptions: SchedulingOptions = {
  nowMs: 1_000_000,
  liveness: { storeAvailableSinceMs: 0, lastSeenMs: new Map() },
  agentTtlMs: 30_000,
  movesInMinority: false,
};
const threeMachines = { m1: {}, m2: {}, m3: {} };

function placeOnce(
  machines: Parameters<typeof buildCluster>[0],
  units: Readonly<Record<string, UnitSpec>>,
): Readonly<Record<string, string>> {
  const cluster = buildCluster(machines, units);
  return placementsByUnit(applyTasks(cluster, planScheduling(cluster, defaultOptions).tasks));
}

describe('placing a unit', () => {
  it('picks the machine with the fewest units, breaking ties by ID', () => {
    const units = { 'a.service': {}, 'b.service': {}, 'c.service': {}, 'd.service': { on: 'm1' } };

    expect(placeOnce(threeMachines, units)).toEqual({
      'a.service': 'm2',
      'b.service': 'm3',
      'c.service': 'm1',
      'd.service': 'm1',
    });
  });

  it('leaves a placed unit where it is, regardless of load', () => {
    const units = { 'a.service': { on: 'm2' }, 'b.service': { on: 'm2' } };

    expect(placeOnce(threeMachines, units)).toEqual({ 'a.service': 'm2', 'b.service': 'm2' });
  });

  it.each([
    ['that is inactive', 'a.service', { state: 'inactive' }],
    ['that is a template', 'a@.service', {}],
    ['that is global', 'a.service', { xFleet: ['Global=true'] }],
  ] as const)('does not place a unit %s', (_, name, spec) => {
    expect(placeOnce(threeMachines, { [name]: spec })).toEqual({});
    expect(placeOnce(threeMachines, { [name]: { ...spec, on: 'm1' } })).toEqual({});
  });

  it('matches MachineID= by the full ID or its first 8 characters', () => {
    const machines = { '1111111122222222': {}, '3333333344444444': {} };

    const placements = placeOnce(machines, {
      'a.service': { xFleet: ['MachineID=3333333344444444'] },
      'b.service': { xFleet: ['MachineID=33333333'] },
      'c.service': { xFleet: ['MachineID=3333'] },
    });

    expect(placements).toEqual({
      'a.service': '3333333344444444',
      'b.service': '3333333344444444',
    });
  });

  it('moves a unit to a machine that matches all of its MachineMetadata= keys', () => {
    const machines = {
      m1: { region: 'us' },
      m2: { region: 'eu', disk: 'ssd' },
      m3: { disk: 'ssd' },
    };
    const xFleet = [
      'MachineMetadata=region=eu',
      'MachineMetadata=region=as',
      'MachineMetadata=disk=ssd',
    ];

    expect(placeOnce(machines, { 'a.service': { xFleet, on: 'm1' } })).toEqual({
      'a.service': 'm2',
    });
  });
});

describe('conflicting units', () => {
  const exclusive = { xFleet: ['Conflicts=web@*.service'] };

  it('places each on a different machine, and leaves the rest unplaced', () => {
    const units = Object.fromEntries([1, 2, 3, 4].map((i) => [`web@${i}.service`, exclusive]));

    expect(placeOnce(threeMachines, units)).toEqual({
      'web@1.service': 'm1',
      'web@2.service': 'm2',
      'web@3.service': 'm3',
    });
  });

  it('moves the later unit by name, even if only one of the two declares the conflict', () => {
    const units = {
      'a.service': { on: 'm1' },
      'b.service': { xFleet: ['Conflicts=a.*'], on: 'm1' },
    };

    expect(placeOnce(threeMachines, units)).toEqual({ 'a.service': 'm1', 'b.service': 'm2' });
  });

  it('keeps a new unit away from a conflicting global unit, but does not evict a placed one', () => {
    const globalUnit = { xFleet: ['Global=true', 'MachineMetadata=disk=ssd'] };
    const xFleet = ['Conflicts=g.service'];
    const units = { 'a.service': { xFleet }, 'g.service': globalUnit };
    const placedFirst = { 'a.service': { xFleet, on: 'm1' }, 'g.service': globalUnit };

    expect(placeOnce({ m1: { disk: 'ssd' }, m2: {} }, units)).toEqual({ 'a.service': 'm2' });
    expect(placeOnce({ m1: { disk: 'ssd' } }, units)).toEqual({});
    expect(placeOnce({ m1: { disk: 'ssd' }, m2: {} }, placedFirst)).toEqual({ 'a.service': 'm1' });
  });
});

describe('units with MachineOf=', () => {
  it('places all peers in one round on a machine that fits them all', () => {
    const machines = { m1: {}, m2: { disk: 'ssd' } };
    const units = {
      'db.service': {},
      'db-backup.service': { xFleet: ['MachineOf=db.service', 'MachineMetadata=disk=ssd'] },
      'db-watch.service': { xFleet: ['MachineOf=db-backup.service'] },
      'other.service': { on: 'm2' },
    };

    const placed = placeOnce(machines, units);

    expect(new Set(Object.values(placed))).toEqual(new Set(['m2']));
    expect(Object.keys(placed)).toHaveLength(4);
  });

  it('moves a unit together with its peer', () => {
    const units = {
      'db.service': { xFleet: ['MachineID=m2'], on: 'm1' },
      'watch.service': { xFleet: ['MachineOf=db.service'], on: 'm1' },
    };

    expect(placeOnce(threeMachines, units)).toEqual({ 'db.service': 'm2', 'watch.service': 'm2' });
  });

  it('places only the units that fit if no machine can take all peers', () => {
    const units = {
      'db.service': {},
      'odd.service': { xFleet: ['MachineOf=db.service', 'MachineMetadata=disk=ssd'] },
      'lost.service': { xFleet: ['MachineOf=db.service', 'MachineOf=missing.service'] },
    };

    expect(placeOnce(threeMachines, units)).toEqual({ 'db.service': 'm1' });
  });

  it('places a unit next to a global peer', () => {
    const units = {
      'agent.service': { xFleet: ['Global=true', 'MachineMetadata=disk=ssd'] },
      'watch.service': { xFleet: ['MachineOf=agent.service'] },
    };

    expect(placeOnce({ m1: {}, m2: { disk: 'ssd' } }, units)).toEqual({ 'watch.service': 'm2' });
  });
});

describe('units with Replaces=', () => {
  it('does not displace a global unit', () => {
    const cluster = buildCluster(
      { m1: {} },
      {
        'g.service': { xFleet: ['Global=true'] },
        'new.service': { xFleet: ['Replaces=g.service'], on: 'm1' },
      },
    );

    const names = desiredUnitsOn(cluster, 'm1', []).map(({ name }) => name);

    expect(names).toEqual(['new.service', 'g.service']);
  });

  it('moves the replaced unit to another machine, along with its MachineOf= dependents', () => {
    const units = {
      'new.service': { xFleet: ['Replaces=old.service'], on: 'm1' },
      'old.service': { xFleet: ['MachineMetadata=disk=ssd'], on: 'm1' },
      'watch.service': { xFleet: ['MachineOf=old.service'], on: 'm1' },
    };
    const machines = { m1: { disk: 'ssd' }, m2: {}, m3: { disk: 'ssd' } };

    expect(placeOnce(machines, units)).toEqual({
      'new.service': 'm1',
      'old.service': 'm3',
      'watch.service': 'm3',
    });
  });

  it('ignores a replacement cycle, and a replaced unit that is on another machine', () => {
    const cycle = {
      'a.service': { xFleet: ['Replaces=b.service'], on: 'm1' },
      'b.service': { xFleet: ['Replaces=c.service'], on: 'm1' },
      'c.service': { xFleet: ['Replaces=a.service'], on: 'm1' },
    };
    const separated = {
      'a.service': { xFleet: ['Replaces=b.*'], on: 'm1' },
      'b.service': { on: 'm2' },
    };

    expect(new Set(Object.values(placeOnce(threeMachines, cycle)))).toEqual(new Set(['m1']));
    expect(placeOnce(threeMachines, separated)).toEqual({ 'a.service': 'm1', 'b.service': 'm2' });
  });
});

describe('units on a lost machine', () => {
  const cluster = buildCluster(threeMachines, {
    'a.service': { on: 'gone' },
    'b.service': { on: 'm1' },
  });
  const formatTasks = ({ tasks }: SchedulingDecision): readonly string[] =>
    tasks.map(({ kind, unit, machineId }) => `${kind} ${unit} ${machineId}`);

  it('are moved to another machine', () => {
    const decision = planScheduling(cluster, defaultOptions);

    expect(formatTasks(decision)).toEqual(['remove a.service gone', 'place a.service m2']);
    expect(decision.holdReason).toBeUndefined();
  });

  it('stay in place for one TTL after a store outage', () => {
    const memory = {
      ...defaultOptions.liveness,
      storeAvailableSinceMs: defaultOptions.nowMs - 29_999,
    };
    const duringHold = planScheduling(cluster, { ...defaultOptions, liveness: memory });
    const afterHold = planScheduling(cluster, {
      ...defaultOptions,
      nowMs: defaultOptions.nowMs + 1,
      liveness: memory,
    });

    expect([formatTasks(duringHold), duringHold.holdReason]).toEqual([
      [],
      'etcd was unavailable, so machines are given time to reconnect',
    ]);
    expect(formatTasks(afterHold)).toHaveLength(2);
  });

  it('are unscheduled if inactive, even right after a store outage', () => {
    const units = { 'a.service': { on: 'gone', state: 'inactive' } } as const;
    const memory = { ...defaultOptions.liveness, storeAvailableSinceMs: defaultOptions.nowMs };

    expect(
      formatTasks(
        planScheduling(buildCluster(threeMachines, units), { ...defaultOptions, liveness: memory }),
      ),
    ).toEqual(['remove a.service gone']);
  });

  describe('when fewer than half of the machines are up', () => {
    const fullCluster = buildCluster(
      { ...threeMachines, m4: {}, m5: {} },
      { 'a.service': { on: 'm5' } },
    );
    const withOnlyMachines = (ids: readonly string[]): SchedulingState => ({
      ...fullCluster,
      machines: new Map([...fullCluster.machines].filter(([id]) => ids.includes(id))),
    });
    /**
     * Replays a timeline of which machines are up, as [time, machine IDs] pairs, and returns the
     * decision at its end.
     */
    const observeAndDecide = (
      times: readonly (readonly [number, readonly string[]])[],
      overrides: Partial<SchedulingOptions> = {},
    ): SchedulingDecision => {
      let memory: MachineLiveness = defaultOptions.liveness;
      let current = fullCluster;
      let nowMs = defaultOptions.nowMs;
      for (const [afterMs, ids] of [[0, [...fullCluster.machines.keys()]] as const, ...times]) {
        nowMs = defaultOptions.nowMs + afterMs;
        current = withOnlyMachines(ids);
        memory = updateLiveness(current, { ...defaultOptions, nowMs, liveness: memory });
      }
      return planScheduling(current, { ...defaultOptions, nowMs, liveness: memory, ...overrides });
    };

    it.each([
      ['all at once', [[1_000, ['m1', 'm2']]]],
      [
        'one after another within a TTL',
        [
          [1_000, ['m1', 'm2', 'm3']],
          [29_000, ['m1', 'm2']],
        ],
      ],
      [
        'long ago',
        [
          [1_000, ['m1', 'm2']],
          [1_000_000, ['m1', 'm2']],
        ],
      ],
    ] as const)('leaves the units in place if the machines disappeared %s', (_, times) => {
      const decision = observeAndDecide(times);

      expect([formatTasks(decision), decision.holdReason]).toEqual([
        [],
        'only 2 of 5 machines are up',
      ]);
    });

    it('moves the units once half of the machines are back, or with movesInMinority', () => {
      const majorityLost = [1_000, ['m1', 'm2']] as const;

      expect(
        formatTasks(observeAndDecide([majorityLost, [1_000_000, ['m1', 'm2', 'm3']]])),
      ).toHaveLength(2);
      expect(formatTasks(observeAndDecide([majorityLost], { movesInMinority: true }))).toHaveLength(
        2,
      );
    });

    it('moves the units if the machines disappeared more than a TTL apart', () => {
      const decision = observeAndDecide([
        [40_000, ['m1', 'm2', 'm3', 'm5']],
        [80_000, ['m1', 'm2', 'm5']],
        [120_000, ['m1', 'm5']],
        [160_000, ['m1']],
      ]);

      expect(formatTasks(decision)).toEqual(['remove a.service m5', 'place a.service m1']);
    });
  });
});

describe('scheduling cost', () => {
  it('does not grow quadratically with the number of units', () => {
    let comparisons = 0;
    const countComparisons = ({ jobs, ...cluster }: SchedulingState): SchedulingState => ({
      ...cluster,
      jobs: new Map(
        [...jobs].map(([name, job]) => {
          const conflicts = job.requirements.conflicts.map((pattern) => ({
            ...pattern,
            matches: (other: string) => {
              comparisons += 1;
              return pattern.matches(other);
            },
          }));
          return [name, { ...job, requirements: { ...job.requirements, conflicts } }];
        }),
      ),
    });
    const units = Object.fromEntries(
      Array.from({ length: 500 }, (_, i): [string, UnitSpec][] => [
        [`web@${i}.service`, { xFleet: ['Conflicts=%p@*.service', `Conflicts=api-${i}.service`] }],
        [`log@${i}.service`, { xFleet: ['MachineOf=web@%i.service'] }],
      ]).flat(),
    );
    const fiveMachines = { m1: {}, m2: {}, m3: {}, m4: {}, m5: {} };

    const { tasks, unplaced } = planScheduling(
      countComparisons(buildCluster(fiveMachines, units)),
      defaultOptions,
    );

    expect([tasks.length, unplaced.size]).toEqual([10, 990]);
    expect(comparisons).toBeLessThan(2_000);
  });
});
