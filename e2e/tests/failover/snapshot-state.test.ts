// A snapshot holds the whole state, whether a member restarts from its own or receives the leader's.
import { addLearner, expect, failoverTest, findUnusedPeerUrl, saveSnapshots } from 'corral/vitest';
import { createData, deleteData, readState } from './support/snapshots.js';

// These tests are not about elections. A long timeout keeps a busy host from causing one.
const set = { 'snapshot-count': 50, 'election-timeout': 3_000, 'bcrypt-cost': 4 };
const test = failoverTest.extend('spec', { set });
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
