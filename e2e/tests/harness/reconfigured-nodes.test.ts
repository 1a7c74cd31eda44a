// Tests that the harness follows what runs on the nodes, however an operator has configured it.
import { test } from 'corral/vitest';
import { expect } from 'vitest';
import type { Cluster } from '@corral/cluster';
import { describeEachRuntime } from '../../support/each-runtime.js';
import { createClient } from '../../support/helpers.js';

/** Restarts the node's etcd with `settings` in a drop-in that sorts after Corral's own. */
async function reconfigure(cluster: Cluster, node: string, settings: string): Promise<void> {
  const command = `
    mkdir -p /etc/systemd/system/etcd2.service.d
    printf '[Service]\\n%s\\n' "$0" >/etc/systemd/system/etcd2.service.d/99-restore.conf
    systemctl daemon-reload
    systemctl restart etcd2`;
  const result = await cluster.exec(node, ['sh', '-ec', command, settings]);
  expect(result).toMatchObject({ code: 0 });
}

/** Returns the name and port of the only member, as a client sees them through the URL in a quick status. */
async function describeMember(cluster: Cluster): Promise<string> {
  const { nodes } = await cluster.waitFor.healthy();
  const [url = ''] = nodes[0]?.doorUrls ?? [];
  const { name } = (await (await fetch(`${url}/v2/stats/self`)).json()) as { name: string };
  return `${name} ${new URL(url).port}`;
}

describeEachRuntime('reconfigured nodes on the %s runtime', (runtime) => {
  const spec = { runtime, central: 1, failover: 'quick' } as const;

  test.extend('spec', spec)(
    "follows a member's settings from a later drop-in and from flags, also across a restart",
    async ({ cluster }) => {
      const variables = 'ETCD_NAME=spare ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2479';
      await reconfigure(cluster, 'n1', `Environment=${variables}`);
      expect(await describeMember(cluster)).toBe('spare 2479');

      const flags = '--name flagged -listen-client-urls=http://0.0.0.0:2579';
      await reconfigure(cluster, 'n1', `ExecStart=\nExecStart=/usr/bin/etcd2 ${flags}`);
      expect(await describeMember(cluster)).toBe('flagged 2579');

      await cluster.stop();
      await cluster.start();
      expect(await describeMember(cluster)).toBe('flagged 2579');

      const https = 'ETCD_AUTO_TLS=true ETCD_LISTEN_CLIENT_URLS=https://0.0.0.0:2379';
      await reconfigure(cluster, 'n1', `Environment=${https}`);
      const { nodes } = await cluster.waitFor.healthy();
      expect(nodes[0]?.clientUrls).toEqual([expect.stringMatching(/^https:/)]);

      await reconfigure(cluster, 'n1', '');
      expect(await describeMember(cluster)).toBe('n1 2379');
      expect(cluster.plan.nodes[0]).not.toHaveProperty('observedSettings');
    },
  );

  test.extend('spec', { ...spec, workers: 1 })(
    'connects new and stopped workers after all founding members were replaced',
    async ({ cluster }) => {
      await using founderClient = await createClient(cluster);
      await founderClient.keys.set('/key', 'kept');
      await cluster.act('w1', 'stop');
      await cluster.addNode('central');
      await cluster.removeNode('n1');

      await cluster.addNode('worker');
      await cluster.act('w1', 'start');

      for (const worker of ['w1', 'w2']) {
        await using client = await createClient(cluster, [worker]);
        expect((await client.keys.get('/key')).node.value).toBe('kept');
      }
    },
  );
});
