// A snapshot holds the whole state, whether a member restarts from its own or receives the leader's.
import {
  addLearner,
  compactLogs,
  expect,
  failoverTest,
  findUnusedPeerUrl,
  saveSnapshots,
} from 'corral/vitest';
import type { Cluster } from 'corral/vitest';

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
  expect(await client.via(behind).get('color')).toBe('green');
  await waitForSentSnapshot();
  await workload.halt();
  const state = await readState(cluster, leader);
  expect(await readState(cluster, behind), 'after the snapshot').toEqual(state);

  await cluster.kill(behind);
  await cluster.heal();
  expect(await readState(cluster, behind), 'after a restart').toEqual(state);

  await cluster.moveLeader(behind);
  await cluster.kill(leader);
  await deleteData(cluster, behind, 'new');
  expect(await readState(cluster, behind)).toEqual(await readState(cluster, other));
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
  expect(await readState(cluster, added)).toEqual(await readState(cluster, leader));

  await cluster.kill(followers);
  const isAcknowledged = await client.via(added, { timeoutMs: 1_000 }).tryPut('color', 'red');
  expect(isAcknowledged, 'two of four members acknowledged a write').toBe(false);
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
      const waitForSentSnapshot = await trackSentSnapshots(cluster, [leader, other]);

      const countFailures = (): Promise<number> =>
        sumMetric(
          cluster,
          [leader, other],
          'etcd_rafthttp_message_sent_failed_total',
          snapshotLabels,
        );
      const failuresBefore = await countFailures();

      // At this rate, the transfer takes much longer than the time between two resets.
      await cluster.slow([leader, other], behind, { bytesPerSecond: 20_000 });
      // In containers, each change of a link allows a burst above the rate limit, which could let the
      // snapshot through. The leader sends none until the follower responds.
      faults.push(await cluster.pause(behind));
      for (const fault of faults) await cluster.heal({ id: fault?.id });
      await cluster.waitFor.until(
        'the transfer of a snapshot to fail',
        async () => {
          const sender = (await cluster.waitFor.leader()).name;
          if ((await countFailures()) > failuresBefore) return true;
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
      expect(await client.via(behind).get('color')).toBe('red');
      await waitForSentSnapshot();
    },
  );

