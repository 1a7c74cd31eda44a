// Tests adding, removing and restarting members, and discovery with more nodes than the cluster size.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect } from 'vitest';
import { it } from '../../support/fixtures.js';
import { createClient, expectNoDataLoss, startWorkload } from '../../support/helpers.js';

/**
 * The cloud-config for all five nodes. Nodes that register with discovery after the cluster is full
 * become proxies.
 */
const file = join(import.meta.dirname, '../../../examples/article/central.yaml');
const config = { file, text: readFileSync(file, 'utf8') };
const threeMemberDiscovery = { cloudConfigs: { central: config, worker: config } };

describe('membership', () => {
  it('turns two of five nodes into proxies when the discovery size is 3', async ({
    sharedCluster,
  }) => {
    const cluster = await sharedCluster(threeMemberDiscovery);
    const workload = await startWorkload(cluster, ['w1', 'w2', 'n1']);
    await workload.progress(60, 10_000);
    await workload.halt();

    for (const name of ['w1', 'w2']) {
      const status = await cluster.status();
      const [url = ''] = status.nodes.find((node) => node.name === name)?.clientUrls ?? [];
      const response = await fetch(`${url}/v2/config/local/proxy`);
      const { endpoints } = (await response.json()) as { readonly endpoints: readonly string[] };
      const hosts = new Set(endpoints.map((endpoint) => new URL(endpoint).hostname));
      expect(hosts.size).toBe(3);
    }
    const client = await createClient(cluster, ['n1']);
    expect((await client.members.list()).length).toBe(3);
    await expectNoDataLoss(workload);
  });

  it('keeps acknowledged writes and member IDs when all nodes are killed and restarted', async ({
    sharedCluster,
  }) => {
    const cluster = await sharedCluster(threeMemberDiscovery);
    const before = await cluster.status();
    const workload = await startWorkload(cluster, ['n1', 'n2', 'n3', 'w1']);
    await workload.progress(60, 15_000);

    await Promise.all(before.nodes.map((node) => cluster.kill(node.name)));
    await workload.halt();
    await cluster.heal();
    await cluster.waitFor.healthy({ within: '20s' });

    const after = await cluster.status();
    const listMemberIds = (status: typeof after): unknown =>
      status.nodes.map((node) => [node.name, node.memberId]);
    expect(listMemberIds(after)).toEqual(listMemberIds(before));
    await expectNoDataLoss(workload);
  });

  it('keeps members and data when the cluster is stopped and started', async ({
    sharedCluster,
  }) => {
    const cluster = await sharedCluster(threeMemberDiscovery);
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
  });

  it('completes every client write while members are added, replaced and removed', async ({
    bootCluster,
  }) => {
    const cluster = await bootCluster({ central: 1, workers: 0 });
    // Send only writes, because they wait for a leader. A read could time out, because it splits
    // its timeout among all endpoints, including those of removed members.
    const workload = await startWorkload(cluster, undefined, { mix: { set: 1 } });
    await workload.progress(30, 10_000);
    // Clients never forget an endpoint that they have learned, even after its member is removed.
    const grow = async (): Promise<void> => {
      await cluster.addNode('central');
      await workload.learn();
      await workload.progress(20, 10_000);
    };
    const shrink = async (name: string): Promise<void> => {
      await cluster.removeNode(name);
      await workload.progress(20, 10_000);
    };

    for (let size = 1; size < 3; size += 1) await grow();
    const namesAfterGrowth = (await cluster.status()).nodes.map(({ name }) => name);
    // Replace a follower and the leader. Then remove the current leader until one member is left.
    await shrink((await cluster.resolve('follower')).name);
    await grow();
    await shrink((await cluster.waitFor.leader()).name);
    await grow();
    for (let size = 3; size > 1; size -= 1) await shrink((await cluster.waitFor.leader()).name);
    await workload.halt();

    const { nodes, state } = await cluster.status();
    expect(namesAfterGrowth).toHaveLength(3);
    expect([nodes.length, state]).toEqual([1, 'healthy']);
    const counts = await expectNoDataLoss(workload);
    expect(counts.unknown + counts.notTaken, workload.failures.join('; ')).toBe(0);
  });
});
