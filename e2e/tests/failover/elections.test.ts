// Leader election, pre-vote and leadership transfer.
import {
  connectGrpc,
  expect,
  failoverTest as test,
  listByMemberId,
  repeatSetUp,
  restartAndWaitForLeader,
  waitForLocalValue,
  waitUntilLeaderless,
} from 'corral/vitest';
import { expectValue } from './support/assertions.js';

test.concurrent('a follower that missed a write cannot become leader', async ({
  cluster,
  client,
}) => {
  // After a restart, the member with the lowest ID campaigns first. Let that one fall behind.
  const [stale, upToDate, leader] = await listByMemberId(cluster);
  await cluster.moveLeader(leader);
  // Unlike a partition, a refused connection does not deliver its messages once it is healed.
  await cluster.refuse([leader, upToDate], stale);
  await cluster.refuse(stale, [leader, upToDate]);
  await client.via(leader).put('color', 'red');
  await waitUntilLeaderless(cluster, [stale]);
  const staleValues = await cluster.waitFor.until(`${stale} to answer a local read`, async () => {
    const values = await client.via(stale).tryLocalGet('color');
    return values.length > 0 ? values : undefined;
  });
  expect(staleValues, `${stale} received a write although it was cut off`).not.toContain('red');

  // The stale follower is already campaigning when the only other voter returns.
  await cluster.kill([leader, upToDate]);
  await cluster.heal({ node: stale });
  const winner = await restartAndWaitForLeader(cluster, [upToDate]);

  expect(
    winner,
    `${stale} missed the acknowledged write color=red, so ${upToDate} must not vote for it. The new leader`,
  ).toBe(upToDate);
  await expectValue(client, stale, 'color', 'red');
});

