// Tests what a member concludes from its connections: which peers are up, which have exited, and
// when to hold an election.
import { expect, it } from 'vitest';
import { cluster, turns } from '../support/test-cluster.js';

it('reports when a peer connected, or whether it is silent or has exited', async () => {
  const three = cluster();
  const { id, server } = await three.leader();
  const [one, other] = await three.followers();
  const link = (): unknown => server.backend.linkTo(one.id);
  const seen = [link()];

  three.network.isolate(one.id);
  await turns();
  seen.push(link());
  await three.clock.advance(50);
  const back = three.clock.now();
  three.network.isolate(one.id, false);
  await turns();
  seen.push(link());
  const storage = await three.kill(one.id);
  await turns();
  seen.push(link());
  three.start(one.id, storage);
  await turns();
  three.network.isolate(one.id);
  await turns();
  seen.push(link());

  expect(seen).toEqual([0, 'silent', back, 'ended', 'silent']);
  expect(other.server.backend.linkTo(id)).toBe(0);
});

it('elects the lowest ID in a new cluster without waiting for an election timeout', async () => {
  const three = cluster();

  const leader = await three.leader();

  expect([leader.id, leader.server.backend.raft.term]).toEqual(['a1', 2]);
  expect(three.clock.now()).toBeLessThan(500);
});

it("elects a new leader immediately when the leader's process exits", async () => {
  const three = cluster();
  const leader = await three.leader();
  const from = three.clock.now();

  await three.kill(leader.id);
  await three.leader();

  expect(three.clock.now() - from).toBeLessThan(500);
});

it("counts each follower's successful replies and disconnects", async () => {
  const three = cluster();
  const leader = await three.leader();
  const [one] = await three.followers();
  await three.outcome(three.write(leader, 'key'));
  const counts = () =>
    leader.server.backend.followerStats().find(({ id }) => id === one.id)?.counts;
  const before = counts();

  three.network.isolate(one.id);
  await turns();

  expect(before?.success).toBeGreaterThan(0);
  expect(counts()?.fail).toBe((before?.fail ?? 0) + 1);
});
