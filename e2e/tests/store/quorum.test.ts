// Tests quorum behavior after the loss of a majority, without a leader, and with a paused leader.
import { findWriteGaps } from '@corral/history-checker';
import { describe, expect } from 'vitest';
import { it } from '../../support/fixtures.js';
import {
  centralNodeNames,
  createClient,
  expectNoDataLoss,
  expectReplicated,
  startWorkload,
} from '../../support/helpers.js';

describe('quorum', () => {
  it('rejects writes but still serves local reads when quorum is lost', async ({
    sharedCluster,
  }) => {
    const cluster = await sharedCluster({ workers: 0 });
    const [leader = '', follower1 = '', follower2 = ''] = centralNodeNames(await cluster.status());
    const clientBeforeFault = await createClient(cluster);
    await clientBeforeFault.keys.set('/kept', 'value');
    await expectReplicated(cluster, '/kept', 'value');
    const workload = await startWorkload(cluster, [leader, follower1, follower2]);
    await workload.progress(20, 10_000);

    await cluster.kill(leader);
    await cluster.kill(follower1);
    const survivorClient = await createClient(cluster, [follower2], 9_000);
    const writeError = await survivorClient.keys
      .set('/rejected', 'x')
      .catch((error: unknown) => error as Error);
    const localRead = await survivorClient.keys.get('/kept');
    const { state } = await cluster.status();
    await cluster.heal();
    await cluster.waitFor.healthy({ within: '20s' });
    const clientAfterHeal = await createClient(cluster);
    await clientAfterHeal.keys.set('/back', 'yes');
    await workload.progress(20, 15_000);
    await workload.halt();

    expect(writeError).toBeInstanceOf(Error);
    expect((writeError as Error).message).toMatch(/no leader|timed out/);
    expect(localRead.node.value).toBe('value');
    expect(state).toBe('no-quorum');
    await expectNoDataLoss(workload);
  });

  it('acknowledges no writes while the cluster has no leader', async ({ sharedCluster }) => {
    const cluster = await sharedCluster({ workers: 0 });
    const workload = await startWorkload(cluster);
    await workload.progress(20, 10_000);

    await cluster.loseLeader();
    const { nodes } = await cluster.waitFor.until('the cluster to have no leader', (status) =>
      status.leader === null ? status : undefined,
    );
    const acknowledgedBefore = workload.counts.acknowledged;
    const client = await createClient(cluster, undefined, 1_000);
    const writeError = await client.keys.set('/rejected', 'x').catch((error: unknown) => error);
    const acknowledgedWithoutLeader = workload.counts.acknowledged - acknowledgedBefore;
    await cluster.heal();
    await cluster.waitFor.healthy({ within: '20s' });
    await workload.progress(20, 15_000);

    // At least one gap between writes must be attributed to the fault. It need not be the longest
    // gap, because a busy host or a second election may cause a longer one.
    const gaps = findWriteGaps(await workload.stop(20_000));
    expect(nodes.map(({ state }) => state)).toEqual(nodes.map(() => 'running'));
    expect(writeError).toBeInstanceOf(Error);
    expect(acknowledgedWithoutLeader, 'acknowledged without a leader').toBe(0);
    expect(gaps.map(({ fault }) => fault?.text)).toContain('no leader');
    await expectNoDataLoss(workload);
  });

  it('keeps serving clients of the followers while the leader is paused', async ({
    sharedCluster,
  }) => {
    const cluster = await sharedCluster({ workers: 0 });
    const [leader = '', ...followers] = centralNodeNames(await cluster.status());
    const workload = await startWorkload(cluster, followers);
    await workload.progress(30, 10_000);

    await cluster.pause('leader');
    await workload.progress(30, 8_000);
    await cluster.heal({ node: leader });
    await cluster.waitFor.healthy({ within: '20s' });
    await workload.halt();

    const counts = await expectNoDataLoss(workload);
    expect(counts.unknown).toBe(0);
  });
});
