// Tests how a member reacts to its peer connections: detecting that a peer is down or has exited,
// and starting an election early.
import { expect, it } from 'vitest';
import { startCluster, runEventLoop } from '../support/test-cluster.js';

it('reports when a peer connected, or whether it is silent or has exited', async () => {
  const cluster = startCluster();
  const { id, server } = await cluster.leader();
  const [follower, otherFollower] = await cluster.followers();
  const linkState = (): unknown => server.backend.linkTo(follower.id);
  const linkStates = [linkState()];

  cluster.network.isolate(follower.id);
  await runEventLoop();
  linkStates.push(linkState());
  await cluster.clock.advance(50);
  const reconnectedAt = cluster.clock.now();
  cluster.network.isolate(follower.id, false);
  await runEventLoop();
  linkStates.push(linkState());
  const storage = await cluster.kill(follower.id);
  await runEventLoop();
  linkStates.push(linkState());
  cluster.start(follower.id, storage);
  await runEventLoop();
  cluster.network.isolate(follower.id);
  await runEventLoop();
  linkStates.push(linkState());

  expect(linkStates).toEqual([0, 'silent', reconnectedAt, 'ended', 'silent']);
  expect(otherFollower.server.backend.linkTo(id)).toBe(0);
});

it('elects the member with the lowest ID in a new cluster, without an election timeout', async () => {
  const cluster = startCluster();

  const leader = await cluster.leader();

  expect([leader.id, leader.server.backend.raft.term]).toEqual(['a1', 2]);
  expect(cluster.clock.now()).toBeLessThan(500);
});

it("elects a new leader immediately when the leader's process exits", async () => {
  const cluster = startCluster();
  const leader = await cluster.leader();
  const startTime = cluster.clock.now();

  await cluster.kill(leader.id);
  await cluster.leader();

  expect(cluster.clock.now() - startTime).toBeLessThan(500);
});

it("counts each follower's successful replies and disconnects", async () => {
  const cluster = startCluster();
  const leader = await cluster.leader();
  const [follower] = await cluster.followers();
  await cluster.waitFor(cluster.write(leader, 'key'));
  const counts = () =>
    leader.server.backend.followerStats().find(({ id }) => id === follower.id)?.counts;
  const before = counts();

  cluster.network.isolate(follower.id);
  await runEventLoop();

  expect(before?.success).toBeGreaterThan(0);
  expect(counts()?.fail).toBe((before?.fail ?? 0) + 1);
});
