// Tests the vitest fixtures, which provide a cluster and clean it up afterwards.
import { spawnSync } from 'node:child_process';
import { evaluateHistory, explainFailure } from '@corral/check/check';
import { beforeAll, describe } from 'vitest';
import { Cluster } from '../src/client/cluster.js';
import { ClusterState } from '../src/model/state/cluster-state.js';
import { expect, sharedTest as baseSharedTest, test as baseTest, testHome } from '../src/vitest.js';
import { testPlan } from './support/plan.js';

const sharedTest = baseSharedTest.extend('spec', { scope: 'file' }, { central: 1 });

describe('the per-test cluster fixture', () => {
  const test = baseTest.extend('spec', { central: 1 });
  beforeAll(() => {
    const { pid } = spawnSync('true');
    new ClusterState(testHome, 'left').createPlan(testPlan({ name: 'left' }), pid);
  });

  test('boots a cluster from the spec and leaves nothing running after `down()`', async ({
    cluster,
  }) => {
    const workload = cluster.workload();
    await workload.start();
    const { nodes, state } = await cluster.status();
    await cluster.down();

    expect([nodes.length, state]).toEqual([1, 'healthy']);
    expect(workload.isHalted).toBe(true);
    expect(Cluster.list(testHome)).not.toContain('left');
    expect(Cluster.list(testHome)).not.toContain(cluster.name);
  });
});

describe('the shared cluster fixture', () => {
  const clusterNames: string[] = [];

  sharedTest('lets a test write keys and pause a node', async ({ cluster }) => {
    clusterNames.push(cluster.name);
    await (await cluster.client()).keys.set('/left', 'behind');
    await cluster.pause('n1');
  });

  sharedTest(
    'gives the next test the same cluster, reset to its initial state',
    async ({ cluster }) => {
      clusterNames.push(cluster.name);

      expect(new Set(clusterNames).size).toBe(1);
      expect(clusterNames).toHaveLength(2);
      expect(await cluster.contents()).toEqual({ v3Keys: 0, v2Keys: [] });
      expect((await cluster.status()).state).toBe('healthy');
    },
  );

  sharedTest(
    'drops the response to the next matching request on an `answer-lost` fault',
    async ({ cluster }) => {
      const [url = ''] = await cluster.witnessed();
      const put = (key: string): Promise<Response> =>
        fetch(`${url}/v3/kv/put`, { method: 'POST', body: JSON.stringify({ key: btoa(key) }) });
      await cluster.failNext('Put jobs/*', 'answer-lost');

      expect((await put('other')).ok).toBe(true);
      await expect(put('jobs/7')).rejects.toThrow('fetch failed');
      expect((await put('jobs/8')).ok).toBe(true);
      expect((await cluster.contents()).v3Keys).toBe(3);
    },
  );
});

sharedTest('a kill lasts on the timeline until its node has started again', async ({ cluster }) => {
  await cluster.kill('n1');
  await cluster.heal();

  const { events } = await cluster.events();
  const findTime = (kind: string): number =>
    events.findLast((event) => event.kind === kind)?.at ?? NaN;
  const {
    at = NaN,
    until = NaN,
    nodes,
  } = cluster.timeline.marks.findLast(({ kind }) => kind === 'fault') ?? {};
  expect(nodes).toEqual(['n1']);
  expect(Math.round(until - at)).toBeGreaterThan(findTime('healed') - findTime('fault'));
});

describe('a workload with `add` and `read`', () => {
  sharedTest(
    'runs without etcd, records the faults, and ends with a reset',
    async ({ cluster }) => {
      const rows: number[] = [];
      const service = {
        add: (id: number) => Promise.resolve(rows.push(id)),
        read: () => Promise.resolve(rows),
      };
      const [load, otherLoad] = [cluster.workload(service), cluster.workload(service)];
      await cluster.resetConnections('client', 'n1');
      await cluster.pause('n1');
      await load.start();
      await otherLoad.start();
      rows.shift();

      expect(explainFailure(evaluateHistory(await load.stop()))).toMatch(
        /^1 of \d+ acknowledged writes was lost, written \S+ s into "pause n1" \(\d+\)$/,
      );

      await cluster.reset();
      const nextLoad = cluster.workload(service);
      await nextLoad.start();

      expect(otherLoad.isHalted).toBe(true);
      expect(evaluateHistory(await nextLoad.stop()).verdict).toBe('passed');
      expect(nextLoad.history.marks.filter(({ kind }) => kind === 'fault')).toEqual([]);
    },
  );
});
