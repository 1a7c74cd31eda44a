// Fills real file systems and cuts their power. These tests cross-check the simulated disk and
// power-loss faults.
import type { EtcdClient } from '@corral/etcd-client';
import { errorMessage, systemClock } from '@corral/kit';
import { expect } from 'corral/vitest';
import { readMemberLog } from '../../support/helpers.js';
import { recover } from './support/faults.js';
import { longestGapMs, measureMs } from './support/latency.js';
import {
  corralTest,
  eventually,
  listMembers,
  shortTimeout,
  slowFailoverMsMax,
  test,
  waitForWrites,
} from './support/matrix-test.js';
import { mountVolumes, powerCutSkipReason, volumeSkipReason } from './support/volume.js';

/** More than a member's preallocated log space. */
const writtenMiB = 40;
/**
 * To catch up, a member needs about 65 MiB: the log of all that was written, its next segment and its
 * reserve. A snapshot takes up to twice what was written, because an event includes the previous value.
 */
const freeMiB = 192;

corralTest.for(['leader', 'follower'])(
  "writes continue while a %s's disk is full, and it recovers once space is freed",
  async (role, { cluster, startLoad, connect, limits, skip }) => {
    const skipReason = volumeSkipReason();
    skip(skipReason !== undefined, skipReason);
    // Mounting restarts the members, so the roles are known only afterwards.
    await using volumes = await mountVolumes(cluster, 'tmpfs', freeMiB);
    const workload = await startLoad(shortTimeout);
    const members = await listMembers(cluster);
    const node = members[role === 'leader' ? 0 : 1];
    const from = systemClock.now();

    volumes.byNode.get(node)!.fill();
    await writeLargeValues(
      await connect(
        members.filter((name) => name !== node),
        3_000,
      ),
    );
    await waitForWrites(workload, 50);

    expect(await readMemberLog(cluster, node, 400)).toContain('disk is full');
    limits.expectDuration(
      'the longest write gap',
      longestGapMs(workload.history, { from }),
      slowFailoverMsMax,
    );
    volumes.byNode.get(node)!.freeSpace();
    limits.expectDuration(
      'the recovery',
      await measureMs(() => cluster.waitFor.healthy(eventually)),
      30_000,
    );
  },
);

corralTest(
  'while every disk is full, writes are rejected with a clear error and reads continue',
  async ({ cluster, startLoad, connect, limits, skip }) => {
    const skipReason = volumeSkipReason();
    skip(skipReason !== undefined, skipReason);
    await using volumes = await mountVolumes(cluster, 'tmpfs', freeMiB);
    const workload = await startLoad();
    const client = await connect(undefined, 3_000);
    await client.keys.set('/known', 'before');

    for (const volume of volumes.byNode.values()) volume.fill();

    expect(await writeLargeValues(client)).toContainEqual(expect.stringMatching(/disk|space/i));
    expect((await client.keys.get('/known')).node.value).toBe('before');
    for (const volume of volumes.byNode.values()) volume.freeSpace();
    const recoveryMs = await measureMs(async () => {
      await cluster.waitFor.healthy(eventually);
      await waitForWrites(workload, 10);
    });
    limits.expectDuration('the recovery', recoveryMs, 30_000);
  },
);

test('every acknowledged write survives when all ext4 disks lose power', async ({
  cluster,
  monitor,
  startLoad,
  skip,
}) => {
  const skipReason = powerCutSkipReason();
  skip(skipReason !== undefined, skipReason);
  await using volumes = await mountVolumes(cluster, 'ext4', 256);
  // A member may see the I/O errors before it is killed.
  monitor.allowCrash(...volumes.byNode.keys());
  const workload = await startLoad({ clients: 16, rate: undefined });

  for (let i = 0; i < 3; i += 1) {
    await waitForWrites(workload, 500);
    // Cut the power to the disks before killing the nodes, so that no later write reaches a disk.
    for (const volume of volumes.byNode.values()) volume.cutPower();
    await cluster.kill('all');
    for (const volume of volumes.byNode.values()) await volume.restorePower();
    await recover(cluster);
  }
});

/** Returns the errors of failed writes. Gives up after 20 errors. */
async function writeLargeValues({ keys }: EtcdClient): Promise<readonly string[]> {
  const value = 'x'.repeat(256 * 1024);
  const errors: string[] = [];
  for (let i = 0; i < writtenMiB * 4 && errors.length < 20; i += 1)
    await keys.set('/large', value).catch((error: unknown) => errors.push(errorMessage(error)));
  return errors;
}
