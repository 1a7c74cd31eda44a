// Tests adding, removing and restarting members, and discovery with more nodes than the cluster size.
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, expect } from 'vitest';
import { it } from '../../support/fixtures.js';
import {
  centralNodeNames,
  createClient,
  expectNoDataLoss,
  expectReplicated,
  startWorkload,
} from '../../support/helpers.js';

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

  it('sends a snapshot to a follower that fell behind the compacted log', async ({
    bootCluster,
  }) => {
    const central = {
      file: 'small-snapshots.yaml',
      text: `#cloud-config

coreos:
  etcd2:
    discovery: https://discovery.etcd.io/small-snapshots
    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://$private_ipv4:2379
    listen-peer-urls: http://$private_ipv4:2380
    snapshot-count: 200
`,
    };
    const cluster = await bootCluster({ workers: 0, cloudConfigs: { central } });
    const [leader = '', liveFollower = '', laggingFollower = ''] = centralNodeNames(
      await cluster.status(),
    );
    await cluster.kill(laggingFollower);
    const workload = await startWorkload(cluster, [leader, liveFollower]);
    await workload.progress(20, 10_000);
    const { clientUrls } = await cluster.resolve(leader);

    // Force log compaction by writing more than `snapshot-count` plus the 5,000 entries that are
    // kept after a snapshot. This is fast because concurrent writes share one disk sync.
    const acceptedCounts = await Promise.all(
      Array.from({ length: 40 }, () => pipelineWrites(clientUrls[0] ?? '', 150)),
    );
    await workload.halt();
    await cluster.heal();
    await cluster.waitFor.healthy({ within: '30s' });

    const client = await createClient(cluster, [leader]);
    await client.keys.set('/last', 'entry');
    await expectReplicated(cluster, '/last', 'entry');
    const node = await cluster.resolve(laggingFollower);
    const log = cluster.access(node, process.env).log({ unit: 'etcd2.service', follow: false });
    const lines = (await log.more()).map(({ text }) => text);
    log.close();
    expect(acceptedCounts.reduce((sum, count) => sum + count)).toBe(6_000);
    expect(lines.join('\n')).toContain('restored snapshot of the leader');
    await expectNoDataLoss(workload);
  });
});

/** Sends `count` writes on one connection, and returns how many succeeded. */
async function pipelineWrites(url: string, count: number): Promise<number> {
  const { hostname, port } = new URL(url);
  const socket = connect(Number(port), hostname);
  const request = 'PUT /v2/keys/many?value=x HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n';
  socket.write(`${request}\r\n`.repeat(count - 1) + `${request}Connection: close\r\n\r\n`);
  return (await text(socket)).match(/^HTTP\/1\.1 20[01]/gm)?.length ?? 0;
}
