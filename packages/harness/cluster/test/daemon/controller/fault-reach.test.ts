// Tests faults on published ports and real disks, and how `FaultManager` finds what a fault misses.
import { linksBetween, parseFault } from '@corral/check';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { describe, expect, it, vi } from 'vitest';
import { listUnreachedMembers } from '../../../src/client/check/store-disks.js';
import { FaultManager } from '../../../src/daemon/controller/faults.js';
import type { ClusterPlan, RealEtcd } from '../../../src/model/plan/cluster-plan.js';
import { healthyLinkRule } from '../../../src/model/runtime/runtime.js';
import type { InspectOptions } from '../../../src/model/runtime/runtime.js';
import { MemoryRuntime } from '../../support/memory-runtime.js';
import { testPlan } from '../../support/plan.js';

async function createFixture(overrides: Partial<ClusterPlan> = {}) {
  const runtime = new MemoryRuntime();
  const clock = new ManualClock();
  const plan = { ...testPlan({ central: 3 }), ...overrides };
  for (const node of plan.nodes) await runtime.create(node).start();
  const getHandle = (name: string) => runtime.nodes.get(name)!;
  const faults = new FaultManager({
    runtime,
    clock,
    getHandle,
    getPlan: () => plan,
    hasRecovered: () => Promise.resolve(true),
    chooseSeed: () => 1,
    logger: new RecordingLog(),
    start: (name) => getHandle(name).start(),
    changeAddresses: () => expect.unreachable(),
    listMemberLinks: () => [],
  });
  return { runtime, clock, faults, plan, n1: getHandle('n1') };
}

describe('faults on published ports', () => {
  const publish = [{ target: 'n1', port: 80 }] as const;
  const links = linksBetween(['client'], ['n1']);

  it.each(['n1', 'client'])('combine with others, and heal by ID or with %s', async (end) => {
    const { faults, runtime } = await createFixture({ publish });
    const readDelays = () =>
      ['client>n1', 'client:published>n1', 'n1>client:published'].map(
        (link) => runtime.rules.get(link)?.delayMs,
      );
    for (const delayMs of [1, 2, 4])
      await faults.inject({ kind: 'slow', links, delayMs, jitterMs: 0, published: delayMs > 1 }, 0);
    expect(readDelays()).toEqual([7, 6, 6]);

    await faults.heal(2);
    expect(readDelays()).toEqual([5, 4, 4]);

    await faults.healNode(end);
    for (const rule of runtime.rules.values()) expect(rule).toEqual(healthyLinkRule);
  });

  it.each(['reset', 'refuse'] as const)(
    'reset connections in %s, without a probe',
    async (kind) => {
      const { faults, runtime } = await createFixture({ publish });
      runtime.ineffectiveLinks.add('client:published>n1');

      await faults.inject({ kind, links: links.slice(0, 1), published: true }, 0);

      expect(runtime.resets).toEqual(['client>n1', 'client:published>n1']);
    },
  );

  it('need a link of client to a node that has one', async () => {
    const { faults } = await createFixture({ publish });
    const cutFrom = (from: string) =>
      parseFault({ kind: 'cut', links: [{ from, to: 'n2' }], published: true });

    expect(() => cutFrom('n1')).toThrow('needs a link with client');
    await expect(faults.inject(cutFrom('client'), 0)).rejects.toThrow('no port of n2 is published');
  });
});

describe('with a real etcd', () => {
  const etcd = { version: '3.5.0' } as RealEtcd;
  const getDiskCoverage = () => Promise.resolve({ disks: ['/var/lib/etcd2'], store: 'disk' });

  it('cuts the power of a node with a disk, and reports neither a seed nor counts', async () => {
    const { faults, n1 } = await createFixture({ etcd });
    const cutPower = vi.fn<() => Promise<void>>(() => n1.kill());
    Object.assign(n1.machine, { getDiskCoverage, cutPower });

    const record = await faults.inject({ kind: 'power-loss', node: 'n1', seed: 5 }, 0);

    expect(cutPower).toHaveBeenCalledOnce();
    expect(record).toMatchObject({ spec: { seed: undefined }, losses: [] });
  });

  it('rejects what the disks cannot do, and suggests a missing disk', async () => {
    const { faults, n1 } = await createFixture({ etcd });
    Object.assign(n1.machine, {
      getDiskCoverage,
      checkRule: () => Promise.resolve('no I/O controller'),
    });

    await expect(faults.check({ kind: 'disk', node: 'n1', delayMs: 1 })).rejects.toThrow(
      'no I/O controller',
    );
    await expect(faults.check({ kind: 'clock', node: 'n1', offsetMs: 1 })).rejects.toThrow(
      '--store etcd',
    );
    await expect(faults.check({ kind: 'power-loss', node: 'n2' })).rejects.toMatchObject({
      remedies: [expect.stringContaining('--disk central=/var/lib/etcd2')],
    });
  });

  it('tells a check which members have their data on no disk', async () => {
    const disk = [
      { target: 'n1', path: '/var/lib/etcd2', bytes: 1 },
      { path: '/data', bytes: 1 },
    ] as const;
    const { plan } = await createFixture({ etcd, disk });

    expect(listUnreachedMembers(plan, plan.nodes)).toEqual(['n2', 'n3']);
  });
});

describe('the reach of a fault', () => {
  it.each(['fails', 'hangs'])('uses the last known units if the query %s', async (outcome) => {
    const { faults, clock, n1 } = await createFixture();
    const info = await n1.inspect();
    const units = ['etcd2.service', 'app.service', 'done.service'].map((name) => ({
      name,
      state: 'active',
    }));
    Object.assign(n1, {
      inspect: ({ pidOf }: InspectOptions) =>
        Promise.resolve({ ...info, units, pid: pidOf === 'done.service' ? null : 1 }),
      run: () =>
        outcome === 'fails' ? Promise.reject(new Error('gone')) : new Promise(() => undefined),
    });

    const injection = faults.inject({ kind: 'clock', node: 'n1', offsetMs: 1 }, 0);
    await new Promise(setImmediate);
    await clock.advance(5_000);

    expect((await injection).reach?.missed).toMatchObject([{ units: ['app.service'] }]);
  });

  it('needs no query for a kill, and shrinks when a node is healed', async () => {
    const { faults, n1 } = await createFixture();
    const inspect = vi.spyOn(n1, 'inspect');

    await faults.inject({ kind: 'kill', node: 'n1,n2' }, 0);
    await faults.healNode('n2');

    expect(inspect).not.toHaveBeenCalled();
    expect(faults.list()[0]?.reach?.reached).toEqual(['all processes of n1']);
  });
});
