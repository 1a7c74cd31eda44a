// Tests replication to every member, reads and writes through the workers' proxies, and a proxy's
// tracking of membership changes.
import { describe, expect, it } from 'vitest';
import { World } from '../../support/world.js';

describe('replication', () => {
  it('delivers every write once and in order to a watch through a worker', async () => {
    await using fixture = await World.share({ workers: 1 });
    const reader = await fixture.client(['w1']);
    const events = reader.watch('/heard', { recursive: true, waitIndex: 1 });
    const workload = await fixture.load(['n1', 'n2', 'n3'], {
      directory: '/heard',
      mix: { set: 1 },
    });
    await workload.progress(60, 10_000);
    await workload.halt();

    const eventIndexes: number[] = [];
    while (eventIndexes.length < workload.counts.acknowledged) {
      const { value } = await events.next();
      eventIndexes.push(value?.node.modifiedIndex ?? 0);
    }
    await events.return();

    expect(eventIndexes).toEqual([...new Set(eventIndexes)].sort((a, b) => a - b));
    await fixture.expectNothingLost(workload);
  });

  it('makes a write through any node readable on every member and worker', async () => {
    await using fixture = await World.share({ workers: 1 });
    const { nodes } = await fixture.cluster.status();
    const workload = await fixture.load(nodes.map((node) => node.name));

    for (const node of nodes) {
      const client = await fixture.client([node.name]);
      await client.keys.set(`/from/${node.name}`, node.name);
    }

    const workers = nodes.filter((node) => node.role === 'worker');
    const readers = await Promise.all(workers.map(({ name }) => fixture.client([name])));
    for (const writer of nodes) {
      await fixture.everywhere(`/from/${writer.name}`, writer.name);
      for (const reader of readers) {
        const response = await reader.keys.get(`/from/${writer.name}`, { quorum: true });
        expect(response.node.value).toBe(writer.name);
      }
    }
    await workload.progress(50, 10_000);
    await workload.halt();
    const counts = await fixture.expectNothingLost(workload);
    expect(counts.unknown + counts.notTaken, workload.failures.join('; ')).toBe(0);
  });

  it("keeps a worker's proxy working as members are added and removed", async () => {
    await using fixture = await World.share({ workers: 1 });
    const workload = await fixture.load(['w1', 'w1']);

    const newMember = await fixture.cluster.addNode('central');
    await fixture.until(
      (status) =>
        status.nodes.find((node) => node.name === newMember)?.raft != null ? true : undefined,
      'the new member',
    );
    for (const name of ['n1', 'n2']) await fixture.cluster.removeNode(name);

    await workload.progress(30, 10_000);
    await workload.halt();

    const client = await fixture.client(['w1']);
    await client.keys.set('/after', 'moved');
    await fixture.everywhere('/after', 'moved');
    await fixture.expectNothingLost(workload);
  });
});
