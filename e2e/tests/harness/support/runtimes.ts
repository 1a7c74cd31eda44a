// The tests that runtimes.test.ts and runtimes.nightly.test.ts run on different runtimes.
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RuntimeKind } from '@corral/cluster';
import { EtcdClient } from '@corral/etcd-client';
import type { sharedTest } from 'corral/vitest';
import { expect, onTestFinished } from 'vitest';
import { deployStore, fetchVersions } from '../../../support/deploy-store.js';
import { startMember } from '../../../support/servers.js';
import { TreeCopy } from '../../../support/tree-copy.js';
import {
  createClient,
  expectNoDataLoss,
  expectReplicated,
  killMember,
  startWorkload,
} from '../../../support/helpers.js';

/** Defines the tests of a cluster under client load. Call it last, because they leave a modified etcd build. */
export function defineWorkloadTests(it: typeof sharedTest, runtime: RuntimeKind): void {
  it("restarts the leader's killed etcd process while the followers keep serving", async ({
    cluster,
  }) => {
    const { leader: name, followers } = await cluster.waitFor.roles();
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
    const { leader, followers } = await cluster.waitFor.roles();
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

  // This test comes last, because a reset does not revert the modified build.
  it('rolls out a modified etcd build without failing a client request', async ({ cluster }) => {
    using tree = new TreeCopy();
    // Each client of this workload knows all members, so it can fail over when one restarts.
    const workload = await startWorkload(cluster);
    await workload.progress(30, 10_000);
    tree.edit('packages/kv-raft/src/config/version.ts', `'3.6.14'`, `'3.6.77'`);

    const { hash } = await deployStore(cluster, tree);
    await workload.progress(30, 10_000);
    await workload.halt();

    expect(await fetchVersions(cluster)).toEqual(
      Object.fromEntries(['n1', 'n2', 'n3', 'w1'].map((name) => [name, '3.6.77'])),
    );
    const status = await cluster.status();
    expect(status.state).toBe('healthy');
    expect(status.nodes.map(({ dev }) => dev)).toEqual(Array(4).fill({ etcd2: hash }));
    const counts = await expectNoDataLoss(workload);
    expect([counts.notTaken, counts.unknown], workload.failures.join('\n')).toEqual([0, 0]);
  });
}
