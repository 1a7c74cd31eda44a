// Tests etcd's rule that rejects a membership change if too few members are connected. Runs on a
// manual clock.
import { expect, it } from 'vitest';
import type { MemberOutcome } from '../../../src/member/common/backend.js';
import {
  startCluster,
  waitForPublishedNames,
  waitUntilHealthy,
  runEventLoop,
} from '../../support/test-cluster.js';
import type { TestCluster, TestMember } from '../../support/test-cluster.js';

/** Slightly more than the five seconds for which a peer must be connected to count as healthy. */
const healthIntervalMs = 5_100;

type Change = (member: TestMember) => Promise<MemberOutcome>;

const add: Change = ({ server }) => server.backend.addMember(['http://d4:2380']);
const addLearner: Change = ({ server }) => server.backend.addLearner(['http://d4:2380']);
const remove =
  (id: string): Change =>
  ({ server }) =>
    server.backend.removeMember(id);

const unhealthy = { ok: false, refusal: { kind: 'unhealthy' } };

async function startHealthyCluster(ids: readonly string[], strict = true): Promise<TestCluster> {
  const cluster = startCluster([...ids], { strictReconfigCheck: strict });
  await waitUntilHealthy(cluster, await cluster.leader());
  return cluster;
}

/** Starts three members and kills a follower. Returns the two survivors and the ID of the dead member. */
async function killOneOfThree(strict = true) {
  const cluster = await startHealthyCluster(['a1', 'b2', 'c3'], strict);
  const [dead, other] = await cluster.followers();
  const leader = await cluster.leader();
  await cluster.kill(dead.id);
  await cluster.clock.advance(healthIntervalMs);
  return { cluster, leader, other, deadId: dead.id };
}

it('rejects changes that would lose quorum, and keeps accepting writes', async () => {
  const { cluster, leader, other } = await killOneOfThree();

  for (const change of [remove(other.id), remove(leader.id), add, addLearner]) {
    expect(await cluster.waitFor(change(leader))).toMatchObject(unhealthy);
    expect(await cluster.waitFor(change(other))).toMatchObject(unhealthy);
  }

  expect(leader.server.backend.members()).toHaveLength(3);
  expect((await cluster.waitFor(cluster.write(leader, 'k'))).ok).toBe(true);
});

it('allows removing the dead member, and then adding a new one', async () => {
  const { cluster, leader, deadId } = await killOneOfThree();

  expect(await cluster.waitFor(remove(deadId)(leader))).toMatchObject({ ok: true });
  expect(await cluster.waitFor(add(leader))).toMatchObject({ ok: true });
});

it('allows any change without the strict reconfig check', async () => {
  const { cluster, leader, other } = await killOneOfThree(false);

  expect(await cluster.waitFor(add(leader))).toMatchObject({ ok: true });
  expect(await cluster.waitFor(remove(other.id)(leader))).toMatchObject({ ok: true });
});

it('rejects a change sent to a member that has been connected for under five seconds', async () => {
  const cluster = await startHealthyCluster(['a1', 'b2', 'c3', 'd5', 'e6']);
  const leader = await cluster.leader();
  const [id] = [...cluster.members.keys()].filter((memberId) => memberId !== leader.id);
  const restarted = cluster.start(id!, await cluster.kill(id!));
  await cluster.leader();

  expect(await cluster.waitFor(add(restarted))).toMatchObject(unhealthy);
  expect(await cluster.waitFor(add(leader))).toMatchObject({ ok: true });
  await cluster.clock.advance(healthIntervalMs);
  expect(await cluster.waitFor(remove(leader.id)(restarted))).toMatchObject({ ok: true });
});

it('still counts a silent member as connected, as etcd does', async () => {
  const cluster = await startHealthyCluster(['a1', 'b2', 'c3']);
  const leader = await cluster.leader();
  const [silent, other] = await cluster.followers();

  cluster.network.isolate(silent.id, true, 'silent');
  await cluster.clock.advance(healthIntervalMs);

  expect(await cluster.waitFor(add(leader))).toMatchObject({ ok: true });
  expect(await cluster.waitFor(remove(other.id)(leader))).toMatchObject({ ok: true });
});

it('treats a member as disconnected after five minutes of silence', async () => {
  const cluster = await startHealthyCluster(['a1', 'b2', 'c3']);
  const leader = await cluster.leader();
  const [silent, other] = await cluster.followers();

  cluster.network.isolate(silent.id, true, 'silent');
  await cluster.clock.advance(300_000);

  expect(await cluster.waitFor(remove(other.id)(leader))).toMatchObject(unhealthy);
  expect((await cluster.waitFor(cluster.write(leader, 'k'))).ok).toBe(true);
});

it('can always add a second member, but not a third while one of two is down', async () => {
  const singleMemberCluster = startCluster(['a1']);
  await waitForPublishedNames(singleMemberCluster, await singleMemberCluster.leader());
  expect(await singleMemberCluster.waitFor(add(singleMemberCluster.member('a1')))).toMatchObject({
    ok: true,
  });

  const twoMemberCluster = await startHealthyCluster(['a1', 'b2']);
  const leader = await twoMemberCluster.leader();
  const [id] = [...twoMemberCluster.members.keys()].filter((name) => name !== leader.id);
  await twoMemberCluster.kill(id!);
  await runEventLoop();
  expect(await twoMemberCluster.waitFor(addLearner(leader))).toMatchObject(unhealthy);
});
