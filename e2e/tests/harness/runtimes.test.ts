// Tests faults whose behavior may differ between the process and Docker runtimes. The tests share
// one cluster per runtime, because booting takes longer than most tests. Faults that do not depend
// on the runtime are tested in e2e/tests/failover and e2e/tests/etcd.
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { buildComponent, findComponent } from '@corral/cluster/dev';
import { EtcdClient } from '@corral/etcd-client';
import { describe, expect } from 'vitest';
import { deployStore, fetchVersions } from '../../support/deploy-store.js';
import { startMember } from '../../support/servers.js';
import { TreeCopy } from '../../support/tree-copy.js';
import { it, runtimes } from '../../support/fixtures.js';
import {
  centralNodeNames,
  createClient,
  expectNoDataLoss,
  expectReplicated,
  killMember,
  startWorkload,
} from '../../support/helpers.js';
import { fastRestartOptions } from '../../support/test-cluster.js';
import { defineContainerLifecycleTests } from './container-lifecycle.js';
import { defineContainerLinkTests } from './container-links.js';

describe.each(runtimes)('a cluster on the %s runtime', (runtime) => {
  describe.runIf(runtime === 'docker')('link faults', defineContainerLinkTests);
  describe.runIf(runtime === 'docker')('container lifecycle', defineContainerLifecycleTests);

  it("restarts the leader's killed etcd process while the followers keep serving", async ({
    sharedCluster,
  }) => {
    const cluster = await sharedCluster(fastRestartOptions(runtime));
    const { name } = await cluster.waitFor.leader();
    const [, ...followers] = centralNodeNames(await cluster.status());
    const workload = await startWorkload(cluster, followers);
    await workload.progress(30, 10_000);

    await killMember(cluster, name);
    await workload.progress(60, 10_000);
    const newLeader = await cluster.waitFor.leader({ not: name });
    await cluster.waitFor.until(
      'etcd to restart',
      (status) => status.nodes.find((node) => node.name === name && node.raft !== null),
      { within: '30s' },
    );
    await workload.halt();

    expect(newLeader.name).not.toBe(name);
    await expectNoDataLoss(workload);
  });

  it('keeps serving through the majority when the leader is isolated', async ({
    sharedCluster,
  }) => {
    const cluster = await sharedCluster(fastRestartOptions(runtime));
    const [leader = '', ...followers] = centralNodeNames(await cluster.status());
    const workload = await startWorkload(cluster, followers);
    await workload.progress(30, 10_000);

    await cluster.isolate(leader);
    await workload.progress(60, 10_000);
    await cluster.waitFor.until('the old leader to step down', (status) =>
      status.nodes.find((node) => node.name === leader)?.raft?.role === 'leader' ? undefined : true,
    );
    const isolatedClient = await createClient(cluster, [leader], 1_500);
    const writeError = await isolatedClient.keys
      .set('/alone', 'x')
      .catch((error: unknown) => error);
    await cluster.heal();
    await cluster.waitFor.healthy({ within: '20s' });
    await workload.halt();

    expect(writeError).toBeInstanceOf(Error);
    await expectNoDataLoss(workload);
  });

  it('fails no client request when nodes restart while the discovery service is down', async ({
    sharedCluster,
  }) => {
    const cluster = await sharedCluster(fastRestartOptions(runtime));
    const { name: leader } = await cluster.waitFor.leader();
    const workload = await startWorkload(cluster);
    await workload.progress(50, 10_000);

    await cluster.inject({ kind: 'discovery' });
    const { discovery } = await cluster.status();
    for (const name of [leader, 'w1']) {
      await cluster.act(name, 'restart');
      await cluster.waitFor.healthy({ within: '20s' });
      await workload.progress(30, 10_000);
    }
    await workload.halt();
    const workerClient = await createClient(cluster, ['w1']);
    await workerClient.keys.set('/through', 'w1');

    expect(discovery).toBeNull();
    await expectReplicated(cluster, '/through', 'w1');
    const counts = await expectNoDataLoss(workload);
    expect(counts.unknown + counts.notTaken, workload.failures.join('; ')).toBe(0);
  });

  it('exports its data while under load, and a new member can start from the export', async ({
    sharedCluster,
  }) => {
    const cluster = await sharedCluster(fastRestartOptions(runtime));
    const sourceClient = await createClient(cluster);
    await sourceClient.keys.set('/kept/_hidden', 'too', { ttl: 3_000 });
    const workload = await startWorkload(cluster);
    await workload.progress(50, 10_000);
    const lastIndex = (await sourceClient.keys.set('/kept/last', runtime)).node.modifiedIndex;
    const exportDir = join(cluster.home, `data-${runtime}`);

    await cluster.exportData({ folder: exportDir, store: 'corral' }, process.env);
    await workload.halt();
    const url = await startMember(
      join(cluster.home, `new-${runtime}`),
      '--initial-data',
      exportDir,
      '--enable-v3',
    );

    const importedClient = new EtcdClient({ endpoints: [url], timeoutMs: 10_000 });
    const lastKey = await importedClient.keys.get('/kept/last', { quorum: true });
    const hiddenKey = await importedClient.keys.get('/kept/_hidden');
    expect([lastKey.node.value, lastKey.node.modifiedIndex, hiddenKey.node.value]).toEqual([
      runtime,
      lastIndex,
      'too',
    ]);
    expect(statSync(exportDir).mode & 0o777).toBe(0o700);
    expect(readdirSync(cluster.home).filter((name) => name.includes('.part-'))).toEqual([]);
  });

  it('adds and removes a worker under load', async ({ sharedCluster }) => {
    const cluster = await sharedCluster(fastRestartOptions(runtime));
    const workload = await startWorkload(cluster, ['n1', 'w1']);

    const newWorker = await cluster.addNode('worker');
    const workerClient = await createClient(cluster, [newWorker]);
    await workerClient.keys.set('/through', newWorker);
    await cluster.removeNode(newWorker);
    await workload.progress(50, 10_000);
    await workload.halt();

    await expectReplicated(cluster, '/through', newWorker);
    await expectNoDataLoss(workload);
  });

  // This test is Docker-only because packages/harness/cluster/test/nodes/process/dev-code.slow.test.ts
  // covers the process runtime.
  it.runIf(runtime === 'docker')(
    'deploys a modified discovery service and reverts it',
    async ({ sharedCluster }) => {
      const cluster = await sharedCluster(fastRestartOptions(runtime));
      using tree = new TreeCopy();
      const component = findComponent('discovery-service');
      const file = 'packages/discovery-service/src/routes.ts';
      tree.edit(file, "healthy ? 'OK'", "healthy ? 'changed'");
      const { text } = await buildComponent(component, tree.dir);
      const fetchHealth = async (): Promise<string> => {
        const { discovery } = await cluster.status();
        return (await fetch(`${discovery?.url ?? ''}/health`)).text();
      };

      const originalHealth = await fetchHealth();
      await cluster.dev({ component: component.name, text });
      const modifiedHealth = await fetchHealth();
      await cluster.dev({ component: component.name, text: undefined });

      expect([originalHealth, modifiedHealth, await fetchHealth()]).toEqual([
        'OK',
        'changed',
        'OK',
      ]);
    },
  );

  it('rolls out a modified etcd build without failing a client request', async ({
    sharedCluster,
  }) => {
    const cluster = await sharedCluster(fastRestartOptions(runtime));
    using tree = new TreeCopy();
    const originalLeader = await cluster.waitFor.leader();
    // Each client of this workload knows all members, so it can fail over when one restarts.
    const workload = await startWorkload(cluster);
    await workload.progress(30, 10_000);
    tree.edit('packages/kv-raft/src/config/version.ts', `'3.6.14'`, `'3.6.77'`);

    const { nodes, hash } = await deployStore(cluster, tree);
    await workload.progress(30, 10_000);
    await workload.halt();

    expect(nodes.at(-1)?.node).toBe(originalLeader.name);
    expect(await fetchVersions(cluster)).toEqual(
      Object.fromEntries(['n1', 'n2', 'n3', 'w1'].map((name) => [name, '3.6.77'])),
    );
    const status = await cluster.status();
    expect(status.state).toBe('healthy');
    expect(status.nodes.map(({ dev }) => dev)).toEqual(Array(4).fill({ etcd2: hash }));
    const counts = await expectNoDataLoss(workload);
    expect([counts.notTaken, counts.unknown], workload.failures.join('\n')).toEqual([0, 0]);
  });
});
