// Tests faults whose behavior may differ between the process and Docker runtimes. The tests share
// one cluster per runtime, because most leave it intact and a boot takes longer than they do.
// Runtime-independent faults are tested in e2e/tests/members.
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { buildComponent, findComponent } from '@corral/cluster/dev';
import { EtcdClient } from '@corral/etcd-client';
import { describe, expect, it } from 'vitest';
import { deployStore, fetchVersions } from '../../support/deploy-store.js';
import { startMember } from '../../support/servers.js';
import { TreeCopy } from '../../support/tree-copy.js';
import {
  ClusterFixture,
  centralNodeNames,
  runtimes,
  fastRestartOptions,
} from '../../support/cluster-fixture.js';
import { defineContainerLifecycleTests } from './container-lifecycle.js';
import { defineContainerLinkTests } from './container-links.js';

describe.each(runtimes)('a cluster on the %s runtime', (runtime) => {
  describe.runIf(runtime === 'docker')('link faults', defineContainerLinkTests);
  describe.runIf(runtime === 'docker')('container lifecycle', defineContainerLifecycleTests);

  it('loses no write when the leader is killed, and keeps its member ID', async () => {
    await using fixture = await ClusterFixture.acquire(fastRestartOptions(runtime));
    const { memberId } = await fixture.waitForLeader();
    const [leader = '', ...followers] = centralNodeNames(await fixture.cluster.status());
    const workload = await fixture.startWorkload([...followers, 'w1']);
    await workload.progress(50, 10_000);

    await fixture.cluster.kill(leader);
    await workload.progress(100, 10_000);
    const newLeader = await fixture.waitForLeader({ not: leader });
    await fixture.cluster.heal();
    await fixture.waitForHealthy();
    await workload.progress(20, 10_000);
    await workload.halt();

    expect(newLeader.name).not.toBe(leader);
    expect((await fixture.cluster.resolve(leader)).memberId).toBe(memberId);
    await fixture.expectNoDataLoss(workload);
  });

  it("keeps serving and restarts etcd when the leader's etcd process is killed", async () => {
    await using fixture = await ClusterFixture.acquire(fastRestartOptions(runtime));
    const { name } = await fixture.waitForLeader();
    const [, ...followers] = centralNodeNames(await fixture.cluster.status());
    const workload = await fixture.startWorkload(followers);
    await workload.progress(30, 10_000);

    await fixture.killMember(name);
    await workload.progress(60, 10_000);
    const newLeader = await fixture.waitForLeader({ not: name });
    await fixture.waitUntil(
      (status) => status.nodes.find((node) => node.name === name && node.raft !== null),
      'etcd to restart',
      30_000,
    );
    await workload.halt();

    expect(newLeader.name).not.toBe(name);
    await fixture.expectNoDataLoss(workload);
  });

  it('keeps serving while an isolated leader steps down and rejects writes', async () => {
    await using fixture = await ClusterFixture.acquire(fastRestartOptions(runtime));
    const [leader = '', ...followers] = centralNodeNames(await fixture.cluster.status());
    const workload = await fixture.startWorkload(followers);
    await workload.progress(30, 10_000);

    await fixture.cluster.isolate(leader);
    await workload.progress(60, 10_000);
    await fixture.waitUntil(
      (status) =>
        status.nodes.find((node) => node.name === leader)?.raft?.role === 'leader'
          ? undefined
          : true,
      'the old leader to step down',
    );
    const isolatedClient = await fixture.createClient([leader], 1_500);
    const writeError = await isolatedClient.keys
      .set('/alone', 'x')
      .catch((error: unknown) => error);
    await fixture.cluster.heal();
    await fixture.waitForHealthy();
    await workload.halt();

    expect(writeError).toBeInstanceOf(Error);
    await fixture.expectNoDataLoss(workload);
  });

  it('restarts the leader and a worker without discovery and without failed requests', async () => {
    await using fixture = await ClusterFixture.acquire(fastRestartOptions(runtime));
    const { name: leader } = await fixture.waitForLeader();
    const workload = await fixture.startWorkload();
    await workload.progress(50, 10_000);

    await fixture.cluster.inject({ kind: 'discovery' });
    const { discovery } = await fixture.cluster.status();
    for (const name of [leader, 'w1']) {
      await fixture.cluster.act(name, 'restart');
      await fixture.waitForHealthy();
      await workload.progress(30, 10_000);
    }
    await workload.halt();
    const workerClient = await fixture.createClient(['w1']);
    await workerClient.keys.set('/through', 'w1');

    expect(discovery).toBeNull();
    await fixture.waitForReplication('/through', 'w1');
    const counts = await fixture.expectNoDataLoss(workload);
    expect(counts.unknown + counts.notTaken, workload.failures.join('; ')).toBe(0);
  });

  it('exports its data under load, and a new member can start from the export', async () => {
    await using fixture = await ClusterFixture.acquire(fastRestartOptions(runtime));
    const sourceClient = await fixture.createClient();
    await sourceClient.keys.set('/kept/_hidden', 'too', { ttl: 3_000 });
    const workload = await fixture.startWorkload();
    await workload.progress(50, 10_000);
    const lastIndex = (await sourceClient.keys.set('/kept/last', runtime)).node.modifiedIndex;
    const exportDir = join(fixture.home, `data-${runtime}`);

    await fixture.cluster.exportData({ folder: exportDir, store: 'corral' }, process.env);
    await workload.halt();
    const url = await startMember(
      join(fixture.home, `new-${runtime}`),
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
    expect(readdirSync(fixture.home).filter((name) => name.includes('.part-'))).toEqual([]);
  });

  it('adds and removes a worker under load', async () => {
    await using fixture = await ClusterFixture.acquire(fastRestartOptions(runtime));
    const workload = await fixture.startWorkload(['n1', 'w1']);

    const newWorker = await fixture.cluster.addNode('worker');
    const workerClient = await fixture.createClient([newWorker]);
    await workerClient.keys.set('/through', newWorker);
    await fixture.cluster.removeNode(newWorker);
    await workload.progress(50, 10_000);
    await workload.halt();

    await fixture.waitForReplication('/through', newWorker);
    await fixture.expectNoDataLoss(workload);
  });

  // packages/cluster/test/nodes/process/dev-code.slow.test.ts covers the process runtime.
  it.runIf(runtime === 'docker')(
    'deploys a modified discovery service and reverts it',
    async () => {
      await using fixture = await ClusterFixture.acquire(fastRestartOptions(runtime));
      using tree = new TreeCopy();
      const component = findComponent('discovery-service');
      const file = 'packages/discovery-service/src/routes.ts';
      tree.edit(file, "healthy ? 'OK'", "healthy ? 'changed'");
      const { text } = await buildComponent(component, tree.dir);
      const fetchHealth = async (): Promise<string> => {
        const { discovery } = await fixture.cluster.status();
        return (await fetch(`${discovery?.url ?? ''}/health`)).text();
      };

      const originalHealth = await fetchHealth();
      await fixture.cluster.dev({ component: component.name, text });
      const modifiedHealth = await fetchHealth();
      await fixture.cluster.dev({ component: component.name, text: undefined });

      expect([originalHealth, modifiedHealth, await fetchHealth()]).toEqual([
        'OK',
        'changed',
        'OK',
      ]);
    },
  );

  it('rolls out a modified store without failing a client request', async () => {
    await using fixture = await ClusterFixture.acquire(fastRestartOptions(runtime));
    using tree = new TreeCopy();
    const originalLeader = await fixture.waitForLeader();
    // Each client of this workload knows all members.
    const workload = await fixture.startWorkload();
    await workload.progress(30, 10_000);
    tree.edit('packages/kv-raft/src/config/version.ts', `'3.6.14'`, `'3.6.77'`);

    const { nodes, hash } = await deployStore(fixture, tree);
    await workload.progress(30, 10_000);
    await workload.halt();

    expect(nodes.at(-1)?.node).toBe(originalLeader.name);
    expect(await fetchVersions(fixture)).toEqual(
      Object.fromEntries(['n1', 'n2', 'n3', 'w1'].map((name) => [name, '3.6.77'])),
    );
    const status = await fixture.cluster.status();
    expect(status.state).toBe('healthy');
    expect(status.nodes.map(({ dev }) => dev)).toEqual(Array(4).fill({ etcd2: hash }));
    const counts = await fixture.expectNoDataLoss(workload);
    expect([counts.notTaken, counts.unknown], workload.failures.join('\n')).toEqual([0, 0]);
  });
});
