// A member that lacks compacted entries catches up from the leader's snapshot.
import { compactLogs, expect, failoverTest } from 'corral/vitest';
import {
  countFailedSnapshots,
  createData,
  deleteData,
  readState,
  trackSentSnapshots,
} from './support/snapshots.js';
import { expectSameFields, expectValue } from './support/assertions.js';

// These tests are not about elections. A long timeout keeps a busy host from causing one.
const set = { 'snapshot-count': 50, 'election-timeout': 3_000, 'bcrypt-cost': 4 };
const test = failoverTest.extend('spec', { set });

test.concurrent('a follower that is behind the compacted log catches up from a snapshot, restarts from it, and can lead', async ({
  cluster,
  client,
  startWorkload,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  const [behind, other] = followers;
  await createData(cluster, leader, 'old');
  await client.via(behind).put('color', 'red');
  await cluster.kill(behind);
  // The snapshot must replace the follower's state, and not only add to it.
  await deleteData(cluster, leader, 'old');
  await createData(cluster, leader, 'new');
  await client.via(leader).put('color', 'green');
  await compactLogs(cluster, { members: [leader, other] });
  const waitForSentSnapshot = await trackSentSnapshots(cluster, [leader, other]);

  const workload = await startWorkload({ through: [leader, other], keys: 'queue', rate: 50 });
  await cluster.heal();
  await expectValue(client, behind, 'color', 'green');
  await waitForSentSnapshot();
  await workload.halt();
  const state = await readState(cluster, leader);
  expectSameFields(
    await readState(cluster, behind),
    state,
    `${behind} differs from ${leader} after it received a snapshot`,
  );

  await cluster.kill(behind);
  await cluster.heal();
  expectSameFields(
    await readState(cluster, behind),
    state,
    `${behind} differs from ${leader} after a restart from the snapshot`,
  );

  await cluster.moveLeader(behind);
  await cluster.kill(leader);
  await deleteData(cluster, behind, 'new');
  expectSameFields(
    await readState(cluster, behind),
    await readState(cluster, other),
    `${behind} differs from ${other} after it became the leader`,
  );
});

test.concurrent('a new member receives the data and the members from a snapshot', async ({
  cluster,
  client,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  await createData(cluster, leader, 'old');
  await compactLogs(cluster, { members: [leader, ...followers] });
  const waitForSentSnapshot = await trackSentSnapshots(cluster, [leader, ...followers]);

  const added = await cluster.addNode('central');
  await waitForSentSnapshot();
  await cluster.moveLeader(added);
  expectSameFields(
    await readState(cluster, added),
    await readState(cluster, leader),
    `the new member ${added} differs from ${leader}`,
  );

  await cluster.kill(followers);
  const isAcknowledged = await client.via(added, { timeoutMs: 1_000 }).tryPut('color', 'red');
  expect(isAcknowledged, `${added} acknowledged a write with two of four members`).toBe(false);
});

failoverTest
  .extend('spec', { set, central: 4 })
  .concurrent(
    'a follower learns from a snapshot that a member was removed',
    async ({ cluster, client }) => {
      const { leader, followers } = await cluster.waitFor.roles();
      const [behind, other, removed = ''] = followers;
      await cluster.kill(behind);
      await cluster.removeNode(removed);
      await compactLogs(cluster, { members: [leader, other] });
      const waitForSentSnapshot = await trackSentSnapshots(cluster, [leader, other]);
      await cluster.heal();
      await waitForSentSnapshot();

      // Two are a majority of three, but not of four.
      await cluster.kill(leader);
      await cluster.moveLeader(behind);
      await client.via(behind).put('color', 'red');
    },
  );

failoverTest
  .extend('spec', { set, store: 'corral' })
  .concurrent(
    'a snapshot is sent again if its transfer breaks off',
    async ({ cluster, client }) => {
      const { leader, followers } = await cluster.waitFor.roles();
      const [behind, other] = followers;
      const faults = [
        await cluster.refuse([leader, other], behind),
        await cluster.refuse(behind, [leader, other]),
      ];
      await using etcd = await cluster.etcd3({ node: leader });
      await etcd.put('large', 'x'.repeat(1_000_000));
      await client.via(leader).put('color', 'red');
      await compactLogs(cluster, { members: [leader, other] });
      const failuresBefore = await countFailedSnapshots(cluster, [leader, other]);

      // At this rate, the transfer takes much longer than the time between two resets.
      await cluster.slow([leader, other], behind, { bytesPerSecond: 20_000 });
      for (const fault of faults) await cluster.heal({ id: fault?.id });
      await cluster.waitFor.until(
        `the transfer of a snapshot to ${behind} to fail`,
        async () => {
          const sender = (await cluster.waitFor.leader()).name;
          if ((await countFailedSnapshots(cluster, [leader, other])) > failuresBefore) return true;
          // The transfer starts while this read waits for the follower to catch up.
          await client.via(behind, { timeoutMs: 1_000 }).tryGet('color');
          await cluster.resetConnections(sender, behind);
          return undefined;
        },
        { within: '60s' },
      );

      await cluster.heal();
      // Data that is already queued would keep its slow rate.
      await cluster.resetConnections([leader, other], behind);
      // Only a snapshot has this write. The leader may not count it as sent, if the reset cuts off the response.
      await expectValue(client, behind, 'color', 'red');
    },
  );
