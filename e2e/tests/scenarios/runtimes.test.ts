// Tests faults whose behavior may differ between the process and Docker runtimes. The tests share
// one cluster per runtime, because most leave it intact and a boot takes longer than they do.
// Runtime-independent faults are tested in e2e/tests/members.
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { buildComponent, findComponent } from '@corral/cluster/dev';
import { EtcdClient } from '@corral/etcd-client';
import { describe, expect, it } from 'vitest';
import { putStore, versions } from '../../support/other-code.js';
import { member } from '../../support/serve.js';
import { TreeCopy } from '../../support/tree-copy.js';
import { World, centralNames, runtimes, usual } from '../../support/world.js';
import { containerLife } from './container-life.js';
import { containerLinks } from './container-links.js';

describe.each(runtimes)('a cluster on the %s runtime', (runtime) => {
  describe.runIf(runtime === 'docker')('link faults', containerLinks);
  describe.runIf(runtime === 'docker')('container lifecycle', containerLife);

  it('loses no write when the leader is killed, and keeps its member ID', async () => {
    await using fixture = await World.share(usual(runtime));
    const { memberId } = await fixture.leader();
    const [leader = '', ...followers] = centralNames(await fixture.cluster.status());
    const workload = await fixture.load([...followers, 'w1']);
    await workload.progress(50, 10_000);

    await fixture.cluster.kill(leader);
    await workload.progress(100, 10_000);
    const newLeader = await fixture.leader({ not: leader });
    await fixture.cluster.heal();
    await fixture.healthy();
    await workload.progress(20, 10_000);
    await workload.halt();

    expect(newLeader.name).not.toBe(leader);
    expect((await fixture.cluster.resolve(leader)).memberId).toBe(memberId);
    await fixture.expectNothingLost(workload);
  });

  it("keeps serving and restarts etcd when the leader's etcd process is killed", async () => {
    await using fixture = await World.share(usual(runtime));
    const { name } = await fixture.leader();
    const [, ...followers] = centralNames(await fixture.cluster.status());
    const workload = await fixture.load(followers);
    await workload.progress(30, 10_000);

    await fixture.killStore(name);
    await workload.progress(60, 10_000);
    const newLeader = await fixture.leader({ not: name });
    await fixture.until(
      (status) => status.nodes.find((node) => node.name === name && node.raft !== null),
      'etcd to restart',
      30_000,
    );
    await workload.halt();

    expect(newLeader.name).not.toBe(name);
    await fixture.expectNothingLost(workload);
  });

  it('keeps serving while an isolated leader steps down and rejects writes', async () => {
    await using fixture = await World.share(usual(runtime));
    const [leader = '', ...followers] = centralNames(await fixture.cluster.status());
    const workload = await fixture.load(followers);
    await workload.progress(30, 10_000);

    await fixture.cluster.isolate(leader);
    await workload.progress(60, 10_000);
    await fixture.until(
      (status) =>
        status.nodes.find((node) => node.name === leader)?.raft?.role === 'leader'
          ? undefined
          : true,
      'the old leader to step down',
    );
    const isolatedClient = await fixture.client([leader], 1_500);
    const writeError = await isolatedClient.keys
      .set('/alone', 'x')
      .catch((error: unknown) => error);
    await fixture.cluster.heal();
    await fixture.healthy();
    await workload.halt();

    expect(writeError).toBeInstanceOf(Error);
    await fixture.expectNothingLost(workload);
  });

  it('restarts the leader and a worker without discovery and without failed requests', async () => {
    await using fixture = await World.share(usual(runtime));
    const { name: leader } = await fixture.leader();
    const workload = await fixture.load();
    await workload.progress(50, 10_000);

    await fixture.cluster.inject({ kind: 'discovery' });
    const { discovery } = await fixture.cluster.status();
    for (const name of [leader, 'w1']) {
      await fixture.cluster.act(name, 'restart');
      await fixture.healthy();
      await workload.progress(30, 10_000);
    }
    await workload.halt();
    const workerClient = await fixture.client(['w1']);
    await workerClient.keys.set('/through', 'w1');

    expect(discovery).toBeNull();
    await fixture.everywhere('/through', 'w1');
    const counts = await fixture.expectNothingLost(workload);
    expect(counts.unknown + counts.notTaken, workload.failures.join('; ')).toBe(0);
  });

  it('exports its data under load, and a new member can start from the export', async () => {
    await using fixture = await World.share(usual(runtime));
    const sourceClient = await fixture.client();
    await sourceClient.keys.set('/kept/_hidden', 'too', { ttl: 3_000 });
    const workload = await fixture.load();
    await workload.progress(50, 10_000);
    const lastIndex = (await sourceClient.keys.set('/kept/last', runtime)).node.modifiedIndex;
    const exportDir = join(fixture.home, `data-${runtime}`);

    await fixture.cluster.exportData({ folder: exportDir, store: 'corral' }, process.env);
    await workload.halt();
    const url = await member(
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
    await using fixture = await World.share(usual(runtime));
    const workload = await fixture.load(['n1', 'w1']);

    const newWorker = await fixture.cluster.addNode('worker');
    const workerClient = await fixture.client([newWorker]);
    await workerClient.keys.set('/through', newWorker);
    await fixture.cluster.removeNode(newWorker);
    await workload.progress(50, 10_000);
    await workload.halt();

    await fixture.everywhere('/through', newWorker);
    await fixture.expectNothingLost(workload);
  });

  // packages/cluster/test/nodes/process/dev-code.slow.test.ts covers the process runtime.
  it.runIf(runtime === 'docker')(
    'deploys a modified discovery service and reverts it',
    async () => {
      await using fixture = await World.share(usual(runtime));
      using tree = new TreeCopy();
      const component = findComponent('discovery-service');
      const file = 'packages/discovery-service/src/routes.ts';
      tree.edit(file, "healthy ? 'OK'", "healthy ? 'changed'");
      const { text } = await buildComponent(component, tree.folder);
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
    await using fixture = await World.share(usual(runtime));
    using tree = new TreeCopy();
    const originalLeader = await fixture.leader();
    // Each client of this workload knows all members.
    const workload = await fixture.load();
    await workload.progress(30, 10_000);
    tree.edit('packages/kv-raft/src/config/version.ts', `'3.6.14'`, `'3.6.77'`);

    const { nodes, hash } = await putStore(fixture, tree);
    await workload.progress(30, 10_000);
    await workload.halt();

    expect(nodes.at(-1)?.node).toBe(originalLeader.name);
    expect(await versions(fixture)).toEqual(
      Object.fromEntries(['n1', 'n2', 'n3', 'w1'].map((name) => [name, '3.6.77'])),
    );
    const status = await fixture.cluster.status();
    expect(status.state).toBe('healthy');
    expect(status.nodes.map(({ dev }) => dev)).toEqual(Array(4).fill({ etcd2: hash }));
    const counts = await fixture.expectNothingLost(workload);
    expect([counts.notTaken, counts.unknown], workload.failures.join('\n')).toEqual([0, 0]);
  });
});
