// Delays the syncs of one member.
import type { Cluster } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import { expect } from 'corral/vitest';
import { longestGapMs, writeLatencyMs } from './support/latency.js';
import { corralTest, listMembers, testWith, waitForWrites } from './support/matrix-test.js';

const faultMs = 4_000;

corralTest.for([100, 2_000, 600_000])(
  'a follower whose syncs take %s ms does not slow down the other members',
  async (delayMs, { cluster, startLoad, limits }) => {
    const [leader, follower, other] = await listMembers(cluster);
    const workload = await startLoad({ clients: 6, through: [leader, other] });
    const baselineFrom = systemClock.now();
    await waitForWrites(workload, 300);
    const baseline = writeLatencyMs(workload.history, { from: baselineFrom });

    const range = await slowDownDisk(cluster, follower, delayMs);

    limits.expectDuration(
      'p50',
      writeLatencyMs(workload.history, range).p50,
      Math.max(20, 3 * baseline.p50),
    );
  },
);

testWith({ store: 'corral', failover: 'quick' }).for([100, 2_000])(
  "with quick failover, writes continue while the leader's syncs take %s ms",
  async (delayMs, { cluster, startLoad, limits }) => {
    const [leader] = await listMembers(cluster);
    const workload = await startLoad({ clients: 6 });

    const range = await slowDownDisk(cluster, leader, delayMs);

    // The followers form a majority without that disk.
    limits.expectDuration(
      'the longest write gap',
      longestGapMs(workload.history, range),
      faultMs / 2,
    );
  },
);

/** Returns when the fault began and ended. The member's metrics must show that it waited for its disk. */
async function slowDownDisk(
  cluster: Cluster,
  node: string,
  delayMs: number,
): Promise<{ from: number; to: number }> {
  const readSyncTimeMs = async (): Promise<number> =>
    1_000 * (await cluster.metric(node, 'etcd_disk_wal_fsync_duration_seconds_sum'));
  const syncTimeBeforeMs = await readSyncTimeMs();
  await cluster.slowDisk(node, { delayMs });
  const from = systemClock.now();
  await systemClock.sleep(faultMs);
  const to = systemClock.now();
  await cluster.heal();
  await expect
    .poll(readSyncTimeMs, { timeout: 3_000 })
    .toBeGreaterThan(syncTimeBeforeMs + 0.75 * faultMs);
  return { from, to };
}
