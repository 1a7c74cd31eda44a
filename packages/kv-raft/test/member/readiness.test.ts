// Tests when a member reports that it is ready (`isAnnounced`), and when it stops waiting for other
// members (`isAlone`).
import { expect, it } from 'vitest';
import { makeHardState } from '../support/disk/entries.js';
import { MemoryStorage } from '../support/disk/memory-storage.js';
import { startCluster, waitForPublishedNames, runEventLoop } from '../support/test-cluster.js';

it('is ready only while it knows a leader and has applied an entry from that leader', async () => {
  const cluster = startCluster();
  const atStartup = [...cluster.members.values()].map(({ server }) => server.isAnnounced);
  await waitForPublishedNames(cluster, await cluster.leader());
  const [lagging, otherFollower] = await cluster.followers();
  await cluster.until('the member to be ready', () => lagging.server.isAnnounced || undefined);

  await cluster.kill((await cluster.leader()).id);
  await cluster.until('no leader', () =>
    lagging.server.backend.raft.leaderId === undefined ? true : undefined,
  );
  const whileLeaderless = lagging.server.isAnnounced;
  cluster.network.shouldDrop = ({ kind }, _from, to) => kind === 'append' && to === lagging.id;
  await cluster.until('the next leader', () => lagging.server.backend.raft.leaderId);
  const beforeLeaderEntry = lagging.server.isAnnounced;
  expect(lagging.server.describeUnreadiness()).toContain("but no entry of the leader's term");
  cluster.network.shouldDrop = () => false;
  await cluster.until(
    "the new leader's first entry",
    () => lagging.server.isAnnounced || undefined,
  );

  expect(atStartup).toEqual([false, false, false]);
  expect([whileLeaderless, beforeLeaderEntry, otherFollower.server.isAnnounced]).toEqual([
    false,
    false,
    true,
  ]);
});

it('is not ready until its name is published', async () => {
  const cluster = startCluster();
  cluster.network.shouldDrop = ({ kind }) => kind === 'propose';
  const leader = await cluster.leader();
  const [follower] = await cluster.followers();
  await cluster.waitFor(cluster.write(leader, 'key'));
  await cluster.until('the write', () => cluster.localValue(follower, 'key'));
  const beforePublish = follower.server.isAnnounced;
  expect(follower.server.describeUnreadiness()).toContain('not published yet');
  cluster.network.shouldDrop = () => false;

  await cluster.until('the member to be ready', () => follower.server.isAnnounced || undefined);

  expect(beforePublish).toBe(false);
  expect(follower.server.describeUnreadiness()).toContain('has not caught up');
});

it('reports isAlone once it steps down after its only peer dies', async () => {
  const cluster = startCluster(['a1', 'b2']);
  const { id, server } = await cluster.leader();
  await cluster.kill(id === 'a1' ? 'b2' : 'a1');
  await runEventLoop();
  const beforeStepDown = [server.backend.raft.leaderId, server.isAlone];

  await cluster.until('no leader', () =>
    server.backend.raft.leaderId === undefined ? true : undefined,
  );

  expect([beforeStepDown, server.isAlone]).toEqual([[id, false], true]);
});

it('reports isAlone only if there is no leader and no quorum is connected', async () => {
  const cluster = startCluster();
  const leader = await cluster.leader();
  const [follower, otherFollower] = await cluster.followers();
  const { server } = follower;
  const states = [server.isAlone];
  cluster.network.shouldDrop = ({ kind }) => kind === 'voteRequest';
  await cluster.kill(leader.id);
  await cluster.until('no leader', () =>
    server.backend.raft.leaderId === undefined ? true : undefined,
  );
  states.push(server.isAlone);
  expect(server.describeUnreadiness()).toBe('no leader is known');
  await cluster.kill(otherFollower.id);
  await runEventLoop();
  states.push(server.isAlone);
  expect(server.describeUnreadiness()).toContain('too few members are connected');
  const joiningMember = cluster.start(
    'd4',
    new MemoryStorage({ clusterId: 'c1', memberId: 'd4' }, [], makeHardState(0)),
  );
  states.push(joiningMember.server.isAlone);

  expect(states).toEqual([false, false, true, false]);
});
