// What happens to log entries that only some members have when the leader changes.
import { expect, failoverTest as test } from 'corral/vitest';
import type { ClusterMonitor } from 'corral/vitest';
import { listByMemberId, restartAndWaitForLeader, waitForLocalValue } from './support.js';

const uncommittedValue = 'uncommitted'.padEnd(1_000, '.');
const uncommittedKeys = Array.from({ length: 20 }, (_, i) => `key-${i}`);

test.concurrent('a new leader keeps an acknowledged write that it does not know to be committed', async ({
  cluster,
  client,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  // The followers learn of a commit half a second after the client does.
  await cluster.slow(leader, followers, { delayMs: 500 });
  let count = 0;
  const key = await cluster.waitFor.until(
    'a write that is acknowledged before the followers apply it',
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
  expect(await client.via(followers[0]).get(key)).toBe('red');
});

test.concurrent("an old leader's uncommitted writes are replaced when it returns, and stay so after a restart", async ({
  cluster,
  client,
  monitor,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  await killWithUncommittedWrites(monitor, leader, followers);
  await cluster.heal({ node: followers.join() });
  await client.via(followers[0]).put('color', 'red');
  // After another change of leader, replication starts in the middle of the conflicting entries.
  for (const node of followers) await cluster.moveLeader(node);
  await client.via(followers[0]).put('size', 'large');

  const expectLogOfMajority = async (): Promise<void> => {
    const oldLeader = client.via(leader);
    expect(await oldLeader.get('color')).toBe('red');
    expect(await oldLeader.get('size')).toBe('large');
    const values = await Promise.all(uncommittedKeys.map((key) => oldLeader.get(key)));
    expect(uncommittedKeys.filter((_, i) => values[i] !== undefined)).toEqual([]);
  };
  await cluster.heal();
  await expectLogOfMajority();
  await cluster.kill(leader);
  await cluster.heal();
  await expectLogOfMajority();
});

test.concurrent('a member with a longer log from an older term cannot become leader', async ({
  cluster,
  client,
  monitor,
}) => {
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
  expect(await client.via(oldLeader).get('color')).toBe('red');
});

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

// In this mode, a member sends a write to the next leader if the last one did not confirm it.
test
  .extend('spec', { failover: 'quick', store: 'corral' })
  .concurrent('a write that reaches two leaders is applied only once', async ({ cluster }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    const [lagging, other] = followers;
    await using writer = await cluster.etcd3({ node: lagging, timeoutMs: 30_000 });
    await using reader = await cluster.etcd3({ node: other });
    let round = 0;
    // The write must reach the leader before the lagging follower misses its heartbeats.
    const { key, write } = await cluster.waitFor.until(
      `a write via ${lagging} to be committed without its knowledge`,
      async () => {
        await cluster.heal();
        await cluster.moveLeader(leader);
        await writer.put('warm-up', 'done');
        await cluster.slow(leader, lagging, { delayMs: 10_000 });
        const newKey = `key-${(round += 1)}`;
        const pending = writer.put(newKey, 'red').catch(() => undefined);
        const isApplied = await cluster.waitFor
          .until(newKey, () => reader.get(newKey), { within: '2s' })
          .catch(() => undefined);
        return isApplied && { key: newKey, write: pending };
      },
      { within: '60s' },
    );

    await cluster.kill(leader);
    await write;
    // This write follows the repeated one in the log.
    await writer.put('last', 'done');
    expect((await reader.get(key))?.version, 'the number of times it was applied').toBe(1);
  });

/** Kills all members, and leaves entries in the log of `leader` that no other member has. */
async function killWithUncommittedWrites(
  { cluster, client }: ClusterMonitor,
  leader: string,
  followers: readonly string[],
): Promise<void> {
  const readLogBytes = (): Promise<number> =>
    cluster.metric(leader, 'etcd_disk_wal_write_bytes_total');
  // A leader steps down soon after it loses its followers. On a slow host, that can be too soon.
  await cluster.waitFor.until(
    `${leader} to save writes that it cannot commit`,
    async () => {
      await cluster.heal();
      await cluster.moveLeader(leader);
      const bytesBefore = await readLogBytes();
      await cluster.kill(followers);
      const lonelyLeader = client.via(leader, { timeoutMs: 500 });
      const writes = uncommittedKeys.map((key) => lonelyLeader.tryPut(key, uncommittedValue));
      expect(await Promise.all(writes), 'acknowledged without a majority').not.toContain(true);
      const savedBytes = (await readLogBytes()) - bytesBefore;
      return savedBytes >= uncommittedKeys.length * uncommittedValue.length ? true : undefined;
    },
    { within: '60s' },
  );
  await cluster.kill(leader);
}
