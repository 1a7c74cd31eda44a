// Tests etcd's connection health check for membership changes while some members are down. Runs on
// a manual clock.
import { expect, it } from 'vitest';
import type { MemberOutcome } from '../../src/member/backend.js';
import { cluster, namesPublished, takesChanges, turns } from '../support/test-cluster.js';
import type { TestCluster, TestMember } from '../support/test-cluster.js';

/** Slightly more than etcd's health interval. */
const healthyMs = 5_100;

type Change = (member: TestMember) => Promise<MemberOutcome>;

const add: Change = ({ server }) => server.backend.addMember(['http://d4:2380']);
const addLearner: Change = ({ server }) => server.backend.addLearner(['http://d4:2380']);
const remove =
  (id: string): Change =>
  ({ server }) =>
    server.backend.removeMember(id);

const unhealthy = { ok: false, refusal: { kind: 'unhealthy' } };

async function healthy(ids: readonly string[], strict = true): Promise<TestCluster> {
  const made = cluster([...ids], { strictReconfigCheck: strict });
  await takesChanges(made, await made.leader());
  return made;
}

/** Starts three members and kills a follower. Returns the two survivors and the ID of the dead member. */
async function oneOfThreeKilled(strict = true) {
  const three = await healthy(['a1', 'b2', 'c3'], strict);
  const [dead, other] = await three.followers();
  const leader = await three.leader();
  await three.kill(dead.id);
  await three.clock.advance(healthyMs);
  return { three, leader, other, dead: dead.id };
}

it('rejects changes that would lose quorum, and keeps accepting writes', async () => {
  const { three, leader, other } = await oneOfThreeKilled();

  for (const change of [remove(other.id), remove(leader.id), add, addLearner]) {
    expect(await three.outcome(change(leader))).toMatchObject(unhealthy);
    expect(await three.outcome(change(other))).toMatchObject(unhealthy);
  }

  expect(leader.server.backend.members()).toHaveLength(3);
  expect((await three.outcome(three.write(leader, 'k'))).ok).toBe(true);
});

it('allows removing the dead member, and then adding a new one', async () => {
  const { three, leader, dead } = await oneOfThreeKilled();

  expect(await three.outcome(remove(dead)(leader))).toMatchObject({ ok: true });
  expect(await three.outcome(add(leader))).toMatchObject({ ok: true });
});

it('allows any change without the strict reconfig check', async () => {
  const { three, leader, other } = await oneOfThreeKilled(false);

  expect(await three.outcome(add(leader))).toMatchObject({ ok: true });
  expect(await three.outcome(remove(other.id)(leader))).toMatchObject({ ok: true });
});

it('requires five seconds of connection time, as seen by the member that gets the request', async () => {
  const five = await healthy(['a1', 'b2', 'c3', 'd5', 'e6']);
  const leader = await five.leader();
  const [id] = [...five.members.keys()].filter((one) => one !== leader.id);
  const back = five.start(id!, await five.kill(id!));
  await five.leader();

  expect(await five.outcome(add(back))).toMatchObject(unhealthy);
  expect(await five.outcome(add(leader))).toMatchObject({ ok: true });
  await five.clock.advance(healthyMs);
  expect(await five.outcome(remove(leader.id)(back))).toMatchObject({ ok: true });
});

it("counts a silent member as connected, because etcd's connections stay open", async () => {
  const three = await healthy(['a1', 'b2', 'c3']);
  const leader = await three.leader();
  const [silent, other] = await three.followers();

  three.network.isolate(silent.id, true, 'silent');
  await three.clock.advance(healthyMs);

  expect(await three.outcome(add(leader))).toMatchObject({ ok: true });
  expect(await three.outcome(remove(other.id)(leader))).toMatchObject({ ok: true });
});

it('stops counting a member after five minutes of silence', async () => {
  const three = await healthy(['a1', 'b2', 'c3']);
  const leader = await three.leader();
  const [silent, other] = await three.followers();

  three.network.isolate(silent.id, true, 'silent');
  await three.clock.advance(300_000);

  expect(await three.outcome(remove(other.id)(leader))).toMatchObject(unhealthy);
  expect((await three.outcome(three.write(leader, 'k'))).ok).toBe(true);
});

it('adds a second member immediately, but no third while one of two is down', async () => {
  const one = cluster(['a1']);
  await namesPublished(one, await one.leader());
  expect(await one.outcome(add(one.member('a1')))).toMatchObject({ ok: true });

  const two = await healthy(['a1', 'b2']);
  const leader = await two.leader();
  const [id] = [...two.members.keys()].filter((name) => name !== leader.id);
  await two.kill(id!);
  await turns();
  expect(await two.outcome(addLearner(leader))).toMatchObject(unhealthy);
});
