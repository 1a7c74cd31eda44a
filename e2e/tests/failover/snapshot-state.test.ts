// A snapshot holds the whole state, whether a member restarts from its own or receives the leader's.
import { EtcdClient } from '@corral/etcd-client';
import {
  addLearner,
  compactLogs,
  connectGrpc,
  expect,
  failoverTest,
  findUnusedPeerUrl,
  getClientUrl,
  saveSnapshots,
} from 'corral/vitest';
import type { Cluster } from 'corral/vitest';
import { createData, deleteData, readState, trackSentSnapshots } from './support/snapshots.js';
import { expectRejection, expectSameFields } from './support/assertions.js';

const set = {
  'snapshot-count': 50,
  // These tests are not about elections. A long timeout keeps a busy host from causing one.
  'election-timeout': 3_000,
  'bcrypt-cost': 4,
  // Allows adding a learner while a member is down.
  'strict-reconfig-check': false,
};
const test = failoverTest.extend('spec', { set });
// A real etcd serves no v2 API here, and does not report its status to Corral with authentication.
const corralTest = failoverTest.extend('spec', { set, store: 'corral' });
const root = { username: 'root', password: 'secret' };
const [readOnly, readWrite] = [0, 2];
const [activate, deactivate, noSpaceAlarm] = [1, 2, 1];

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
  for (const node of members)
    expectSameFields(
      await readState(cluster, node),
      state,
      `${node} restarted from its snapshot with another state`,
    );

  await etcd.call('alarm', { ...alarm, action: deactivate });
  await deleteData(cluster, leader, 'in-snapshot');
  // The learner has no vote after the restart either, so two members are still a majority.
  await cluster.moveLeader(leader);
  await cluster.kill(followers[0]);
  await client.via(leader).put('color', 'red');
  await etcd.call('memberRemove', { id: learnerId });
});

corralTest.concurrent(
  'a member receives alarms, learners, removed members and expiration times with a snapshot, and saves them in its own',
  async ({ cluster, client }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    const [behind, other] = followers;
    await cluster.kill(behind);
    await createData(cluster, leader, 'new');
    await using etcd = await cluster.etcd3({ node: leader });
    const peerUrl = await findUnusedPeerUrl(cluster);
    const removedId = await addLearner(cluster, `${peerUrl}1`);
    await etcd.call('memberRemove', { id: removedId });
    const learnerId = await addLearner(cluster, peerUrl);
    const alarm = { memberId: 1n, alarm: noSpaceAlarm };
    await etcd.call('alarm', { ...alarm, action: activate });
    await compactLogs(cluster, { members: [leader, other] });
    // A member leaves v3 out of its snapshots until that API is used. Only the leader's snapshot shows that it was.
    await saveSnapshotsThroughV2(cluster, [leader, other]);
    const waitForSentSnapshot = await trackSentSnapshots(cluster, [leader, other]);

    await cluster.heal();
    await waitForSentSnapshot();
    expectSameFields(
      await readState(cluster, behind),
      await readState(cluster, leader),
      `${behind} differs from ${leader} after it received a snapshot`,
    );

    await cluster.shiftClock('all', { offsetMs: 2 * 3_600_000 });
    await using v2 = await cluster.client({ node: behind });
    await cluster.waitFor.until(`${behind} to expire the keys of the snapshot`, async () => {
      const { nodes } = (await v2.keys.get('/data/new')).node;
      return nodes.every(({ expiration }) => expiration === undefined) || undefined;
    });

    await saveSnapshotsThroughV2(cluster, [behind]);
    await cluster.kill(behind);
    await cluster.heal();
    expectSameFields(
      await readState(cluster, behind),
      await readState(cluster, leader),
      `${behind} differs from ${leader} after a restart from its own snapshot`,
    );

    await etcd.call('alarm', { ...alarm, action: deactivate });
    await cluster.moveLeader(behind);
    await expectRejection(
      v2.members.remove(removedId.toString(16)),
      'permanently removed',
      `${behind} forgot that a member was removed`,
    );
    // Two are a majority only if the learner has no vote.
    await cluster.kill(other);
    await client.via(behind).put('color', 'red');
    await etcd.call('memberRemove', { id: learnerId });
  },
);

