// The majority follows the member list as members are added, promoted and removed.
import {
  addLearner,
  expect,
  failoverTest as test,
  findUnusedPeerUrl,
  waitForLocalValue,
  waitUntilLeaderless,
} from 'corral/vitest';
import type { Cluster } from 'corral/vitest';
import { stableLeader } from '../../support/stable-leader.js';
import { expectRejection, expectValue } from './support/assertions.js';

const stableLeaderTest = test.extend('spec', { set: stableLeader });

test.concurrent('an added member has all data and raises the majority, also after a restart', async ({
  cluster,
  client,
  startWorkload,
}) => {
  await client.via('n1').put('color', 'red');
  const workload = await startWorkload({ rate: 30 });
  const added = await cluster.addNode('central');
  await expectValue(client, added, 'color', 'red');
  await workload.halt();

  const expectMajorityOfThree = async (leader: string): Promise<void> => {
    await cluster.moveLeader(leader);
    await cluster.kill(['n2', 'n3']);
    const isAcknowledged = await client.via(leader, { timeoutMs: 1_000 }).tryPut('size', leader);
    expect(isAcknowledged, `${leader} acknowledged a write with two of four members`).toBe(false);
    await waitUntilLeaderless(cluster, ['n1', added]);
  };
  await expectMajorityOfThree(added);
  await cluster.kill(['n1', added]);
  await cluster.heal();
  await expectMajorityOfThree('n1');

  await cluster.heal({ node: 'n2' });
  await client.via(added).put('color', 'green');
});

test
  .extend('spec', { central: 4 })
  .concurrent(
    'a removed leader is replaced, and no longer counts toward the majority, also after a restart',
    async ({ cluster, client, startWorkload }) => {
      const { leader, followers } = await cluster.waitFor.roles();
      const [first, second, third = ''] = followers;
      const workload = await startWorkload({ through: followers, rate: 30 });
      await cluster.removeNode(leader);
      await workload.progress(10, 30_000);
      await workload.halt();

      // Two are a majority of three, but not of four.
      await cluster.kill(third);
      await client.via(first).put('color', 'red');
      await cluster.kill([first, second]);
      await cluster.heal({ node: `${second},${third}` });
      await expectValue(client, third, 'color', 'red');
      for (const node of [second, third])
        expect(
          await listMemberIds(cluster, node),
          `${node} does not list three members after the removal of ${leader}`,
        ).toHaveLength(3);
    },
  );

