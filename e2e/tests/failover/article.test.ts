// Replication and failover in the cluster from CoreOS's overview article. Its three central nodes and
// two workers find each other through the public discovery URL, which Corral serves locally.
import { useNodeImage } from '@corral/cluster/testing';
import { reportNotTested } from '@corral/kit/testing';
import { expect, failoverTest } from 'corral/vitest';
import { describe } from 'vitest';
import { readArticleConfig } from '../../support/article.js';
import { findRuntimeSkipReason } from '../../support/runtimes.js';
import { expectValue } from './support/assertions.js';

const cloudConfigs = {
  central: readArticleConfig('central.yaml'),
  worker: readArticleConfig('worker.yaml'),
};

describe.concurrent.for(['process', 'docker'] as const)(
  "the article's cluster (%s runtime)",
  async (runtime) => {
    const skipReason =
      runtime === 'process' && process.env['CORRAL_RUNTIME'] === 'docker'
        ? 'process nodes are not tested here: CORRAL_RUNTIME is docker'
        : await findRuntimeSkipReason(runtime);
    if (skipReason !== undefined) reportNotTested(skipReason);
    useNodeImage(runtime);
    const test = failoverTest.extend('spec', { runtime, cloudConfigs, central: 3, workers: 2 });

    test.skipIf(skipReason)(
      'loses no writes when the leader is killed',
      async ({ cluster, client, startWorkload }) => {
        await client.via('w2').put('before', 'first leader');

        // Kill the leader while clients are writing. `progress` waits for more acknowledged writes.
        const workload = await startWorkload({ through: ['w1', 'w2'], rate: 50 });
        await workload.progress(20, 30_000);
        const oldLeader = await cluster.waitFor.leader();
        await cluster.kill(oldLeader.name);
        await cluster.waitFor.leader({ not: oldLeader });
        await workload.progress(20, 30_000);
        await client.via('w2').put('after', 'next leader');

        // Healing restarts the old leader, which must catch up.
        await cluster.heal();
        for (const node of ['n1', 'n2', 'n3', 'w1']) {
          await expectValue(client, node, 'before', 'first leader');
          await expectValue(client, node, 'after', 'next leader');
        }
        expect(
          (await cluster.resolve(oldLeader.name)).memberId,
          `${oldLeader.name} returned as another member`,
        ).toBe(oldLeader.memberId);
      },
    );
  },
);
