// Tests disk, power and clock faults through the controller, on the in-memory runtime.
import { notObserved, observed, seededPrng, systemClock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import type { Fault } from '@corral/check';
import { describe, expect, it, vi } from 'vitest';
import { Controller } from '../../../src/daemon/controller/controller.js';
import { formatEventTitle } from '../../../src/model/events/describe-event.js';
import type { ClusterEventData } from '../../../src/model/events/events.js';
import type { RealEtcd } from '../../../src/model/plan/cluster-plan.js';
import { healthyMachineRule } from '../../../src/model/runtime/machine-faults.js';
import type { MachineFaultControl } from '../../../src/model/runtime/machine-faults.js';
import { reportDisks } from '../../../src/model/status/disks.js';
import { explainMissing } from '../../../src/model/status/missing-nodes.js';
import { MemoryRuntime } from '../../support/memory-runtime.js';
import { testPlan } from '../../support/plan.js';

async function createFixture(etcd?: RealEtcd) {
  const runtime = new MemoryRuntime();
  const events: ClusterEventData[] = [];
  const controller = new Controller({
    plan: testPlan({ name: 'm', central: 3, workers: 0 }, { etcd }),
    runtime,
    writePlan: () => undefined,
    recordEvent: (event) => events.push(event),
    clock: systemClock,
    prng: seededPrng(1),
    logger: new RecordingLog(),
  });
  for (const node of runtime.nodes.values()) await node.start();
  return {
    controller,
    events,
    inject: (spec: Fault) => controller.inject(spec, 0),
    node: (name: string) => runtime.nodes.get(name)!,
    states: () => [...runtime.nodes.values()].map(({ state }) => state).join(' '),
  };
}

describe('disk and clock faults', () => {
  it('combine on one node, and heal separately', async () => {
    const { controller, inject, node } = await createFixture();
    await inject({ kind: 'disk', node: 'n1,n2', delayMs: 10, error: true });
    await inject({ kind: 'disk', node: 'n1', delayMs: 5, full: true });
    await inject({ kind: 'clock', node: 'n1', offsetMs: -7 });
    expect(node('n1').machine.rule).toEqual({
      syncDelayMs: 15,
      diskError: 'EIO',
      clockOffsetMs: -7,
    });

    await controller.heal({ id: 1 });
    expect(node('n1').machine.rule).toEqual({
      syncDelayMs: 5,
      diskError: 'ENOSPC',
      clockOffsetMs: -7,
    });
    expect(node('n2').machine.rule).toEqual(healthyMachineRule);

    await controller.heal({ node: 'n1' });
    expect(node('n1').machine.rule).toEqual(healthyMachineRule);
    expect(controller.faults.list()).toEqual([]);
  });

  it('fill a full disk again only for another `disk --full`', async () => {
    const { controller, inject, node } = await createFixture();
    const refillDisks = vi.fn<() => Promise<void>>(() => Promise.resolve());
    for (const name of ['n1', 'n2']) Object.assign(node(name).machine, { refillDisks });
    await inject({ kind: 'disk', node: 'n1', full: true });
    await inject({ kind: 'clock', node: 'n1', offsetMs: 1 });
    await inject({ kind: 'disk', node: 'n1,n2', delayMs: 1 });
    expect(refillDisks).not.toHaveBeenCalled();

    await inject({ kind: 'disk', node: 'n1,n2', full: true });
    await controller.heal({ id: 1 });
    expect(node('n1').machine.rule.diskError).toBe('ENOSPC');
    await controller.heal({});
    await inject({ kind: 'disk', node: 'n1', full: true });

    expect(refillDisks.mock.contexts).toEqual([node('n1').machine]);
  });

  it('fail if the disk cannot be filled again, and leave the first fault active', async () => {
    const { controller, inject, node } = await createFixture();
    Object.assign(node('n1').machine, { refillDisks: () => Promise.reject(new Error('not full')) });
    const first = await inject({ kind: 'disk', node: 'n1', full: true });

    await expect(inject({ kind: 'disk', node: 'n1', full: true })).rejects.toThrow('not full');

    expect(controller.faults.list()).toEqual([first]);
  });

  it('add up two clock offsets, and keep one when the other is healed', async () => {
    const { controller, inject, node } = await createFixture();
    await inject({ kind: 'clock', node: 'n1', offsetMs: 30 });
    await inject({ kind: 'clock', node: 'n1', offsetMs: -7 });
    expect(node('n1').machine.rule.clockOffsetMs).toBe(23);

    await controller.heal({ id: 1 });

    expect(node('n1').machine.rule.clockOffsetMs).toBe(-7);
  });

  it('last across a kill and a restart, and do not end a kill', async () => {
    const { controller, inject, node, states } = await createFixture();
    await inject({ kind: 'clock', node: 'n1', offsetMs: 5 });
    await inject({ kind: 'kill', node: 'n1' });
    await inject({ kind: 'disk', node: 'n1', delayMs: 5 });
    await controller.heal({ id: 3 });
    expect(controller.faults.listLabels('n1')).toEqual(['clock', 'kill']);
    expect(states()).toBe('killed running running');

    // A node whose cloud-config has changed gets a new handle, which has no rule.
    node('n1').machine.rule = healthyMachineRule;
    await controller.lifecycle.act('n1', 'restart');

    expect(controller.faults.listLabels('n1')).toEqual(['clock']);
    expect(node('n1').machine.rule.clockOffsetMs).toBe(5);
  });

  it('are healed before a killed node starts', async () => {
    const { controller, inject, node } = await createFixture();
    await inject({ kind: 'kill', node: 'n1' });
    await inject({ kind: 'disk', node: 'n1', error: true });
    const restartUnit = vi.spyOn(node('n1'), 'restartUnit');
    const { machine } = node('n1');
    const setRule = machine.setRule.bind(machine);
    machine.setRule = (rule) => new Promise(setImmediate).then(() => setRule(rule));

    await controller.heal({});

    expect((await node('n1').inspect()).pid).not.toBeNull();
    expect(restartUnit).not.toHaveBeenCalled();
  });

  it('restart only a member that exited when they are healed', async () => {
    const { controller, inject, node } = await createFixture();
    await inject({ kind: 'disk', node: 'n1,n2', error: true });
    await controller.lifecycle.act('n1', 'restart');
    expect((await node('n1').inspect()).pid).toBeNull();
    const { pid } = node('n2');

    await controller.heal({});

    expect((await node('n1').inspect()).pid).not.toBeNull();
    expect(node('n2').pid).toBe(pid);
  });

  it('do not fail the start of a node whose member waits for space', async () => {
    const { controller, inject, node } = await createFixture();
    await inject({ kind: 'disk', node: 'n1', full: true });
    vi.spyOn(node('n1'), 'lastLogLines').mockResolvedValue(['ENOSPC: no space left on device']);
    let finishStart = (): void => undefined;
    vi.spyOn(node('n1'), 'start').mockReturnValue(
      new Promise((resolve) => (finishStart = resolve)),
    );

    await expect(controller.lifecycle.act('n1', 'start')).resolves.toBeUndefined();
    finishStart();
  });

  it('are named in the status, with healing as the remedy', async () => {
    const { controller, inject } = await createFixture();
    await inject({ kind: 'disk', node: 'n1', error: true });
    await inject({ kind: 'disk', node: 'n2', full: true });
    await inject({ kind: 'disk', node: 'n3', delayMs: 10 });
    await controller.lifecycle.act('n1', 'restart');

    const status = await controller.nodes.status();

    expect(reportDisks(status.nodes).map(({ location, remedy }) => [location, remedy])).toEqual([
      ['injected by fault #1', 'corral fault heal 1 -n m'],
      ['injected by fault #2', 'corral fault heal 2 -n m'],
    ]);
    const { missing } = explainMissing({ status, faults: controller.faults.list(), wallTime: 0 });
    expect(missing[0]).toMatchObject({ node: 'n1', remedy: 'corral fault heal 1 -n m' });
  });

  it('end when the cluster stops', async () => {
    const { controller, inject, node } = await createFixture();
    await inject({ kind: 'disk', node: 'n1', full: true });

    await controller.shutdown({ orderly: true, remove: false });

    expect(node('n1').machine.rule).toEqual(healthyMachineRule);
  });
});

describe('a power loss', () => {
  it.each([
    { disks: [], store: 'simulated', isSimulated: true },
    { disks: ['/data'], store: 'simulated', isSimulated: true },
    { disks: ['/var/lib/etcd2'], store: 'disk', isSimulated: false },
    { disks: ['/data'], store: 'none', isSimulated: false },
  ])(
    "simulates etcd's loss as its reach says, with the disks $disks and the coverage $store",
    async ({ isSimulated, ...coverage }) => {
      const { inject, node } = await createFixture();
      const { machine } = node('n1');
      Object.assign(machine, { getDiskCoverage: () => Promise.resolve(coverage) });

      const { spec, losses, reach } = await inject({ kind: 'power-loss', node: 'n1', seed: 5 });

      const loss = { node: 'n1', keptWrites: 0, tornWrites: 0, lostWrites: 1 };
      expect(machine.seeds).toHaveLength(isSimulated ? 1 : 0);
      expect(losses).toEqual(isSimulated ? [loss] : []);
      expect(spec).toMatchObject({ seed: isSimulated ? 5 : undefined });
      expect(reach?.reached.includes("etcd's files on n1 (simulated)")).toBe(isSimulated);
    },
  );

  it('reports the unsynced data of each disk, in the order of the nodes', async () => {
    const { controller, inject, node } = await createFixture();
    const n1Disks = new Map([
      ['/a', observed(4096)],
      ['/b', observed(0)],
    ]);
    const n3Disks = new Map([['/a', notObserved('too many files')]]);
    Object.assign(node('n1').machine, {
      cutPower: () => new Promise(setImmediate).then(() => n1Disks),
    });
    Object.assign(node('n3').machine, { cutPower: () => Promise.resolve(n3Disks) });

    const record = await inject({ kind: 'power-loss', node: 'n1,n2,n3' });

    expect(record.unsyncedData).toEqual([
      { node: 'n1', path: '/a', bytes: 4096 },
      { node: 'n1', path: '/b', bytes: 0 },
      { node: 'n3', path: '/a', bytes: null, reason: 'too many files' },
    ]);
    expect(controller.faults.list()).toEqual([record]);
  });

  it('spares the data of a node that could not be killed', async () => {
    const { controller, inject, node } = await createFixture();
    node('n2').kill = () => Promise.reject(new Error('cannot kill'));

    await expect(inject({ kind: 'power-loss', node: 'n1,n2' })).rejects.toThrow('cannot kill');

    expect(node('n2').machine.seeds).toEqual([]);
    expect(node('n1').machine.seeds).toHaveLength(1);
    expect(controller.faults.list()).toEqual([]);
  });

  it('touches no disk before all nodes are dead', async () => {
    const { inject, node, states } = await createFixture();
    const kill = node('n3').kill.bind(node('n3'));
    node('n3').kill = () => new Promise(setImmediate).then(kill);
    const loseData = node('n1').machine.loseUnsyncedData.bind(node('n1').machine);
    let statesAtLoss = '';
    node('n1').machine.loseUnsyncedData = (seed) => {
      statesAtLoss = states();
      return loseData(seed);
    };

    const record = await inject({ kind: 'power-loss', node: 'n1,n2,n3' });

    expect(statesAtLoss).toBe('killed killed killed');
    expect(record.losses?.map(({ node: name }) => name)).toEqual(['n1', 'n2', 'n3']);
  });

  it('lets no node start between its kill and the loss of its data', async () => {
    const { controller, inject, node } = await createFixture();
    const kill = node('n3').kill.bind(node('n3'));
    let starting = Promise.resolve();
    node('n3').kill = async () => {
      starting = controller.lifecycle.act('n1', 'start');
      await new Promise(setImmediate);
      await kill();
    };
    const loseData = node('n1').machine.loseUnsyncedData.bind(node('n1').machine);
    let stateAtLoss = '';
    node('n1').machine.loseUnsyncedData = (seed) => {
      stateAtLoss = node('n1').state;
      return loseData(seed);
    };

    await inject({ kind: 'power-loss', node: 'n1,n3' });
    await starting;

    expect(stateAtLoss).toBe('killed');
  });

  it('records the seed that repeats it', async () => {
    const { controller, inject, events, node } = await createFixture();
    await inject({ kind: 'power-loss', node: 'n1,n2' });
    await controller.heal({});
    const [event] = events;
    if (event?.kind !== 'fault') throw new Error('no fault was recorded');

    await inject(event.spec);

    const [first, second] = node('n1').machine.seeds;
    expect(second).toBe(first);
    expect(node('n2').machine.seeds[0]).not.toBe(first);
  });

  it("derives a node's seed as earlier releases did, so that recorded seeds keep working", async () => {
    const { inject, node } = await createFixture();

    await inject({ kind: 'power-loss', node: 'n1', seed: 5 });

    expect(node('n1').machine.seeds).toEqual([
      seededPrng(5)
        .fork('n1')
        .below(2 ** 31),
    ]);
  });

  it('simulates the loss on a node without disks, even if its store is not recognized after the kill', async () => {
    const { inject, node } = await createFixture();
    const kill = node('n1').kill.bind(node('n1'));
    node('n1').kill = () => {
      node('n1').machine.unsupportedReason = 'n1 runs another program';
      return kill();
    };

    const { losses } = await inject({ kind: 'power-loss', node: 'n1' });

    expect(losses).toMatchObject([{ node: 'n1', lostWrites: 1 }]);
  });

  it('can be healed after it failed to change a disk', async () => {
    const { controller, inject, node, states } = await createFixture();
    node('n1').machine.loseUnsyncedData = () => Promise.reject(new Error('no records'));

    await expect(inject({ kind: 'power-loss', node: 'n1' })).rejects.toThrow('no records');
    await controller.heal({});

    expect(states()).toBe('running running running');
  });

  it.each([
    ['--store etcd', { file: '/usr/bin/etcd', version: '3.4.23' }],
    ['an older release started n2', undefined],
  ])('kills nothing if it is unavailable: %s', async (reason, etcd) => {
    const { controller, inject, node, states } = await createFixture(etcd);
    if (etcd === undefined) node('n2').machine.unsupportedReason = reason;

    await expect(inject({ kind: 'power-loss', node: 'n1,n2' })).rejects.toThrow(reason);

    expect(states()).toBe('running running running');
    expect(controller.faults.list()).toEqual([]);
  });
});

it('does not wait for a node to become ready while its disk is stalled', async () => {
  const { controller, inject, node } = await createFixture();
  await inject({ kind: 'disk', node: 'n1', delayMs: 3_600_000 });
  await controller.lifecycle.act('n1', 'stop');
  const start = node('n1').start.bind(node('n1'));
  node('n1').start = () => start().then(() => new Promise(() => undefined));

  await controller.lifecycle.act('n1', 'start');

  expect(node('n1').state).toBe('running');
});

describe('a corrupt fault', () => {
  const spec = { kind: 'corrupt', node: 'n1,n2', files: '/data/*' } as const;

  /** The offset of the damage is the node's seed. `overrides` apply to n2. */
  async function createDiskFixture(overrides: Partial<MachineFaultControl> = {}) {
    const fixture = await createFixture();
    for (const node of ['n1', 'n2'].map(fixture.node))
      Object.assign(node.machine, {
        getDiskCoverage: () => Promise.resolve({ disks: ['/data'], store: 'simulated' }),
        corrupt: ({ seed }) => node.kill().then(() => ({ path: '/data/log', offset: seed })),
      } satisfies Partial<MachineFaultControl>);
    Object.assign(fixture.node('n2').machine, overrides);
    return fixture;
  }

  it('reports its damage, and keeps the nodes down until it is healed', async () => {
    const { controller, inject, events, states, node } = await createDiskFixture();

    const { damage } = await inject({ ...spec, node: 'n1', seed: 0 });

    expect(controller.faults.list()).toMatchObject([{ damage: [{ node: 'n1', mode: 'flip' }] }]);
    expect(events.map((event) => formatEventTitle({ ...event, id: 1, at: 0 }))).toEqual([
      `A corrupt fault killed n1, seed 0 · flipped a bit in n1:/data/log at offset ${damage?.[0]?.offset}`,
    ]);
    expect(node('n1').machine.seeds, 'simulated power losses').toEqual([]);
    expect(states()).toBe('killed running running');
    await controller.heal({});
    expect(states()).toBe('running running running');
  });

  it('reports a seed that repeats the damage, which differs between the nodes', async () => {
    const { controller, inject } = await createDiskFixture();
    const first = await inject(spec);
    await controller.heal({});

    expect((await inject(first.spec)).damage).toEqual(first.damage);
    expect(new Set(first.damage?.map(({ offset }) => offset)).size).toBe(2);
  });

  it.for([
    ['no-match', 'n2 has no non-empty regular file in /data that matches /data/*'],
    ['not-mounted', 'the disks of n2 are not mounted'],
    ['failed-disk', 'a disk fault has shut down the disks of n2'],
    ['old-image', 'n2 runs the image of an older release'],
  ] as const)('touches no node if one has the obstacle %s', async ([obstacle, message]) => {
    const { inject, events, states } = await createDiskFixture({
      findCorruptionObstacle: () => Promise.resolve(obstacle),
    });

    const injection = inject(spec);

    await expect(injection).rejects.toThrow(message);
    await expect(injection).rejects.toMatchObject({ code: 'E_FAULT_UNAVAILABLE' });
    expect([states(), events]).toEqual(['running running running', []]);
  });

  it('touches no node if one has files, but none that matches the glob', async () => {
    const { inject, events } = await createDiskFixture({
      findCorruptionObstacle: (files) =>
        Promise.resolve(files === spec.files ? 'no-match' : undefined),
    });

    await expect(inject(spec)).rejects.toMatchObject({ code: 'E_FAULT_UNAVAILABLE' });
    expect(events).toEqual([]);
  });

  it('starts all nodes again if it fails on one, and names the damage that remains', async () => {
    const { controller, inject, states } = await createDiskFixture({
      corrupt: () => Promise.reject(new Error('cannot open')),
    });

    await expect(inject(spec)).rejects.toThrow(
      /already flipped a bit in n1:.*\ncannot corrupt a file of n2: cannot open/,
    );
    expect([states(), controller.faults.list()]).toEqual(['running running running', []]);
  });

  it('keeps the first error if the node cannot be killed either', async () => {
    const { inject, node } = await createDiskFixture({
      corrupt: () => Promise.reject(new Error('a file is already damaged')),
    });
    node('n2').kill = () => Promise.reject(new Error('Docker is down'));

    await expect(inject({ ...spec, node: 'n2' })).rejects.toThrow(
      /already damaged\nDocker is down/,
    );
  });

  it('admits the kill if the last file disappears before it is damaged', async () => {
    const { inject } = await createDiskFixture({ corrupt: () => Promise.resolve('no-match') });

    const injection = inject({ ...spec, node: 'n2' });

    await expect(injection).rejects.toThrow('killed n2, but damaged no file');
    await expect(injection).rejects.toMatchObject({ code: 'E_FAILED' });
  });

  it('tells how to give a process node a disk', async () => {
    const { inject } = await createFixture();

    await expect(inject({ ...spec, node: 'n1' })).rejects.toMatchObject({
      code: 'E_FAULT_UNAVAILABLE',
      remedies: ['create the cluster with --runtime docker --disk n1=PATH'],
    });
  });
});
