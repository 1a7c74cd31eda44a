// Tests what clients see with quick failover, while the cluster has no leader or a paused one.
import { findWriteGaps } from '@corral/history-checker';
import { sharedTest } from 'corral/vitest';
import { describe, expect } from 'vitest';
import { createClient, expectNoDataLoss, startWorkload } from '../../support/helpers.js';

const it = sharedTest.extend('spec', { scope: 'file' }, { runtime: 'process', failover: 'quick' });

describe('quorum', () => {
  it('acknowledges no writes while the cluster has no leader', async ({ cluster }) => {
    const workload = await startWorkload(cluster);
    await workload.progress(20, 10_000);

    await cluster.loseLeader();
    const { nodes } = await cluster.waitFor.until('the cluster to have no leader', (status) =>
      status.leader === null ? status : undefined,
    );
    const acknowledgedBefore = workload.counts.acknowledged;
    // The timeout is longer than the member's, so that the client gets the member's error.
    await using client = await createClient(cluster, ['n1'], 9_000);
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
    expect((writeError as Error).message).toMatch(/no leader|timed out/);
    expect(acknowledgedWithoutLeader, 'acknowledged without a leader').toBe(0);
    expect(gaps.map(({ fault }) => fault?.text)).toContain('no leader');
    await expectNoDataLoss(workload);
  });

  it('keeps serving clients of the followers while the leader is paused', async ({ cluster }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    const workload = await startWorkload(cluster, followers);
    await workload.progress(30, 10_000);

    // Undo any unplanned election, because the clients are pinned to the other members.
    await cluster.moveLeader(leader);
    await cluster.pause(leader);
    await workload.progress(30, 8_000);
    await cluster.heal({ node: leader });
    await cluster.waitFor.healthy({ within: '20s' });
    await workload.halt();

    const counts = await expectNoDataLoss(workload);
    expect(counts.unknown).toBe(0);
  });
});
