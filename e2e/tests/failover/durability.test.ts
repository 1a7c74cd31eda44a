// An acknowledged write is on the disks of a majority. Disk and power faults need Corral's etcd.
import { compactLogs, expect, failoverTest, saveSnapshots } from 'corral/vitest';
import { trackSentSnapshots } from './support/snapshots.js';
import { expectValue } from './support/assertions.js';

const test = failoverTest.extend('spec', { store: 'corral' });

/** A power loss just after an early acknowledgment comes long before the end of a sync. */
const slowSync = { delayMs: 600 };

test.concurrent('acknowledged writes and terms survive when all members lose power', async ({
  cluster,
  client,
  startWorkload,
  seed,
}) => {
  const workload = await startWorkload({ keys: 'fresh', rate: 100 });
  // The second round shows that a log that was repaired at the start can be read again.
  for (const [round, color] of ['red', 'green'].entries()) {
    await workload.progress(30, 30_000);
    await client.via('n1').put('color', color);
    const before = await cluster.waitFor.leader();
    await cluster.powerLoss('all', { seed: seed + round });
    await cluster.heal();

    const after = await cluster.waitFor.leader();
    await expectValue(client, after.name, 'color', color);
    expect(
      after.raft?.term,
      `${after.name} leads in a term from before the power loss`,
    ).toBeGreaterThan(before.raft?.term ?? 0);
  }
});

failoverTest
  .extend('spec', {
    store: 'corral',
    set: { 'snapshot-count': 50, 'max-wals': 1, 'election-timeout': 3_000 },
  })
  .concurrent(
    'snapshots and new log segments survive a power loss, after the log that they replace is deleted',
    async ({ cluster, client, seed }) => {
      const { leader, followers } = await cluster.waitFor.roles();
      const [behind, other] = followers;
      // A power loss undoes the unsynced changes to directories from a random one on. The more come
      // before a snapshot's rename, the more likely it is among them.
      for (let round = 0; round < 4; round += 1) await saveSnapshots(cluster);
      await cluster.kill(behind);
      await client.via(leader).put('color', 'red');
      await compactLogs(cluster, { members: [leader, other] });
      // These fill more than a segment. Starting the next one makes the deletion of the old ones durable.
      await using etcd = await cluster.etcd3({ node: leader });
      const [largeCount, largeValue] = [9, 'x'.repeat(1_000_000)];
      for (let i = 0; i < largeCount; i += 1) await etcd.put(`large/${i}`, largeValue);
      // The received snapshot is this follower's only copy of the data.
      const waitForSentSnapshot = await trackSentSnapshots(cluster, [leader, other]);
      await cluster.heal();
      await waitForSentSnapshot();
      await client.via(behind).put('size', 'large');

      await cluster.powerLoss('all', { seed });
      await cluster.heal();
      for (const node of [leader, ...followers]) {
        await expectValue(client, node, 'color', 'red');
        await using member = await cluster.etcd3({ node });
        const { kvs } = await member.list({ prefix: 'large/' });
        expect(
          kvs.filter(({ value }) => value === largeValue).length,
          `${node} lost acknowledged writes in the power loss`,
        ).toBe(largeCount);
      }
    },
  );

test.concurrent('a write is acknowledged only after a follower has synced it', async ({
  cluster,
  client,
  seed,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  await cluster.slowDisk(followers, slowSync);
  for (const color of ['red', 'green', 'blue']) await client.via(leader).put('color', color);
  await cluster.powerLoss('all', { seed });

  // The followers are a majority without the leader, whose disk has everything.
  await cluster.heal({ node: followers.join() });
  await expectValue(client, followers[0], 'color', 'blue');
});

test.concurrent('a leader counts toward the majority only after it has synced a write', async ({
  cluster,
  client,
  seed,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  const [fast, absent] = followers;
  await cluster.kill(absent);
  await cluster.slowDisk(leader, slowSync);
  for (const color of ['red', 'green', 'blue']) await client.via(fast).put('color', color);
  await cluster.powerLoss([leader, fast], { seed });

  // In this majority, only the old leader can have the writes.
  await cluster.heal({ node: `${leader},${absent}` });
  await expectValue(client, absent, 'color', 'blue');
});

test.concurrent('a write is not acknowledged if the followers fail to save it', async ({
  cluster,
  client,
  monitor,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  await client.via(leader).put('color', 'red');
  // Like etcd, a member exits on an I/O error.
  monitor.allowCrash(...followers);
  await cluster.failDisk(followers);

  const isAcknowledged = await client.via(leader, { timeoutMs: 1_500 }).tryPut('size', 'large');
  expect(
    isAcknowledged,
    `${leader} acknowledged a write that ${followers.join(' and ')} could not save`,
  ).toBe(false);
  await cluster.heal();
  await expectValue(client, followers[0], 'color', 'red');
});

failoverTest
  .extend('spec', { store: 'corral', central: 1 })
  .concurrent(
    'a single member acknowledges a write only after it has synced it',
    async ({ cluster, client, seed }) => {
      await cluster.slowDisk('n1', slowSync);
      for (const color of ['red', 'green']) await client.via('n1').put('color', color);
      await cluster.powerLoss('n1', { seed });

      await cluster.heal();
      await expectValue(client, 'n1', 'color', 'green');
    },
  );

failoverTest
  .extend('apis', ['v3'])
  .concurrent(
    'no write is lost or applied twice when all members are killed, or restarted one by one',
    async ({ cluster, startWorkload }) => {
      const workload = await startWorkload({
        keys: 'fresh',
        directory: '/fresh',
        api: 'v3',
        rate: 50,
      });
      await workload.progress(20, 30_000);
      await cluster.kill('all');
      await cluster.heal();
      for (const node of ['n1', 'n2', 'n3']) {
        await workload.progress(10, 30_000);
        await cluster.act(node, 'restart');
        await cluster.waitFor.roles();
      }
      await workload.halt();
      // Each key was created once, so a higher version shows a write that was applied again.
      await using etcd = await cluster.etcd3();
      const { kvs } = await etcd.list({ prefix: '/fresh/' });
      expect(
        new Set(kvs.map(({ version }) => version)),
        'a write was applied twice across the restarts of n1, n2 and n3',
      ).toEqual(new Set([1]));
    },
  );

failoverTest.concurrent(
  'a restarted member does not mistake new writes for those of its last run',
  async ({ cluster, client }) => {
    const { followers } = await cluster.waitFor.roles();
    const member = client.via(followers[0]);
    // More writes than `put` has time to retry.
    for (let count = 1; count <= 30; count += 1) await member.put('count', String(count));

    await cluster.kill(followers[0]);
    await cluster.heal();

    await member.put('count', 'restarted');
    await expectValue(client, followers[1], 'count', 'restarted');
  },
);
