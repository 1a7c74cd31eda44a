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
    await using world = await World.share(usual(runtime));
    const { memberId } = await world.leader();
    const [leader = '', ...followers] = centralNames(await world.cluster.status());
    const load = await world.load([...followers, 'w1']);
    await load.progress(50, 10_000);

    await world.cluster.kill(leader);
    await load.progress(100, 10_000);
    const next = await world.leader({ not: leader });
    await world.cluster.heal();
    await world.healthy();
    await load.progress(20, 10_000);
    await load.halt();

    expect(next.name).not.toBe(leader);
    expect((await world.cluster.resolve(leader)).memberId).toBe(memberId);
    await world.expectNothingLost(load);
  });

  it("keeps serving and restarts etcd when the leader's etcd process is killed", async () => {
    await using world = await World.share(usual(runtime));
    const { name } = await world.leader();
    const [, ...followers] = centralNames(await world.cluster.status());
    const load = await world.load(followers);
    await load.progress(30, 10_000);

    await world.killStore(name);
    await load.progress(60, 10_000);
    const next = await world.leader({ not: name });
    await world.until(
      (status) => status.nodes.find((node) => node.name === name && node.raft !== null),
      'etcd to restart',
      30_000,
    );
    await load.halt();

    expect(next.name).not.toBe(name);
    await world.expectNothingLost(load);
  });

  it('keeps serving while an isolated leader steps down and rejects writes', async () => {
    await using world = await World.share(usual(runtime));
    const [leader = '', ...followers] = centralNames(await world.cluster.status());
    const load = await world.load(followers);
    await load.progress(30, 10_000);

    await world.cluster.isolate(leader);
    await load.progress(60, 10_000);
    await world.until(
      (status) =>
        status.nodes.find((node) => node.name === leader)?.raft?.role === 'leader'
          ? undefined
          : true,
      'the old leader to step down',
    );
    const alone = await world.client([leader], 1_500);
    const refused = await alone.keys.set('/alone', 'x').catch((error: unknown) => error);
    await world.cluster.heal();
    await world.healthy();
    await load.halt();

    expect(refused).toBeInstanceOf(Error);
    await world.expectNothingLost(load);
  });

  it('restarts the leader and a worker without discovery and without failed requests', async () => {
    await using world = await World.share(usual(runtime));
    const { name: leader } = await world.leader();
    const load = await world.load();
    await load.progress(50, 10_000);

    await world.cluster.inject({ kind: 'discovery' });
    const { discovery } = await world.cluster.status();
    for (const name of [leader, 'w1']) {
      await world.cluster.act(name, 'restart');
      await world.healthy();
      await load.progress(30, 10_000);
    }
    await load.halt();
    const through = await world.client(['w1']);
    await through.keys.set('/through', 'w1');

    expect(discovery).toBeNull();
    await world.everywhere('/through', 'w1');
    const check = await world.expectNothingLost(load);
    expect(check.unknown + check.notTaken, load.failures.join('; ')).toBe(0);
  });

  it('exports its data under load, and a new member can start from the export', async () => {
    await using world = await World.share(usual(runtime));
    const before = await world.client();
    await before.keys.set('/kept/_hidden', 'too', { ttl: 3_000 });
    const load = await world.load();
    await load.progress(50, 10_000);
    const last = (await before.keys.set('/kept/last', runtime)).node.modifiedIndex;
    const folder = join(world.home, `data-${runtime}`);

    await world.cluster.exportData({ folder, store: 'corral' }, process.env);
    await load.halt();
    const url = await member(
      join(world.home, `new-${runtime}`),
      '--initial-data',
      folder,
      '--enable-v3',
    );

    const after = new EtcdClient({ endpoints: [url], timeoutMs: 10_000 });
    const kept = await after.keys.get('/kept/last', { quorum: true });
    const hidden = await after.keys.get('/kept/_hidden');
    expect([kept.node.value, kept.node.modifiedIndex, hidden.node.value]).toEqual([
      runtime,
      last,
      'too',
    ]);
    expect(statSync(folder).mode & 0o777).toBe(0o700);
    expect(readdirSync(world.home).filter((name) => name.includes('.part-'))).toEqual([]);
  });

  it('adds and removes a worker under load', async () => {
    await using world = await World.share(usual(runtime));
    const load = await world.load(['n1', 'w1']);

    const added = await world.cluster.addNode('worker');
    const through = await world.client([added]);
    await through.keys.set('/through', added);
    await world.cluster.removeNode(added);
    await load.progress(50, 10_000);
    await load.halt();

    await world.everywhere('/through', added);
    await world.expectNothingLost(load);
  });

  // packages/cluster/test/nodes/process/dev-code.slow.test.ts covers the process runtime.
  it.runIf(runtime === 'docker')(
    'deploys a modified discovery service and reverts it',
    async () => {
      await using world = await World.share(usual(runtime));
      using tree = new TreeCopy();
      const component = findComponent('discovery-service');
      const file = 'packages/discovery-service/src/routes.ts';
      tree.edit(file, "healthy ? 'OK'", "healthy ? 'changed'");
      const { text } = await buildComponent(component, tree.folder);
      const health = async (): Promise<string> => {
        const { discovery } = await world.cluster.status();
        return (await fetch(`${discovery?.url ?? ''}/health`)).text();
      };

      const before = await health();
      await world.cluster.dev({ component: component.name, text });
      const changed = await health();
      await world.cluster.dev({ component: component.name, text: undefined });

      expect([before, changed, await health()]).toEqual(['OK', 'changed', 'OK']);
    },
  );

  it('rolls out a modified store without failing a client request', async () => {
    await using world = await World.share(usual(runtime));
    using tree = new TreeCopy();
    const before = await world.leader();
    // Each client of this workload knows all members.
    const load = await world.load();
    await load.progress(30, 10_000);
    tree.edit('packages/kv-raft/src/config/version.ts', `'3.6.14'`, `'3.6.77'`);

    const { nodes, hash } = await putStore(world, tree);
    await load.progress(30, 10_000);
    await load.halt();

    expect(nodes.at(-1)?.node).toBe(before.name);
    expect(await versions(world)).toEqual(
      Object.fromEntries(['n1', 'n2', 'n3', 'w1'].map((name) => [name, '3.6.77'])),
    );
    const status = await world.cluster.status();
    expect(status.state).toBe('healthy');
    expect(status.nodes.map(({ dev }) => dev)).toEqual(Array(4).fill({ etcd2: hash }));
    const check = await world.expectNothingLost(load);
    expect([check.notTaken, check.unknown], load.failures.join('\n')).toEqual([0, 0]);
  });
});
