// Tests replication to every member, and reads, writes and watches through the workers' proxies.
import { describe, expect } from 'vitest';
import { it } from '../../support/fixtures.js';
import {
  createClient,
  expectNoDataLoss,
  expectReplicated,
  startWorkload,
} from '../../support/helpers.js';

describe('replication', () => {
  it("delivers each write once and in order to a watch on a worker's proxy", async ({
    sharedCluster,
  }) => {
    const cluster = await sharedCluster({ workers: 1 });
    const reader = await createClient(cluster, ['w1']);
    const events = reader.watch('/watched', { recursive: true, waitIndex: 1 });
    const workload = await startWorkload(cluster, ['n1', 'n2', 'n3'], {
      directory: '/watched',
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
    await expectNoDataLoss(workload);
  });

  it('makes a value written through any node readable on every member and worker', async ({
    sharedCluster,
  }) => {
    const cluster = await sharedCluster({ workers: 1 });
    const { nodes } = await cluster.status();
    const workload = await startWorkload(
      cluster,
      nodes.map((node) => node.name),
    );

    for (const node of nodes) {
      const client = await createClient(cluster, [node.name]);
      await client.keys.set(`/from/${node.name}`, node.name);
    }

    const workers = nodes.filter((node) => node.role === 'worker');
    const readers = await Promise.all(workers.map(({ name }) => createClient(cluster, [name])));
    for (const writer of nodes) {
      await expectReplicated(cluster, `/from/${writer.name}`, writer.name);
      for (const reader of readers) {
        const response = await reader.keys.get(`/from/${writer.name}`, { quorum: true });
        expect(response.node.value).toBe(writer.name);
      }
    }
    await workload.progress(50, 10_000);
    await workload.halt();
    const counts = await expectNoDataLoss(workload);
    expect(counts.unknown + counts.notTaken, workload.failures.join('; ')).toBe(0);
  });
});
