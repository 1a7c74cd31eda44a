// Tests replication to every member, reads and writes through the workers' proxies, and a proxy's
// tracking of membership changes.
import { describe, expect, it } from 'vitest';
import { ClusterFixture } from '../../support/cluster-fixture.js';

describe('replication', () => {
  it('delivers every write once and in order to a watch through a worker', async () => {
    await using fixture = await ClusterFixture.acquire({ workers: 1 });
    const reader = await fixture.createClient(['w1']);
    const events = reader.watch('/heard', { recursive: true, waitIndex: 1 });
    const workload = await fixture.startWorkload(['n1', 'n2', 'n3'], {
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
    await fixture.expectNoDataLoss(workload);
  });

  it('makes a write through any node readable on every member and worker', async () => {
    await using fixture = await ClusterFixture.acquire({ workers: 1 });
    const { nodes } = await fixture.cluster.status();
    const workload = await fixture.startWorkload(nodes.map((node) => node.name));

    for (const node of nodes) {
      const client = await fixture.createClient([node.name]);
      await client.keys.set(`/from/${node.name}`, node.name);
    }

    const workers = nodes.filter((node) => node.role === 'worker');
    const readers = await Promise.all(workers.map(({ name }) => fixture.createClient([name])));
    for (const writer of nodes) {
      await fixture.waitForReplication(`/from/${writer.name}`, writer.name);
      for (const reader of readers) {
        const response = await reader.keys.get(`/from/${writer.name}`, { quorum: true });
        expect(response.node.value).toBe(writer.name);
      }
    }
    await workload.progress(50, 10_000);
    await workload.halt();
    const counts = await fixture.expectNoDataLoss(workload);
    expect(counts.unknown + counts.notTaken, workload.failures.join('; ')).toBe(0);
  });

  it("keeps a worker's proxy working as members are added and removed", async () => {
    await using fixture = await ClusterFixture.acquire({ workers: 1 });
    const workload = await fixture.startWorkload(['w1', 'w1']);

    const newMember = await fixture.cluster.addNode('central');
    await fixture.waitUntil(
      (status) =>
        status.nodes.find((node) => node.name === newMember)?.raft != null ? true : undefined,
      'the new member',
    );
    for (const name of ['n1', 'n2']) await fixture.cluster.removeNode(name);

    await workload.progress(30, 10_000);
    await workload.halt();

    const client = await fixture.createClient(['w1']);
    await client.keys.set('/after', 'moved');
    await fixture.waitForReplication('/after', 'moved');
    await fixture.expectNoDataLoss(workload);
  });
});