test.concurrent('members restart from a snapshot and the log after it with the same state', async ({
  cluster,
  client,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  const members = [leader, ...followers];
  await createData(cluster, leader, 'in-snapshot');
  await createData(cluster, leader, 'deleted');
  const learnerId = await addLearner(cluster, await findUnusedPeerUrl(cluster));
  await using etcd = await cluster.etcd3({ node: leader });
  const alarm = { memberId: 1n, alarm: noSpaceAlarm };
  await etcd.call('alarm', { ...alarm, action: activate });
  await saveSnapshots(cluster, { members });
  await deleteData(cluster, leader, 'deleted');
  const state = await readState(cluster, leader);

  await (cluster.plan.etcd === undefined ? cluster.powerLoss('all') : cluster.kill('all'));
  await cluster.heal();
  for (const node of members) expect(await readState(cluster, node), node).toEqual(state);

  await etcd.call('alarm', { ...alarm, action: deactivate });
  await deleteData(cluster, leader, 'in-snapshot');
  // The learner has no vote after the restart either, so two members are still a majority.
  await cluster.moveLeader(leader);
  await cluster.kill(followers[0]);
  await client.via(leader).put('color', 'red');
  await etcd.call('memberRemove', { id: learnerId });
});

// With authentication, a real etcd does not report its status to Corral.
failoverTest
  .extend('spec', { set, store: 'corral' })
  .extend('apis', ['v3'])
  .concurrent(
    'authentication stays enabled when members restart from a snapshot',
    async ({ cluster }) => {
      const { leader, followers } = await cluster.waitFor.roles();
      const members = [leader, ...followers];
      const root = { username: 'root', password: 'secret' };
      await createData(cluster, leader, 'app');
      await using admin = await cluster.etcd3({ node: leader });
      await admin.call('userAdd', { name: root.username, password: root.password });
      await admin.call('roleAdd', { name: 'root' });
      await admin.call('userGrantRole', { user: root.username, role: 'root' });
      await admin.call('authEnable', {});
      await saveSnapshots(cluster, { user: root });

      await cluster.kill('all');
      await cluster.heal();
      await cluster.waitFor.roles({ within: '30s' });
      for (const node of members) {
        await using anonymous = await cluster.etcd3({ node });
        await expect(anonymous.get('app/twice')).rejects.toThrow('user name is empty');
        await using app = await cluster.etcd3({ node, username: 'app', password: 'secret' });
        expect((await app.get('app/twice'))?.value).toBe('second');
        await expect(app.put('app/twice', 'third')).rejects.toThrow('permission denied');
      }
      await using rootClient = await cluster.etcd3(root);
      await rootClient.call('authDisable', {});
    },
  );

const [activate, deactivate, noSpaceAlarm] = [1, 2, 1];
const hourSeconds = 3_600;
const snapshotLabels = { msgType: 'MsgSnap' };

/** Creates one of everything that a member stores, under `name`. */
async function createData(cluster: Cluster, node: string, name: string): Promise<void> {
  await using etcd = await cluster.etcd3({ node });
  const { revision } = await etcd.put(`${name}/twice`, 'first');
  await etcd.call('compact', { revision });
  await etcd.put(`${name}/twice`, 'second');
  await etcd.put(`${name}/deleted`, 'gone');
  await etcd.delete(`${name}/deleted`);
  const { id: lease } = await etcd.call('leaseGrant', { ttl: hourSeconds });
  await etcd.put(`${name}/leased`, 'temporary', { lease });
  await etcd.call('roleAdd', { name });
  await etcd.call('roleGrantPermission', { name, perm: { key: `${name}/`, rangeEnd: `${name}0` } });
  await etcd.call('userAdd', { name, password: 'secret' });
  await etcd.call('userGrantRole', { user: name, role: name });
  if (cluster.plan.etcd !== undefined) return;

  const v2 = await cluster.client({ node });
  await v2.keys.set(`/data/${name}/twice`, 'first');
  await v2.keys.set(`/data/${name}/twice`, 'second', { prevExist: true });
  await v2.keys.set(`/data/${name}/empty`, undefined, { dir: true, ttl: hourSeconds });
  await v2.keys.set(`/data/${name}/expiring`, 'temporary', { ttl: hourSeconds });
  await v2.keys.createInOrder(`/data/${name}/queue`, 'job');
  await v2.keys.set('/data/_hidden', name);
  await v2.auth.addRole(`${name}-${revision}`);
  v2.close();
}

async function deleteData(cluster: Cluster, node: string, name: string): Promise<void> {
  await using etcd = await cluster.etcd3({ node });
  await etcd.call('leaseRevoke', { id: (await etcd.get(`${name}/leased`))?.lease });
  expect(await etcd.get(`${name}/leased`), 'the key of a revoked lease').toBeUndefined();
  await etcd.delete({ prefix: `${name}/` });
  await etcd.call('userDelete', { name });
  await etcd.call('roleDelete', { role: name });
  if (cluster.plan.etcd !== undefined) return;

  const v2 = await cluster.client({ node });
  await v2.keys.delete(`/data/${name}`, { recursive: true });
  v2.close();
}

/** Returns everything that clients can read from a member, once it is up to date. */
async function readState(cluster: Cluster, node: string) {
  await using etcd = await cluster.etcd3({ node, timeoutMs: 30_000 });
  const { kvs, revision } = await etcd.list({ prefix: '' });
  const { compactRevision } = await etcd.call('hashKv', {});
  const { version } = await etcd.call('status', {});
  const { leases } = await etcd.call('leaseLeases', {});
  const { users } = await etcd.call('userList', {});
  const { roles } = await etcd.call('roleList', {});
  const { members, header } = await etcd.call('memberList', {});
  const readLease = async (id: bigint): Promise<unknown> => {
    const { grantedTtl, keys } = await etcd.call('leaseTimeToLive', { id, keys: true });
    return { id, grantedTtl, keys };
  };
  return {
    clusterId: header?.clusterId,
    members: members.toSorted((a, b) => Number(a.id - b.id)),
    kvs,
    revision,
    compactRevision,
    oldestKvs: (await etcd.list({ prefix: '' }, { revision: compactRevision })).kvs,
    leases: new Set(await Promise.all(leases.map(({ id }) => readLease(id)))),
    users: await Promise.all(
      users.map(async (name) => [name, (await etcd.call('userGet', { name })).roles]),
    ),
    roles: await Promise.all(
      roles.map(async (role) => [role, (await etcd.call('roleGet', { role })).perm]),
    ),
    // etcd 3.4 lacks this call.
    authRevision: version.startsWith('3.4.')
      ? undefined
      : (await etcd.call('authStatus', {})).authRevision,
    alarms: (await etcd.call('alarm', {})).alarms,
    v2: cluster.plan.etcd === undefined ? await readV2State(cluster, node) : undefined,
  };
}

async function readV2State(cluster: Cluster, node: string): Promise<unknown> {
  const v2 = await cluster.client({ node });
  try {
    const { node: tree } = await v2.keys.get('/data', { recursive: true, sorted: true });
    const { node: hidden } = await v2.keys.get('/data/_hidden');
    // A watch from an old index returns an event from the member's history.
    const signal = AbortSignal.timeout(10_000);
    const events = v2.watch('/data/_hidden', { waitIndex: hidden.modifiedIndex, signal });
    const { value: event } = await events.next();
    const state = { tree, hidden, event: event?.node, roles: await v2.auth.roles() };
    // Unlike the expiration time, the remaining TTL changes.
    return JSON.parse(JSON.stringify(state, (key, value: unknown) => (key === 'ttl' ? 0 : value)));
  } finally {
    v2.close();
  }
}

/** Returns a function that waits until one of the members has sent another snapshot. */
async function trackSentSnapshots(
  cluster: Cluster,
  senders: readonly string[],
): Promise<() => Promise<unknown>> {
  const name =
    cluster.plan.etcd === undefined
      ? 'etcd_rafthttp_message_sent_latency_seconds_count'
      : 'etcd_network_snapshot_send_success';
  const labels = cluster.plan.etcd === undefined ? snapshotLabels : {};
  const before = await sumMetric(cluster, senders, name, labels);
  return () =>
    cluster.waitFor.until(
      'the leader to have sent a snapshot',
      async () => (await sumMetric(cluster, senders, name, labels)) > before || undefined,
    );
}

async function sumMetric(
  cluster: Cluster,
  nodes: readonly string[],
  name: string,
  labels: Readonly<Record<string, string>>,
): Promise<number> {
  const samples = await Promise.all(nodes.map((node) => cluster.metric(node, name, labels)));
  return samples.reduce((sum, sample) => sum + sample, 0);
}
