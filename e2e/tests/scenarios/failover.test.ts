// Tests replication and failover in the cluster of CoreOS's overview article. Its three central
// nodes and two workers find each other through the public discovery URL. The README runs this
// file.
import { describe, expect, it } from 'vitest';
import { articleFile } from '../../support/article.js';
import { World, runtimes } from '../../support/world.js';

const cloudConfigs = { central: articleFile('central.yaml'), worker: articleFile('worker.yaml') };

describe("the article's cluster", () => {
  it.each(runtimes)(
    'replicates writes on %s nodes and loses none when the leader is killed',
    async (runtime) => {
      await using fixture = await World.boot({ runtime, cloudConfigs, failover: 'etcd' });
      expect((await fixture.cluster.status()).state).toBe('healthy');
      const workerClient = await fixture.client(['w2']);
      await workerClient.keys.set('/before', 'first leader');
      await fixture.everywhere('/before', 'first leader');
      const workload = await fixture.load(['w1', 'w2']);
      await workload.progress(20, 10_000);

      const { name: oldLeader } = await fixture.leader();
      await fixture.cluster.kill(oldLeader);
      await fixture.leader({ not: oldLeader });
      await workload.progress(20, 30_000);
      await workerClient.keys.set('/after', 'next leader');
      await fixture.cluster.heal();
      await fixture.healthy(60_000);
      await workload.halt();

      await fixture.everywhere('/before', 'first leader');
      await fixture.everywhere('/after', 'next leader');
      await fixture.expectNothingLost(workload);
    },
  );
});