test.concurrent('an isolated follower does not start a new term, which would depose the leader when it returns', async ({
  cluster,
  client,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  const [isolated] = followers;
  await cluster.isolate(isolated);
  await waitUntilLeaderless(cluster, [isolated]);
  await client.via(leader).put('color', 'red');

  const readTerm = (node: string): Promise<number> =>
    cluster.waitFor.until(
      `the term of ${node}`,
      ({ nodes }) => nodes.find(({ name }) => name === node)?.raft?.term,
    );
  expect(
    await readTerm(isolated),
    `${isolated} started a new term while it was isolated`,
  ).toBeLessThanOrEqual(await readTerm(leader));
  await cluster.heal();
  await expectValue(client, isolated, 'color', 'red');
});

test.concurrent('a follower that cannot reach the leader does not depose it while the others can', async ({
  cluster,
}) => {
  // A busy host may cause an election too, but not in every round.
  await repeatSetUp('the leader to outlast the campaigns of a follower', async () => {
    await cluster.heal();
    await cluster.waitFor.converged();
    const { leader, followers } = await cluster.waitFor.roles();
    const [follower] = followers;
    const term = (await cluster.waitFor.leader()).raft?.term;
    await cluster.partition(leader, follower);
    // Without writes, the follower's log stays up to date, so that is no reason to reject it.
    let campaignAt: number | undefined;
    const outcome = await cluster.waitFor.until(
      `the campaigns of ${follower} to end`,
      async () => {
        if ((await cluster.metric(follower, 'etcd_server_has_leader')) === 0)
          campaignAt ??= performance.now();
        // A rejected campaign leaves no trace, but the next one starts within two election timeouts.
        const hasCampaignedTwice =
          campaignAt !== undefined && performance.now() - campaignAt > 3_000;
        const { name, raft } = await cluster.waitFor.leader();
        if (name !== leader || raft?.term !== term) return 'deposed';
        return hasCampaignedTwice ? 'kept' : undefined;
      },
      { within: '30s' },
    );
    return outcome === 'kept';
  });
});

test.concurrent('members that are all without a leader elect only one, even over slow links', async ({
  cluster,
  client,
}) => {
  const members = await listByMemberId(cluster);
  // The delay makes it likely that campaigns overlap.
  // After the test, the fixture checks that no term had two leaders.
  for (const node of members) {
    const peers = members.filter((name) => name !== node);
    await cluster.slow(node, peers, { delayMs: 100 });
  }
  for (const value of ['red', 'green']) {
    const fault = await cluster.loseLeader();
    await waitUntilLeaderless(cluster, members);
    await cluster.heal({ id: fault?.id });
    const leader = await cluster.waitFor.leader({ within: '60s' });
    await client.via(leader.name).put('color', value);
  }
});

test.concurrent('the leadership moves to a chosen member, even over a slow link and under load', async ({
  cluster,
  startWorkload,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  const [target] = followers;
  const workload = await startWorkload({ through: [leader, ...followers], rate: 50 });
  await cluster.slow(leader, target, { delayMs: 150 });
  await workload.progress(10, 30_000);

  await cluster.moveLeader(target);
  await workload.progress(10, 30_000);
  await cluster.moveLeader(leader);
});

test.concurrent('a leader abandons a transfer to an unreachable member, and accepts writes again', async ({
  cluster,
  client,
}) => {
  // An unplanned election ends a transfer too.
  const { leader, target } = await repeatSetUp('a transfer to time out', async () => {
    await cluster.heal();
    const roles = await cluster.waitFor.roles();
    const { name, memberId } = await cluster.resolve(roles.followers[0], { units: false });
    await cluster.isolate(name);
    using connection = await connectGrpc(cluster, roles.leader);
    const outcome = await connection
      .call('moveLeader', { targetId: BigInt(`0x${memberId ?? ''}`) }, { 'grpc-timeout': '2S' })
      .then(() => 'moved', String);
    return /timed out|deadline/i.test(outcome) && { leader: roles.leader, target: name };
  });
  await client.via(leader).put('color', 'red');

  // The healed link may still deliver the request to campaign, now that the target lacks a write.
  await cluster.heal();
  await expectValue(client, target, 'color', 'red');
  await cluster.moveLeader(target);
  await client.via(leader).put('color', 'green');
});

// With this timeout, only a transfer can produce a leader within the wait below.
test
  .extend('spec', { set: { 'election-timeout': 8_000 }, store: 'corral' })
  .concurrent(
    'a leader that is stopped hands over without an election timeout',
    async ({ cluster, client }) => {
      const { leader } = await cluster.waitFor.roles();
      await client.via(leader).put('color', 'red');
      await cluster.act(leader, 'stop');
      await cluster.waitFor.leader({ not: leader, within: '4s' });
      await cluster.act(leader, 'start');
      await expectValue(client, leader, 'color', 'red');
    },
  );

test
  .extend('spec', { central: 5 })
  .concurrent(
    'five members tolerate the loss of two, but not of three',
    async ({ cluster, client, monitor, startWorkload }) => {
      const { leader, followers } = await cluster.waitFor.roles();
      await client.via(leader).put('color', 'red');
      await cluster.kill([leader, followers[0]]);
      const { name: newLeader } = await cluster.waitFor.leader({ not: leader, within: '30s' });
      // A new leader serves reads before any client has written in its term.
      await expectValue(client, newLeader, 'color', 'red');
      await client.via(newLeader).put('color', 'green');
      const workload = await startWorkload({ through: followers.slice(1), rate: 30 });
      await workload.progress(20, 30_000);
      await workload.halt();

      const [third = '', survivor = ''] = followers.slice(1).filter((name) => name !== newLeader);
      await cluster.kill(third);
      const isAcknowledged = await client.via(newLeader).tryPut('size', 'large');
      expect(isAcknowledged, `${newLeader} acknowledged a write with two of five members`).toBe(
        false,
      );
      await waitUntilLeaderless(cluster, [newLeader, survivor]);
      expect(
        (await cluster.status({ units: false })).state,
        `the status misses that ${newLeader} and ${survivor} have no quorum`,
      ).toBe('no-quorum');
      // A local read needs no quorum.
      await waitForLocalValue(monitor, survivor, 'color', 'green');

      await cluster.heal({ node: leader });
      await expectValue(client, leader, 'color', 'green');
    },
  );
