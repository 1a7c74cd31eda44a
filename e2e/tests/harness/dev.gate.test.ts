// Tests replacing the etcd server's code in a running cluster, with a modified build or with an
// earlier release.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { buildComponent, findComponent } from '@corral/cluster/dev';
import { test } from 'corral/vitest';
import { describe, expect } from 'vitest';
import { deployStore, fetchVersions } from '../../support/deploy-store.js';
import { TreeCopy } from '../../support/tree-copy.js';
import { expectNoDataLoss, startWorkload } from '../../support/helpers.js';

const component = 'kv-raft';
const repoRoot = join(import.meta.dirname, '../../..');
const releasedBundle = join(repoRoot, 'e2e/corpus/released/697853d-etcd2.mjs.gz');

// The tests do not share a cluster, because the old release cannot read v3 data that another test wrote.
const it = test.extend('spec', { runtime: 'process', workers: 1, failover: 'quick' });

describe('Cluster.dev', () => {
  it('keeps a modified build on one node across a restart, until it is reverted', async ({
    cluster,
  }) => {
    using tree = new TreeCopy();
    tree.edit('packages/kv-raft/src/config/version.ts', `'3.6.14'`, `'3.6.77'`);
    const follower = (await cluster.resolve('follower')).name;

    await deployStore(cluster, tree, [follower]);
    const versionsBeforeRestart = await fetchVersions(cluster);
    await cluster.act(follower, 'restart');
    await cluster.waitFor.healthy({ within: '20s' });
    const versionsAfterRestart = await fetchVersions(cluster);
    await cluster.dev({ component, text: undefined });

    const otherMembers = ['n1', 'n2', 'n3'].filter((name) => name !== follower);
    for (const versionByNode of [versionsBeforeRestart, versionsAfterRestart]) {
      expect(versionByNode[follower]).toBe('3.6.77');
      expect(otherMembers.map((name) => versionByNode[name])).toEqual(['3.6.14', '3.6.14']);
    }
    expect(new Set(Object.values(await fetchVersions(cluster)))).toEqual(new Set(['3.6.14']));
  });

  it('upgrades from release 697853d to this version without losing a write', async ({
    cluster,
  }) => {
    await cluster.dev({ component, text: gunzipSync(readFileSync(releasedBundle)).toString() });
    const workload = await startWorkload(cluster);
    await workload.progress(50);
    const follower = (await cluster.resolve('follower')).name;
    const { text } = await buildComponent(findComponent(component), repoRoot);

    await cluster.dev({ component, text, nodes: [follower] });
    const deployedBuilds = (await cluster.status()).nodes.map(({ dev }) => dev['etcd2']);
    await workload.progress(50);
    // Switch all nodes to the current version. The rollout starts under a leader that runs the old
    // release, and the next leader may run either version.
    await cluster.dev({ component, text: undefined });
    await workload.progress(50);
    await workload.halt();

    expect(new Set(deployedBuilds).size).toBe(2);
    const { state, nodes } = await cluster.status();
    expect([state, ...nodes.map(({ dev }) => dev)]).toEqual(['healthy', {}, {}, {}, {}]);
    const counts = await expectNoDataLoss(workload);
    // Only writes that definitely failed (`notTaken`) count as errors. An unknown outcome is
    // allowed, because the old release closes its connections 100 ms after it is told to stop, when
    // a write may still be in flight.
    expect(counts.notTaken, workload.failures.join('\n')).toBe(0);
  });
});
