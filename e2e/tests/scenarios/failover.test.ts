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
      await using world = await World.boot({ runtime, cloudConfigs, failover: 'etcd' });
      expect((await world.cluster.status()).state).toBe('healthy');
      const worker = await world.client(['w2']);
      await worker.keys.set('/before', 'first leader');
      await world.everywhere('/before', 'first leader');
      const load = await world.load(['w1', 'w2']);
      await load.progress(20, 10_000);

      const { name: killed } = await world.leader();
      await world.cluster.kill(killed);
      await world.leader({ not: killed });
      await load.progress(20, 30_000);
      await worker.keys.set('/after', 'next leader');
      await world.cluster.heal();
      await world.healthy(60_000);
      await load.halt();

      await world.everywhere('/before', 'first leader');
      await world.everywhere('/after', 'next leader');
      await world.expectNothingLost(load);
    },
  );
});
