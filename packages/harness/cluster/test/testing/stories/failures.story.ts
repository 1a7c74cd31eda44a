// The input of ../failover-test.gate.test.ts. Most of these tests fail on purpose.
import type { Cluster } from '@corral/cluster';
import { expect, failoverTest } from '@corral/cluster/vitest';
import { ClusterError } from '@corral/kit';

const restartAtOnce = {
  file: 'restart.yaml',
  text: `#cloud-config
coreos:
  etcd2:
    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://$private_ipv4:2379
    listen-peer-urls: http://$private_ipv4:2380
  units:
    - name: etcd2.service
      drop-ins:
        - name: 50-restart.conf
          content: |
            [Service]
            RestartSec=100ms
`,
};
const test = failoverTest.extend('spec', { central: 1, cloudConfigs: { central: restartAtOnce } });

async function crashAndRecover(cluster: Cluster): Promise<void> {
  const { pid } = await cluster.resolve('n1');
  if (pid === null) throw new Error('n1 is not a process node');
  process.kill(pid, 'SIGKILL');
  await cluster.waitFor.until(
    'a restart',
    ({ nodes: [node] }) => ![null, pid].includes(node?.pid ?? null) || undefined,
  );
  await cluster.waitFor.healthy();
}

test('crash', ({ cluster }) => crashAndRecover(cluster));

test('allowed crash', async ({ cluster, monitor }) => {
  monitor.allowCrash('n1');
  await crashAndRecover(cluster);
});

const clusterNames = new Set<string>();
for (const variant of ['first', 'second']) {
  test.extend('apis', ['v2'])(`${variant} variant`, ({ cluster }) => {
    expect(clusterNames.add(cluster.name).size).toBe(1);
  });
}

test('lost write', async ({ cluster, client }) => {
  await client.via('n1').put('color', 'red');
  const other = await cluster.client();
  await other.keys.delete(`${client.directory}/color`);
  other.close();
});

test('wrong value', async ({ client }) => {
  await client.via('n1').put('color', 'red');
  expect(await client.via('n1').get('color')).toBe('blue');
});

failoverTest.extend('spec', { store: 'etcd' })('needs etcd', ({ cluster }) =>
  crashAndRecover(cluster),
);

test.extend('apis', ['v3'])('needs v3', ({ cluster }) => crashAndRecover(cluster));

test('lost write in a retry', { retry: 1 }, async ({ cluster, client, task }) => {
  expect(task.result?.retryCount).toBe(1);
  await client.via('n1').put('color', 'red');
  await using other = await cluster.client();
  await other.keys.delete(`${client.directory}/color`);
});

test('unavailable fault', ({ cluster }) => {
  throw new ClusterError('E_FAULT_UNAVAILABLE', `${cluster.name} lacks a kernel module`);
});

failoverTest('member without a quorum', async ({ cluster }) => {
  cluster.nodeTimeoutMs = 200;
  await cluster.kill('all');
  await cluster.heal({ node: 'n1' });
});
