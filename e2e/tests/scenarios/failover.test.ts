// Tests replication and failover in the cluster from CoreOS's overview article. Its three central
// nodes and two workers find each other through the public discovery URL, which Corral serves
// locally. These are the failover tests that the README describes.
import { describe, expect } from 'vitest';
import { readArticleConfig } from '../../support/article.js';
import { it, runtimes } from '../../support/fixtures.js';
import {
  createClient,
  expectNoDataLoss,
  expectReplicated,
  startWorkload,
} from '../../support/helpers.js';

const cloudConfigs = {
  central: readArticleConfig('central.yaml'),
  worker: readArticleConfig('worker.yaml'),
};

describe("the article's cluster", () => {
  it.for(runtimes)(
    'loses no writes when the leader is killed (%s runtime)',
    async (runtime, { bootCluster }) => {
      // `failover: 'etcd'` makes the followers wait for an election timeout, as in a real etcd.
      const cluster = await bootCluster({ runtime, cloudConfigs, failover: 'etcd' });
      expect((await cluster.status()).state).toBe('healthy');

      // A write through a worker's proxy reaches every member.
      const client = await createClient(cluster, ['w2']);
      await client.keys.set('/before', 'first leader');
      await expectReplicated(cluster, '/before', 'first leader');

      // Kill the leader while clients are writing. `progress` waits for more acknowledged writes.
      const workload = await startWorkload(cluster, ['w1', 'w2']);
      await workload.progress(20, 10_000);
      const oldLeader = await cluster.waitFor.leader();
      await cluster.kill(oldLeader.name);
      await cluster.waitFor.leader({ not: oldLeader });
      await workload.progress(20, 30_000);
      await client.keys.set('/after', 'next leader');

      // Healing restarts the old leader, which must catch up.
      await cluster.heal();
      await cluster.waitFor.healthy({ within: '60s' });
      await workload.halt();
      await expectReplicated(cluster, '/before', 'first leader');
      await expectReplicated(cluster, '/after', 'next leader');
      await expectNoDataLoss(workload);
    },
  );
});
