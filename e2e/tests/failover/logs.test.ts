// What happens to log entries that only some members have when the leader changes.
import {
  expect,
  failoverTest as test,
  listByMemberId,
  restartAndWaitForLeader,
  waitForLocalValue,
  withTimeToStepDown,
} from 'corral/vitest';
import type { ClusterMonitor } from 'corral/vitest';
import { expectValue } from './support/assertions.js';

const lonelyLeaderTest = test.extend('spec', withTimeToStepDown());
const uncommittedValue = 'uncommitted'.padEnd(1_000, '.');

test.concurrent('a new leader keeps an acknowledged write that it does not know to be committed', async ({
  cluster,
  client,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  // The followers learn of a commit half a second after the client does.
  await cluster.slow(leader, followers, { delayMs: 500 });
  let count = 0;
  const key = await cluster.waitFor.until(
    `${leader} to acknowledge a write before its followers apply it`,
    async () => {
      const newKey = `key-${(count += 1)}`;
      await cluster.moveLeader(leader);
      await client.via(leader).put(newKey, 'red');
      const values = await Promise.all(followers.map((f) => client.via(f).tryLocalGet(newKey)));
      return values.some((responses) => !responses.includes(undefined)) ? undefined : newKey;
    },
    { within: '60s' },
  );

  await cluster.kill('all');
  await cluster.heal({ node: followers.join() });
  await expectValue(client, followers[0], key, 'red');
});

lonelyLeaderTest.concurrent(
  "an old leader's uncommitted writes are replaced when it returns, and stay so after a restart",
  async ({ cluster, client, monitor }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    const uncommittedKeys = await killWithUncommittedWrites(monitor, leader, followers);
    await cluster.heal({ node: followers.join() });
    await client.via(followers[0]).put('color', 'red');
    // After another change of leader, replication starts in the middle of the conflicting entries.
    for (const node of followers) await cluster.moveLeader(node);
    await client.via(followers[0]).put('size', 'large');

    const expectLogOfMajority = async (): Promise<void> => {
      const oldLeader = client.via(leader);
      await expectValue(client, leader, 'color', 'red');
      await expectValue(client, leader, 'size', 'large');
      const values = await Promise.all(uncommittedKeys.map((key) => oldLeader.get(key)));
      expect(
        uncommittedKeys.filter((_, i) => values[i] !== undefined),
        `the old leader ${leader} applied writes that were never committed`,
      ).toEqual([]);
    };
    await cluster.heal();
    await expectLogOfMajority();
    await cluster.kill(leader);
    await cluster.heal();
    await expectLogOfMajority();
  },
);

lonelyLeaderTest.concurrent(
  'a member with a longer log from an older term cannot become leader',
  async ({ cluster, client, monitor }) => {
    // After a restart, the member with the lowest ID campaigns first.
    const [oldLeader, ...followers] = await listByMemberId(cluster);
    const [upToDate] = followers;
    await killWithUncommittedWrites(monitor, oldLeader, followers);
    await cluster.heal({ node: followers.join() });
    await client.via(upToDate).put('color', 'red');

    await cluster.kill(followers);
    const winner = await restartAndWaitForLeader(cluster, [oldLeader, upToDate]);

    expect(
      winner,
      `${oldLeader} missed the acknowledged write color=red, so ${upToDate} must not vote for it. The new leader`,
    ).toBe(upToDate);
    await expectValue(client, oldLeader, 'color', 'red');
  },
);

test.concurrent('followers catch up when their connections break in the middle of replication', async ({
  cluster,
  client,
  monitor,
  startWorkload,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  const workload = await startWorkload({ through: [leader], keys: 'queue', rate: 100 });
  // The delay keeps entries in flight, which each reset then drops.
  await cluster.slow(leader, followers, { delayMs: 50, jitterMs: 50 });
  for (const targets of [followers[0], followers[1], followers]) {
    await workload.progress(8, 30_000);
    await cluster.resetConnections(leader, targets);
  }
  await workload.progress(8, 30_000);
  await workload.halt();

  // No later write makes up for the last entry that a follower misses.
  await cluster.refuse(leader, followers[0]);
  await client.via(followers[1]).put('color', 'red');
  await cluster.heal();
  await waitForLocalValue(monitor, followers[0], 'color', 'red');
});

/** Kills all members, and leaves entries in the log of `leader` that no other member has. Returns their keys. */
async function killWithUncommittedWrites(
  { cluster, client }: ClusterMonitor,
  leader: string,
  followers: readonly string[],
): Promise<readonly string[]> {
  let attempt = 0;
  const readLogBytes = (): Promise<number> =>
    cluster.metric(leader, 'etcd_disk_wal_write_bytes_total');
  // A leader steps down soon after it loses its followers. On a slow host, that can be too soon.
  const uncommittedKeys = await cluster.waitFor.until(
    `${leader} to save writes that it cannot commit`,
    async () => {
      // Healing may commit the writes of an earlier attempt.
      attempt += 1;
      const keys = Array.from({ length: 20 }, (_, i) => `key-${attempt}-${i}`);
      await cluster.heal();
      await cluster.moveLeader(leader);
      const bytesBefore = await readLogBytes();
      await cluster.kill(followers);
      const lonelyLeader = client.via(leader, { timeoutMs: 500 });
      const writes = keys.map((key) => lonelyLeader.tryPut(key, uncommittedValue));
      expect(
        await Promise.all(writes),
        `${leader} acknowledged a write without a majority`,
      ).not.toContain(true);
      const savedBytes = (await readLogBytes()) - bytesBefore;
      return savedBytes >= keys.length * uncommittedValue.length ? keys : undefined;
    },
    { within: '60s' },
  );
  await cluster.kill(leader);
  return uncommittedKeys;
}
