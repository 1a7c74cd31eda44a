// Skipped unless the host has a real etcd.
import { once } from 'node:events';
import { connect } from 'node:net';
import { reportNotTested } from '@corral/kit/testing';
import { describe } from 'vitest';
import type { Cluster } from '../../../src/client/cluster.js';
import { findEtcd } from '../../../src/nodes/host/real-etcd.js';
import { expect, test as baseTest } from '../../../src/vitest.js';

const store = 'etcd';
const spec = { name: 'e', central: 3, workers: 0, cloudConfigs: {}, ignoreUnknown: false };
const skipReason = await findEtcd({ ...spec, store }, process.env).then(
  () => undefined,
  (error: unknown) => String(error),
);
if (skipReason !== undefined)
  reportNotTested(`clusters of real etcd are not tested here: ${skipReason}`);

async function postV3(
  cluster: Cluster,
  node: string,
  path: string,
  message: object,
): Promise<string> {
  const [url = ''] = (await cluster.resolve(node)).clientUrls;
  const response = await fetch(`${url}/v3/${path}`, {
    method: 'POST',
    body: JSON.stringify(message),
  });
  return response.text();
}

const key = Buffer.from('/kept').toString('base64');

describe.skipIf(skipReason !== undefined)(
  'a cluster of real etcd members',
  { timeout: 120_000 },
  () => {
    const test = baseTest.extend('spec', { store, workers: 1 });

    test('stays linearizable when members are isolated, killed and paused', async ({ cluster }) => {
      const workload = cluster.workload();
      await workload.start();
      const first = await cluster.waitFor.leader();

      await cluster.isolate(first.name);
      const second = await cluster.waitFor.leader({ not: first });
      await workload.progress(10);
      await cluster.heal();
      await cluster.waitFor.healthy();
      await cluster.kill(second.name);
      await cluster.waitFor.leader({ not: second });
      await cluster.heal();
      await cluster.waitFor.healthy();
      await cluster.pause('follower');
      await workload.progress(10);
      await cluster.heal();

      const history = await workload.stop();
      await cluster.waitFor.converged();
      expect(history).toHaveLostNoAcknowledgedWrite();
      expect(history).toBeLinearizable();
    });

    test('adds and removes members, and keeps its data across a restart', async ({ cluster }) => {
      await using etcd = await cluster.etcd3({ role: 'worker' });
      await etcd.put('/kept', 'yes');

      const added = await cluster.addNode('central');
      const members = await postV3(cluster, added, 'cluster/member/list', {});
      await cluster.removeNode('n1');
      const membersAfterRemoval = await postV3(cluster, added, 'cluster/member/list', {});
      await cluster.stop();
      await cluster.start();

      expect(members).toContain(`"peerURLs":["http://${added}.corral:2380"]`);
      expect([members, membersAfterRemoval].map((text) => text.includes('"name":"n1"'))).toEqual([
        true,
        false,
      ]);
      expect(await etcd.get('/kept')).toMatchObject({ value: 'yes' });
    });

    test('reports alarms and honors etcd authentication', async ({ cluster }) => {
      const { memberId } = await cluster.resolve('n1');
      const alarm = { memberID: String(BigInt(`0x${memberId!}`)), alarm: 'NOSPACE' };
      await postV3(cluster, 'n1', 'maintenance/alarm', { action: 'ACTIVATE', ...alarm });
      await expect
        .poll(() => cluster.status({ units: false }))
        .toMatchObject({ state: 'degraded', alarms: [{ alarm: 'NOSPACE', memberId, node: 'n1' }] });
      await postV3(cluster, 'n1', 'maintenance/alarm', { action: 'DEACTIVATE', ...alarm });

      await postV3(cluster, 'n1', 'auth/user/add', { name: 'root', password: 'p:w' });
      await postV3(cluster, 'n1', 'auth/role/add', { name: 'root' });
      await postV3(cluster, 'n1', 'auth/user/grant', { user: 'root', role: 'root' });
      await postV3(cluster, 'n1', 'auth/enable', {});

      await expect(cluster.removeNode('n3')).rejects.toThrow('user name is empty');
      await cluster.removeNode('n3', undefined, { user: 'root:p:w' });
      expect(cluster.plan.nodes.map(({ name }) => name)).toEqual(['n1', 'n2', 'w1']);
    });

    test('blocks requests through an isolated worker until it is healed', async ({ cluster }) => {
      await cluster.isolate('w1');

      const [url = ''] = (await cluster.resolve('w1')).clientUrls;
      const { hostname, port } = new URL(url);
      const socket = connect({ host: hostname, port: Number(port) });
      await once(socket, 'connect');
      socket.end('GET /version HTTP/1.0\r\n\r\n');
      const outcome = await Promise.race([
        once(socket, 'data').then(() => 'a response'),
        cluster.waitFor
          .until('a second', () => undefined, { within: '1s' })
          .catch(() => 'no response'),
      ]);
      socket.destroy();

      expect(outcome).toBe('no response');
      await cluster.heal();
      expect(await postV3(cluster, 'w1', 'kv/range', { key })).toContain('"header"');
    });
  },
);
