// Tests faults whose behavior may differ between the process and Docker runtimes. The tests share
// one cluster per runtime, because booting takes longer than most tests. Faults that do not depend
// on the runtime are tested in ../failover and ../store.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildComponent, findComponent } from '@corral/cluster/dev';
import { sharedTest } from 'corral/vitest';
import { describe, expect } from 'vitest';
import { TreeCopy } from '../../support/tree-copy.js';
import { describeEachRuntime } from '../../support/each-runtime.js';
import { expectNoDataLoss, startWorkload } from '../../support/helpers.js';
import { defineContainerLifecycleTests } from './container-lifecycle.js';
import { defineContainerLinkTests } from './container-links.js';
import { fastRestartSpec } from './fast-restart.js';
import { defineWorkloadTests } from './support/runtimes.js';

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

  // runtimes.nightly.test.ts runs these tests in containers.
  if (runtime === 'process') defineWorkloadTests(it, runtime);
});
