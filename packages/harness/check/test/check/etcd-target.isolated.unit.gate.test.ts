// Tests what the engine observes of etcd, and that a violation ends its waits.
import { systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { createEtcdTarget, toEtcdLayout } from '../../src/check/etcd-target.js';
import type { EtcdCluster, PinnedWorkload } from '../../src/check/etcd-target.js';
import { installFakeClock } from '../support/fake-clock.js';
import { createFakeEtcdCluster, createView } from '../support/fake-etcd-cluster.js';
import { createBusyClient } from '../support/fake-service.js';

function setUp(
  cluster: EtcdCluster,
  writers: readonly string[] = [],
  pinned: readonly PinnedWorkload[] = [],
) {
  const violation = new AbortController();
  const context = {
    clients: [createBusyClient(() => writers)],
    hasAnomaly: () => Promise.resolve(false),
    violated: violation.signal,
  };
  const target = createEtcdTarget(cluster, toEtcdLayout(createView()), context, pinned);
  return { clock: installFakeClock(), violation, target, control: target.control! };
}

it('targets only voting members, and ignores removed ones', () => {
  const flags = [{}, { learner: true }, { removed: true }] as const;
  const nodes = createView().nodes.map((node, i) => ({ ...node, ...flags[i] }));

  expect(toEtcdLayout({ nodes })).toMatchObject({ targets: ['n1'], others: ['n2', 'w1'] });
});

it.for([
  ['n1', ['n1'], true],
  ['n1', [], false],
  ['n2', ['n1'], false],
  [null, ['n1'], false],
] as const)(
  'with the leader %s and writes via %j, whether n2 is replaced is %s',
  async ([leader, writers, expected]) => {
    const { control } = setUp(
      createFakeEtcdCluster(() => createView(leader)),
      writers,
    );

    expect(await control.isReplaced({ nodes: ['n2'], since: 0, areDown: false })).toBe(expected);
  },
);

it('counts a member as up once it reports its state, even without a leader', async () => {
  const { control } = setUp(createFakeEtcdCluster(() => createView(null, [5, null, null])));

  expect([await control.isUp('n1', false), await control.isUp('n2', false)]).toEqual([true, false]);
});

it.for([
  [
    'a real etcd that does not respond',
    true,
    { etcd: { version: '3.5.30' } },
    { slowToAnswer: true },
  ],
  ['a real etcd that refuses connections', false, { etcd: { version: '3.5.30' } }, {}],
  ["Corral's store that does not respond", false, {}, { slowToAnswer: true }],
] as const)(
  'without a quorum, whether a member of %s is up is %s',
  async ([, expected, clusterFields, nodeFields]) => {
    const view = createView(null, [null, null, null]);
    const nodes = view.nodes.map((node) => ({ ...node, ...nodeFields }));
    const { control } = setUp(createFakeEtcdCluster(() => ({ ...view, ...clusterFields, nodes })));

    expect(await control.isUp('n1', false)).toBe(expected);
  },
);

it.for([
  [null, false],
  [8, false],
  [9, true],
] as const)(
  'after missing index 9, whether a member at %s has caught up is %s',
  async ([applied, expected]) => {
    let view = createView('n2', [null, 9, 8]);
    const hasCaughtUp = await setUp(createFakeEtcdCluster(() => view)).control.createCatchUpTest();

    view = createView('n2', [applied, 20, 20]);

    expect(await hasCaughtUp('n1')).toBe(expected);
  },
);

it('is not ready without writes, although its status is healthy', async () => {
  const { clock, target } = setUp(createFakeEtcdCluster());

  await expect(clock.settle(target.waitUntilReady('kill n1'))).rejects.toMatchObject({
    code: 'E_TIMEOUT',
    message:
      'the cluster did not recover after kill n1: no write via any member was acknowledged within 60 s',
  });
});

it('names the proxy that has stopped serving one API, and not the one that resumes', async () => {
  const through = ['n1', 'w1'];
  const { clock, target } = setUp(createFakeEtcdCluster(), through, [
    {
      api: 'v2',
      through,
      workload: createBusyClient(() => (systemClock.now() > 9_000 ? through : [])),
    },
    { api: 'v3', through, workload: createBusyClient(() => ['n1']) },
  ]);

  await expect(clock.settle(target.waitUntilReady('kill n1'))).rejects.toThrow(
    'no write via w1 (v3) was',
  );
});

it.for(['healing', 'writes'])('stops waiting for %s after a violation', async (wait) => {
  const { clock, violation, target, control } = setUp({
    ...createFakeEtcdCluster(),
    heal: () => systemClock.sleep(120_000),
  });
  systemClock.setTimer(3_000, () => violation.abort());

  await expect(
    clock.settle(wait === 'healing' ? control.heal([]) : target.waitUntilReady('')),
  ).rejects.toThrow('aborted');
  expect(clock.now()).toBeLessThan(10_000);
});
