// Tests faults whose behavior may differ between the process and Docker runtimes. The tests share
// one cluster per runtime, because booting takes longer than most tests. Faults that do not depend
// on the runtime are tested in ../failover and ../store.
import { mkdtempSync, readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildComponent, findComponent } from '@corral/cluster/dev';
import { EtcdClient } from '@corral/etcd-client';
import { sharedTest } from 'corral/vitest';
import { describe, expect, onTestFinished } from 'vitest';
import { deployStore, fetchVersions } from '../../support/deploy-store.js';
import { startMember } from '../../support/servers.js';
import { TreeCopy } from '../../support/tree-copy.js';
import { describeEachRuntime } from '../../support/each-runtime.js';
import {
  centralNodeNames,
  createClient,
  expectNoDataLoss,
  expectReplicated,
  killMember,
  startWorkload,
} from '../../support/helpers.js';
import { defineContainerLifecycleTests } from './container-lifecycle.js';
import { defineContainerLinkTests } from './container-links.js';
import { fastRestartSpec } from './fast-restart.js';

// vitest accepts a file's fixtures only outside `describe`.
const sharedTests = {
  process: sharedTest.extend('spec', { scope: 'file' }, fastRestartSpec('process')),
  docker: sharedTest.extend('spec', { scope: 'file' }, fastRestartSpec('docker')),
};

describeEachRuntime('a cluster on the %s runtime', (runtime) => {
  const it = sharedTests[runtime];
  // Otherwise the cluster would keep running beside that of the next runtime.
  it.afterAll(({ booted }) => booted.down());

  describe.runIf(runtime === 'docker')('link faults', () => defineContainerLinkTests(it));
  describe.runIf(runtime === 'docker')('container lifecycle', () =>
    defineContainerLifecycleTests(it),
  );

  it("restarts the leader's killed etcd process while the followers keep serving", async ({
    cluster,
  }) => {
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

  it('keeps serving through the majority when the leader is isolated', async ({ cluster }) => {
    const [leader = '', ...followers] = centralNodeNames(await cluster.status());
    const workload = await startWorkload(cluster, followers);
    await workload.progress(30, 10_000);

    await cluster.isolate(leader);
    await workload.progress(60, 10_000);
    await cluster.waitFor.until('the old leader to step down', (status) =>
      status.nodes.find((node) => node.name === leader)?.raft?.role === 'leader' ? undefined : true,
    );
    await using isolatedClient = await createClient(cluster, [leader], 1_500);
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
    cluster,
  }) => {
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
    await using workerClient = await createClient(cluster, ['w1']);
    await workerClient.keys.set('/through', 'w1');

    expect(discovery).toBeNull();
    await expectReplicated(cluster, '/through', 'w1');
    const counts = await expectNoDataLoss(workload);
    expect(counts.unknown + counts.notTaken, workload.failures.join('; ')).toBe(0);
  });

  it('exports its data while under load, and a new member can start from the export', async ({
    cluster,
  }) => {
    await using sourceClient = await createClient(cluster);
    await sourceClient.keys.set('/kept/_hidden', 'too', { ttl: 3_000 });
    const workload = await startWorkload(cluster);
    await workload.progress(50, 10_000);
    const lastIndex = (await sourceClient.keys.set('/kept/last', runtime)).node.modifiedIndex;
    const dir = mkdtempSync(join(tmpdir(), 'corral-export-'));
    onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
    const exportDir = join(dir, 'data');

    await cluster.exportData({ folder: exportDir, store: 'corral' }, process.env);
    await workload.halt();
    const url = await startMember(join(dir, 'new'), '--initial-data', exportDir, '--enable-v3');

    const importedClient = new EtcdClient({ endpoints: [url], timeoutMs: 10_000 });
    const lastKey = await importedClient.keys.get('/kept/last', { quorum: true });
    const hiddenKey = await importedClient.keys.get('/kept/_hidden');
    expect([lastKey.node.value, lastKey.node.modifiedIndex, hiddenKey.node.value]).toEqual([
      runtime,
      lastIndex,
      'too',
    ]);
    expect(statSync(exportDir).mode & 0o777).toBe(0o700);
    expect(readdirSync(dir).filter((name) => name.includes('.part-'))).toEqual([]);
  });

  it('adds and removes a worker under load', async ({ cluster }) => {
    const workload = await startWorkload(cluster, ['n1', 'w1']);

    const newWorker = await cluster.addNode('worker');
    await using workerClient = await createClient(cluster, [newWorker]);
    await workerClient.keys.set('/through', newWorker);
    await cluster.removeNode(newWorker);
    await workload.progress(50, 10_000);
    await workload.halt();

    await expectReplicated(cluster, '/through', newWorker);
    const counts = await expectNoDataLoss(workload);
    expect(counts.unknown + counts.notTaken, workload.failures.join('; ')).toBe(0);
  });

  it('resolves a node until it is removed, also on a node that was paused when it was added', async ({
    cluster,
  }) => {
    const lookUp = async (node: string, key: string): Promise<readonly string[]> =>
      (await cluster.exec(node, ['getent', 'hosts', key])).stdout.split(/\s+/, 2);
    await cluster.inject({ kind: 'pause', node: 'w1' });
    const name = await cluster.addNode('worker');
    await cluster.heal();
    const { nodes } = await cluster.status();
    const address = nodes.find((node) => node.name === name)?.address ?? '';
    await cluster.inject({ kind: 'kill', node: name });

    if (runtime === 'process') {
      // `exec` rewrites the hosts file of a process node, so first check what its units see.
      const root = nodes.find((node) => node.name === 'w1')?.root ?? '';
      expect(readFileSync(join(root, 'etc', 'hosts'), 'utf8')).toContain(`${address} ${name}\n`);
    }
    for (const node of ['n1', 'w1']) {
      expect(await lookUp(node, name), node).toEqual([address, name]);
      expect(await lookUp(node, address), node).toEqual([address, name]);
    }
    await cluster.removeNode(name);
    // A lookup would now go to the host's name servers, so read the records instead.
    const path = runtime === 'docker' ? '/etc/corral/dns-hosts' : '/etc/hosts';
    expect((await cluster.exec('w1', ['grep', '-cw', name, path])).stdout).toBe('0\n');
  });

  // containers.gate.test.ts stops and starts a cluster of containers.
  it.runIf(runtime === 'process')(
    'keeps members and data when the cluster is stopped and started',
    async ({ cluster }) => {
      const workload = await startWorkload(cluster, ['n1', 'w1']);
      await workload.progress(30, 10_000);
      await workload.halt();
      const before = await cluster.status();

      await cluster.stop();
      await cluster.start();
      await cluster.waitFor.healthy({ within: '20s' });

      const after = await cluster.status();
      const listMemberIds = (status: typeof after): unknown =>
        status.nodes.map((node) => node.memberId);
      expect(listMemberIds(after)).toEqual(listMemberIds(before));
      await expectNoDataLoss(workload);
    },
  );

  // This test is Docker-only because packages/harness/cluster/test/nodes/process/dev-code.gate.test.ts
  // covers the process runtime.
  it.runIf(runtime === 'docker')(
    'deploys a modified discovery service and reverts it',
    async ({ cluster }) => {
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

  // This test comes last, because a reset does not revert the modified build.
  it('rolls out a modified etcd build without failing a client request', async ({ cluster }) => {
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