test.concurrent('a member that was removed during a partition stops when it returns', async ({
  cluster,
  client,
  monitor,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  const [removed, remaining] = followers;
  const { clientUrls } = await cluster.resolve(removed);
  monitor.allowCrash(removed);
  await cluster.isolate(removed);
  await removeMember(cluster, removed);
  await client.via(leader).put('color', 'red');

  const isServing = (): Promise<boolean> =>
    fetch(`${clientUrls[0] ?? ''}/version`).then(
      () => true,
      () => false,
    );
  expect(await isServing(), `${removed} stopped serving before it could learn of its removal`).toBe(
    true,
  );
  await cluster.heal();
  await cluster.waitFor.until(`${removed} to stop serving`, async () =>
    (await isServing()) ? undefined : true,
  );
  await expectValue(client, remaining, 'color', 'red');
  expect(
    await listMemberIds(cluster, remaining),
    `${remaining} does not list two members after the removal of ${removed}`,
  ).toHaveLength(2);
});

stableLeaderTest.concurrent(
  'a change that would endanger the majority is rejected',
  async ({ cluster, client }) => {
    const peerUrl = await findUnusedPeerUrl(cluster);
    const learnerId = await addLearner(cluster, peerUrl);
    const { leader, followers } = await cluster.waitFor.roles();
    const [down, healthy] = followers;
    await using etcd = await cluster.etcd3({ node: leader });
    const membersBefore = await listMemberIds(cluster, leader);

    await expectRejection(
      etcd.call('memberPromote', { id: learnerId }),
      'in sync',
      `${leader} did not refuse to promote a learner that never started`,
    );
    const { members } = await etcd.call('memberList', {});
    const takenUrls = members.find(({ isLearner }) => !isLearner)?.peerUrls;
    await expectRejection(
      etcd.call('memberUpdate', { id: learnerId, peerUrls: takenUrls }),
      'already exists',
      `${leader} did not refuse a peer URL that is taken`,
    );

    await cluster.kill(down);
    await cluster.waitFor.until(`${leader} to notice that ${down} is down`, async () =>
      (await cluster.metric(leader, 'etcd_network_active_peers')) === 1 ? true : undefined,
    );
    const id = await findMemberId(cluster, healthy);
    await expectRejection(
      etcd.call('memberRemove', { id }),
      'unhealthy cluster',
      `${leader} did not refuse to remove ${healthy} while ${down} was down`,
    );
    await expectRejection(
      etcd.call('memberAdd', { peerUrls: [`${peerUrl}1`] }),
      'unhealthy cluster',
      `${leader} did not refuse a new member while ${down} was down`,
    );
    expect(
      await listMemberIds(cluster, leader),
      `a rejected change altered the members on ${leader}`,
    ).toEqual(membersBefore);
    await client.via(healthy).put('color', 'red');
    await etcd.call('memberRemove', { id: learnerId });
  },
);

test.concurrent('a learner receives all writes, but counts toward the majority only after its promotion', async ({
  cluster,
  client,
  monitor,
}) => {
  const [leader, voter, learner] = ['n1', 'n2', 'n3'] as const;
  await client.via(leader).put('color', 'red');
  monitor.allowCrash(learner);
  const id = await replaceWithLearner(cluster, learner);
  await waitForLocalValue(monitor, learner, 'color', 'red');

  await cluster.moveLeader(leader);
  await cluster.kill(voter);
  const isAcknowledged = await client.via(leader, { timeoutMs: 1_000 }).tryPut('size', 'large');
  expect(isAcknowledged, `${leader} counted the learner ${learner} toward the majority`).toBe(
    false,
  );
  await waitUntilLeaderless(cluster, [leader]);
  await cluster.heal();

  await using etcd = await cluster.etcd3({ node: leader });
  await cluster.waitFor.until(`${learner} to be promoted`, async () => {
    await etcd.call('memberPromote', { id }).catch(() => undefined);
    const { members } = await etcd.call('memberList', {});
    return members.some(({ isLearner }) => isLearner) ? undefined : true;
  });
  await cluster.moveLeader(learner);
  await cluster.kill(voter);
  await client.via(learner).put('color', 'green');
});

async function findMemberId(cluster: Cluster, node: string): Promise<bigint> {
  return BigInt(`0x${(await cluster.resolve(node)).memberId ?? ''}`);
}

async function listMemberIds(cluster: Cluster, node: string): Promise<readonly bigint[]> {
  await using etcd = await cluster.etcd3({ node });
  const { members } = await etcd.call('memberList', { linearizable: true });
  return members.map(({ id }) => id).sort((a, b) => Number(a - b));
}

/** Unlike `cluster.removeNode`, leaves the node running. */
async function removeMember(cluster: Cluster, node: string): Promise<void> {
  const id = await findMemberId(cluster, node);
  const other = node === 'n1' ? 'n2' : 'n1';
  await using etcd = await cluster.etcd3({ node: other });
  await cluster.waitFor.until(
    `${node} to be removed`,
    async () => {
      await etcd.call('memberRemove', { id }).catch(() => undefined);
      const { members } = await etcd.call('memberList', {});
      return members.some((member) => member.id === id) ? undefined : true;
    },
    { within: '30s' },
  );
}

/** Removes the member of a node, and starts a learner in its place. Returns the learner's ID. */
async function replaceWithLearner(cluster: Cluster, name: string): Promise<bigint> {
  const node = await cluster.resolve(name);
  const oldId = await findMemberId(cluster, name);
  await using etcd = await cluster.etcd3({ node: 'n1' });
  const { members } = await etcd.call('memberList', {});
  const run = async (script: string, input = ''): Promise<void> => {
    const { code, stderr } = await cluster.exec(name, ['sh', '-ec', script], { input });
    expect(code, `"${script}" failed on ${name} with ${stderr.trim()}`).toBe(0);
  };
  await run('systemctl stop etcd2');
  await removeMember(cluster, name);
  const [peerUrl = ''] = members.find(({ id }) => id === oldId)?.peerUrls ?? [];
  const learnerId = await addLearner(cluster, peerUrl);

  const peers = members.map((member) => `${member.name}=${member.peerUrls[0] ?? ''}`);
  const dropIn = `[Service]
Environment=ETCD_DATA_DIR=/var/lib/etcd2/learner ETCD_DISCOVERY=
Environment=ETCD_INITIAL_CLUSTER=${peers.join()} ETCD_INITIAL_CLUSTER_STATE=existing
`;
  // On a process node, commands start in the node's root, and a relative path needs no namespaces.
  const dir = `${node.root === null ? '/' : ''}etc/systemd/system/etcd2.service.d`;
  await run(`mkdir -p ${dir}; cat >${dir}/99-learner.conf`, dropIn);
  await run('systemctl daemon-reload; systemctl start etcd2');
  return learnerId;
}
