// Tests replication and failover in the cluster of CoreOS's overview article. Its three central
// nodes and two workers find each other through the public discovery URL. The README runs this
// file.
import { describe, expect, it } from 'vitest';
import { readArticleConfig } from '../../support/article.js';
import { ClusterFixture, runtimes } from '../../support/cluster-fixture.js';

const cloudConfigs = {
  central: readArticleConfig('central.yaml'),
  worker: readArticleConfig('worker.yaml'),
};

describe("the article's cluster", () => {
  it.each(runtimes)(
    'replicates writes on %s nodes and loses none when the leader is killed',
    async (runtime) => {
      await using fixture = await ClusterFixture.boot({ runtime, cloudConfigs, failover: 'etcd' });
      expect((await fixture.cluster.status()).state).toBe('healthy');
      const workerClient = await fixture.createClient(['w2']);
      await workerClient.keys.set('/before', 'first leader');
      await fixture.waitForReplication('/before', 'first leader');
      const workload = await fixture.startWorkload(['w1', 'w2']);
      await workload.progress(20, 10_000);

      const { name: oldLeader } = await fixture.waitForLeader();
      await fixture.cluster.kill(oldLeader);
      await fixture.waitForLeader({ not: oldLeader });
      await workload.progress(20, 30_000);
      await workerClient.keys.set('/after', 'next leader');
      await fixture.cluster.heal();
      await fixture.waitForHealthy(60_000);
      await workload.halt();

      await fixture.waitForReplication('/before', 'first leader');
      await fixture.waitForReplication('/after', 'next leader');
      await fixture.expectNoDataLoss(workload);
    },
  );
});