corralTest.concurrent(
  'both APIs enforce the current passwords and permissions after a member receives a snapshot or restarts from one',
  async ({ cluster }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    const [behind, other] = followers;
    await using v2 = new EtcdClient({ endpoints: [await getClientUrl(cluster, leader)], ...root });
    await using v3 = await cluster.etcd3({ node: leader });
    await using v3Root = await cluster.etcd3({ node: leader, ...root });
    const enableAuth = () => Promise.all([v2.auth.enable(), v3.call('authEnable', {})]);
    const disableAuth = () => Promise.all([v2.auth.disable(), v3Root.call('authDisable', {})]);
    await v2.keys.set('/app', '');
    await v2.auth.addRole('guest');
    await v2.auth.addRole('app');
    await v2.auth.grant('app', { read: ['/app'], write: ['/app'] });
    for (const [name, password] of [
      [root.username, root.password],
      ['app', 'old'],
    ] as const) {
      await v2.auth.setPassword(name, password);
      await v3.call('userAdd', { name, password });
      await v3.call('roleAdd', { name });
      await v3.call('userGrantRole', { user: name, role: name });
    }
    await v2.auth.grantRoles('app', ['app']);
    await v3.call('roleGrantPermission', {
      name: 'app',
      perm: { key: '/app', permType: readWrite },
    });
    await enableAuth();

    // The follower keeps running, so the snapshot must also replace the permissions and tokens that it has cached.
    expect(
      await listAccess(cluster, behind, 'old'),
      `${behind} denies a user's permissions`,
    ).toEqual(['v2 read', 'v2 write', 'v3 read', 'v3 write']);
    using connection = await connectGrpc(cluster, behind);
    const { token } = await connection.call('authenticate', { name: 'app', password: 'old' });
    await cluster.refuse([leader, other], behind);
    await cluster.refuse(behind, [leader, other]);
    await disableAuth();
    await v2.auth.setPassword('app', 'new');
    await v2.auth.revoke('app', { read: [], write: ['/app'] });
    await v3.call('userChangePassword', { name: 'app', password: 'new' });
    await v3.call('roleGrantPermission', {
      name: 'app',
      perm: { key: '/app', permType: readOnly },
    });
    await compactLogs(cluster, { members: [leader, other] });
    await enableAuth();
    await saveSnapshots(cluster, { members: [leader, other], user: root });
    const waitForSentSnapshot = await trackSentSnapshots(cluster, [leader, other]);

    const expectNewRules = async (node: string): Promise<void> => {
      expect(
        await listAccess(cluster, node),
        `${node} admits anonymous clients after a snapshot`,
      ).toEqual([]);
      expect(
        await listAccess(cluster, node, 'old'),
        `${node} accepts an old password after a snapshot`,
      ).toEqual([]);
      expect(
        await listAccess(cluster, node, 'new'),
        `${node} does not apply the new password and permissions after a snapshot`,
      ).toEqual(['v2 read', 'v3 read']);
    };
    await cluster.heal();
    await waitForSentSnapshot();
    await expectNewRules(behind);
    await expectRejection(
      connection.call('range', { key: '/app' }, { token }),
      'invalid auth token',
      `${behind} accepts the token of an old password after a snapshot`,
    );

    await cluster.kill('all');
    await cluster.heal();
    await cluster.waitFor.roles({ within: '30s' });
    for (const node of [leader, ...followers]) await expectNewRules(node);
    await disableAuth();
  },
);

/** Like `saveSnapshots`, which adds v3 commands to the log. */
async function saveSnapshotsThroughV2(
  cluster: Cluster,
  members: readonly [string, ...string[]],
): Promise<void> {
  const countSnapshots = (node: string): Promise<number> =>
    cluster.metric(node, 'etcd_debugging_snap_save_total_duration_seconds_count');
  const before = await Promise.all(members.map(countSnapshots));
  await using v2 = await cluster.client({ node: members[0] });
  await cluster.waitFor.until(
    `${members.join(' and ')} to save a snapshot`,
    async () => {
      await Promise.all(Array.from({ length: 30 }, () => v2.keys.set('/filler', '')));
      const counts = await Promise.all(members.map(countSnapshots));
      // The first one may have started earlier.
      return counts.every((count, i) => count >= (before[i] ?? 0) + 2) || undefined;
    },
    { within: '60s' },
  );
}

/** Returns what an up-to-date member lets the user `app` do with its key. Without a password, the client is anonymous. */
async function listAccess(
  cluster: Cluster,
  node: string,
  password?: string,
): Promise<readonly string[]> {
  const endpoints = [await getClientUrl(cluster, node)];
  await using v2Root = new EtcdClient({ endpoints, ...root, timeoutMs: 30_000 });
  await v2Root.keys.get('/app', { quorum: true });

  const user = password === undefined ? {} : { username: 'app', password };
  await using v2 = new EtcdClient({ endpoints, ...user });
  await using v3 = await cluster.etcd3({ node, ...user });
  const requests = {
    'v2 read': () => v2.keys.get('/app'),
    'v2 write': () => v2.keys.set('/app', ''),
    'v3 read': () => v3.get('/app'),
    'v3 write': () => v3.put('/app', ''),
  };
  const allowed: string[] = [];
  for (const [name, send] of Object.entries(requests)) {
    await send().then(
      () => allowed.push(name),
      (error: unknown) =>
        expect(
          String(error),
          `a ${name} at ${node} failed for another reason than authentication`,
        ).toMatch(
          /requires user authentication|user name is empty|authentication failed|permission denied/,
        ),
    );
  }
  return allowed;
}
