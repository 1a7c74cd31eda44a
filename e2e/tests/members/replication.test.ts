// Tests replication to every member, reads and writes through the workers' proxies, and a proxy's
// tracking of membership changes.
import { describe, expect, it } from 'vitest';
import { World } from '../../support/world.js';

describe('replication', () => {
  it('delivers every write once and in order to a watch through a worker', async () => {
    await using world = await World.share({ workers: 1 });
    const reader = await world.client(['w1']);
    const events = reader.watch('/heard', { recursive: true, waitIndex: 1 });
    const load = await world.load(['n1', 'n2', 'n3'], { directory: '/heard', mix: { set: 1 } });
    await load.progress(60, 10_000);
    await load.halt();

    const heard: number[] = [];
    while (heard.length < load.counts.acknowledged) {
      const { value } = await events.next();
      heard.push(value?.node.modifiedIndex ?? 0);
    }
    await events.return();

    expect(heard).toEqual([...new Set(heard)].sort((a, b) => a - b));
    await world.expectNothingLost(load);
  });

  it('makes a write through any node readable on every member and worker', async () => {
    await using world = await World.share({ workers: 1 });
    const { nodes } = await world.cluster.status();
    const load = await world.load(nodes.map((node) => node.name));

    for (const node of nodes) {
      const client = await world.client([node.name]);
      await client.keys.set(`/from/${node.name}`, node.name);
    }

    const workers = nodes.filter((node) => node.role === 'worker');
    const readers = await Promise.all(workers.map(({ name }) => world.client([name])));
    for (const writer of nodes) {
      await world.everywhere(`/from/${writer.name}`, writer.name);
      for (const reader of readers) {
        const got = await reader.keys.get(`/from/${writer.name}`, { quorum: true });
        expect(got.node.value).toBe(writer.name);
      }
    }
    await load.progress(50, 10_000);
    await load.halt();
    const check = await world.expectNothingLost(load);
    expect(check.unknown + check.notTaken, load.failures.join('; ')).toBe(0);
  });

  it("keeps a worker's proxy working as members are added and removed", async () => {
    await using world = await World.share({ workers: 1 });
    const load = await world.load(['w1', 'w1']);

    const added = await world.cluster.addNode('central');
    await world.until(
      (status) =>
        status.nodes.find((node) => node.name === added)?.raft != null ? true : undefined,
      'the new member',
    );
    for (const name of ['n1', 'n2']) await world.cluster.removeNode(name);

    await load.progress(30, 10_000);
    await load.halt();

    const client = await world.client(['w1']);
    await client.keys.set('/after', 'moved');
    await world.everywhere('/after', 'moved');
    await world.expectNothingLost(load);
  });
});
