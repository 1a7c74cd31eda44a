// Tests how `FaultManager` tracks the faults on single units.
import { parseFault } from '@corral/check';
import { impairsNode, takesDown } from '@corral/check/faults';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { describe, expect, it, vi } from 'vitest';
import { FaultManager } from '../../../src/daemon/controller/faults.js';
import { formatFaultLabel } from '../../../src/model/events/describe-fault.js';
import { MemoryRuntime } from '../../support/memory-runtime.js';
import { testPlan } from '../../support/plan.js';

const pause = { kind: 'pause', node: 'n1', unit: 'db.service' } as const;

function createControl(name: string) {
  const createAction = () => vi.fn(() => Promise.resolve());
  const target = {
    name,
    containers: ['db'],
    unknownContainers: ['stray'],
    kill: createAction(),
    pause: createAction(),
  };
  return {
    target,
    listTargets: () => Promise.resolve([target]),
    hasEnded: () => Promise.resolve(false),
    resume: createAction(),
  };
}

async function createFixture() {
  const runtime = new MemoryRuntime();
  const plan = testPlan({ central: 3 });
  const controls = ['db.service', 'db.service', 'web.service'].map(createControl);
  for (const [i, node] of plan.nodes.entries())
    await Object.assign(runtime.create(node), { unitFaults: controls[i] }).start();
  const getHandle = (name: string) => runtime.nodes.get(name)!;
  const faults = new FaultManager({
    runtime,
    clock: new ManualClock(),
    getHandle,
    getPlan: () => plan,
    hasRecovered: () => Promise.resolve(true),
    chooseSeed: () => 1,
    logger: new RecordingLog(),
    start: (name) => getHandle(name).start(),
    changeAddresses: () => expect.unreachable(),
    listMemberLinks: () => [],
  });
  return { faults, n1: controls[0]!, n2: controls[1]! };
}

describe('a fault on one unit', () => {
  it('names the unit and its containers, and does not take the node down', async () => {
    const { faults } = await createFixture();

    const { spec, reach } = await faults.inject(pause, 0);

    expect([takesDown(spec, 'n1'), impairsNode(spec, 'n1')]).toEqual([false, false]);
    expect(faults.listLabels('n1')).toEqual(['pause:db.service']);
    expect(formatFaultLabel(spec)).toBe('db.service on n1 paused');
    expect(reach).toMatchObject({
      reached: ['the processes of db.service on n1', 'container db on n1'],
      missed: [{ cause: 'unknown-container', units: ['container stray'] }],
    });
  });

  it('kills nothing if one node lacks the unit', async () => {
    const { faults, n1 } = await createFixture();

    await expect(faults.inject({ ...pause, kind: 'kill', node: 'n1,n3' }, 0)).rejects.toThrow(
      /on n3: .* running units: web.service/,
    );

    expect(n1.target.kill).not.toHaveBeenCalled();
  });

  it('undoes a pause that fails on one node', async () => {
    const { faults, n1, n2 } = await createFixture();
    n2.target.pause.mockRejectedValue(new Error('exited'));

    await expect(faults.inject({ ...pause, node: 'n1,n2' }, 0)).rejects.toThrow('exited');

    expect(n1.resume).toHaveBeenCalled();
    expect(faults.list()).toEqual([]);
  });

  it('resumes the unit when its last pause is healed', async () => {
    const { faults, n1 } = await createFixture();
    await Promise.all([faults.inject(pause, 0), faults.inject(pause, 0)]);

    await faults.heal(1);
    expect(n1.resume).not.toHaveBeenCalled();
    await faults.heal(2);
    expect(n1.resume).toHaveBeenCalled();
  });

  it('ends on a node that is killed', async () => {
    const { faults } = await createFixture();
    await faults.inject({ ...pause, node: 'n1,n2' }, 0);

    await faults.inject({ kind: 'kill', node: 'n1' }, 0);

    expect(faults.listLabels('n1')).toEqual(['kill']);
    expect(faults.listLabels('n2')).toEqual(['pause:db.service']);
  });

  it.for([{ unit: '' }, { unit: '*' }, { unit: 'a.timer' }, { kind: 'stop' }])(
    'rejects %j',
    (fields) => {
      expect(() => parseFault({ ...pause, ...fields })).toThrow('"unit"');
    },
  );
});
