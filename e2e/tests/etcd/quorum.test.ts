// Tests quorum behavior under partitions, the loss of a majority, a paused leader and the loss of
// two of five members.
import { findWriteGaps } from '@corral/checker';
import type { ClusterStatus } from '@corral/cluster';
import { describe, expect, it } from 'vitest';
import { ClusterFixture, centralNodeNames } from '../../support/cluster-fixture.js';

function commitIndexOf(status: ClusterStatus, name: string): number {
  return status.nodes.find((node) => node.name === name)?.raft?.commit ?? Infinity;
}

describe('quorum', () => {
  it('lets a partitioned follower catch up after the partition heals', async () => {
    await using fixture = await ClusterFixture.acquire({ workers: 0 });
    const [leader = '', follower1 = '', follower2 = ''] = centralNodeNames(
      await fixture.cluster.status(),
    );
    const workload = await fixture.startWorkload([leader, follower1]);

    await fixture.cluster.partition([follower2], [leader, follower1]);
    await workload.progress(40, 10_000);
    const isolatedCommit = commitIndexOf(await fixture.cluster.status(), follower2);
    const leaderCommit = commitIndexOf(await fixture.cluster.status(), leader);
    await fixture.cluster.heal();
    await workload.halt();
    const client = await fixture.createClient([leader]);
    await client.keys.set('/healed', 'yes');

    await fixture.waitForReplication('/healed', 'yes');
    expect(leaderCommit - isolatedCommit).toBeGreaterThan(20);
    await fixture.expectNoDataLoss(workload);
  });

  it('rejects writes with a clear error but serves local reads without a quorum', async () => {
    await using fixture = await ClusterFixture.acquire({ workers: 0 });
    const [leader = '', follower1 = '', follower2 = ''] = centralNodeNames(
      await fixture.cluster.status(),
    );
    const clientBeforeFault = await fixture.createClient();
    await clientBeforeFault.keys.set('/kept', 'value');
    await fixture.waitForReplication('/kept', 'value');
    const workload = await fixture.startWorkload([leader, follower1, follower2]);
    await workload.progress(20, 10_000);

    await fixture.cluster.kill(leader);
    await fixture.cluster.kill(follower1);
    const survivorClient = await fixture.createClient([follower2], 9_000);
    const writeError = await survivorClient.keys
      .set('/refused', 'x')
      .catch((error: unknown) => error as Error);
    const localRead = await survivorClient.keys.get('/kept');
    const { state } = await fixture.cluster.status();
    await fixture.cluster.heal();
    await fixture.waitForHealthy();
    const clientAfterHeal = await fixture.createClient();
    await clientAfterHeal.keys.set('/back', 'yes');
    await workload.progress(20, 15_000);
    await workload.halt();

    expect(writeError).toBeInstanceOf(Error);
    expect((writeError as Error).message).toMatch(/no leader|timed out/);
    expect(localRead.node.value).toBe('value');
    expect(state).toBe('no-quorum');
    await fixture.expectNoDataLoss(workload);
  });

  it('acknowledges no write during a no-leader fault, although all members run', async () => {
    await using fixture = await ClusterFixture.acquire({ workers: 0 });
    const { cluster } = fixture;
    const workload = await fixture.startWorkload();
    await workload.progress(20, 10_000);

    await cluster.loseLeader();
    const { nodes } = await fixture.waitUntil(
      (status) => (status.leader === null ? status : undefined),
      'the cluster to have no leader',
    );
    const acknowledgedBefore = workload.counts.acknowledged;
    const client = await fixture.createClient(undefined, 1_000);
    const writeError = await client.keys.set('/refused', 'x').catch((error: unknown) => error);
    const acknowledgedWithoutLeader = workload.counts.acknowledged - acknowledgedBefore;
    await cluster.heal();
    await fixture.waitForHealthy();
    await workload.progress(20, 15_000);

    // Check all gaps, not only the longest. A busy host or a second election after the heal may
    // cause a longer one.
    const gaps = findWriteGaps(await workload.stop(20_000));
    expect(nodes.map(({ state }) => state)).toEqual(nodes.map(() => 'running'));
    expect(writeError).toBeInstanceOf(Error);
    expect(acknowledgedWithoutLeader, 'acknowledged without a leader').toBe(0);
    expect(gaps.map(({ fault }) => fault?.text)).toContain('no leader');
    await fixture.expectNoDataLoss(workload);
  });

  it('keeps serving clients of the followers while the leader is paused', async () => {
    await using fixture = await ClusterFixture.acquire({ workers: 0 });
    const [leader = '', ...followers] = centralNodeNames(await fixture.cluster.status());
    const workload = await fixture.startWorkload(followers);
    await workload.progress(30, 10_000);

    await fixture.cluster.pause('leader');
    await workload.progress(30, 8_000);
    await fixture.cluster.heal({ node: leader });
    await fixture.waitForHealthy();
    await workload.halt();

    const counts = await fixture.expectNoDataLoss(workload);
    expect(counts.unknown).toBe(0);
  });

  it('keeps serving requests after two of five members are killed', async () => {
    await using fixture = await ClusterFixture.acquire({ central: 5, workers: 0 });
    const [leader = '', follower = '', ...survivors] = centralNodeNames(
      await fixture.cluster.status(),
    );
    const workload = await fixture.startWorkload(survivors);
    await workload.progress(30, 10_000);

    await fixture.cluster.kill(leader);
    await fixture.cluster.kill(follower);
    await workload.progress(30, 10_000);
    await workload.halt();

    await fixture.expectNoDataLoss(workload);
  });
});
