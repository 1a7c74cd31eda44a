// Tests that a cluster is only healthy while the stack services of all its nodes work.
import { allowsUserNamespaces } from '@corral/kit/testing';
import { test } from 'corral/vitest';
import { expect } from 'vitest';
import { describeEachRuntime } from '../../support/each-runtime.js';
import { createClient, pollNodes } from '../../support/helpers.js';

const text = `#cloud-config
coreos:
  update:
    reboot-strategy: etcd-lock
  etcd2:
    discovery: https://discovery.etcd.io/60887e46255f4efew37077ccf12b5f06a54a
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-peer-urls: http://0.0.0.0:2380
    listen-client-urls: http://0.0.0.0:2379
    advertise-client-urls: http://$private_ipv4:2379
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
    - name: flanneld.service
      command: start
`;

describeEachRuntime('the health of %s nodes', (runtime) => {
  const cloudConfigs = { central: { file: 'central.yaml', text } };
  const it = test.extend('spec', {
    runtime,
    central: 1,
    workers: 1,
    failover: 'quick',
    cloudConfigs,
  });
  const canRunFleet = runtime === 'docker' || allowsUserNamespaces('fleet on process nodes');

  it.runIf(canRunFleet)(
    'names each service that does not work, until it recovers',
    async ({ cluster }) => {
      const run = async (node: string, script: string): Promise<void> => {
        const { code, stderr } = await cluster.exec(node, script);
        expect(code, stderr).toBe(0);
      };
      const listProblems = async (): Promise<readonly string[]> =>
        (await cluster.status({ fresh: true })).nodes.flatMap(({ name, problems = [] }) =>
          problems.map(({ service, cause }) => `${name} ${service} ${cause}`),
        );
      const waitUntilHealthy = () => cluster.waitFor.healthy({ within: '60s' });

      expect(await listProblems()).toEqual([
        expect.stringMatching(/^n1 flanneld.service waiting for the network configuration: none/),
      ]);
      const networkConfig = '{"Network":"10.1.0.0/16","Backend":{"Type":"alloc"}}';
      await using client = await createClient(cluster);
      await client.keys.set('/coreos.com/network/config', networkConfig);
      await waitUntilHealthy();

      await run('w1', 'systemctl stop etcd2');
      await run('n1', 'systemctl stop fleet');
      expect(await listProblems()).toEqual([
        'n1 fleet.service is stopped',
        'w1 etcd2.service is stopped',
      ]);
      await expect(cluster.waitFor.healthy({ within: '1s' })).rejects.toThrow(
        'w1 running, etcd2.service is stopped',
      );
      await run('w1', 'systemctl start etcd2');
      await run('n1', 'systemctl start fleet');
      await waitUntilHealthy();

      const etcdctl = 'ETCDCTL_API=2 etcdctl --timeout 1m --total-timeout 1m';
      await run('n1', `${etcdctl} user add root:pw && ${etcdctl} auth enable`);
      await run('n1', `${etcdctl} -u root:pw role revoke guest --path '/*' --rw`);
      const problems = await pollNodes('three problems', async () => {
        const current = await listProblems();
        return current.filter((line) => line.includes('authentication')).length === 3
          ? current
          : undefined;
      });
      expect(problems.map((line) => line.split(':')[0])).toEqual(
        ['fleet', 'locksmithd', 'flanneld'].map((name) => `n1 ${name}.service cannot use etcd`),
      );
      await run('n1', `${etcdctl} -u root:pw auth disable`);
      await waitUntilHealthy();
    },
  );
});
