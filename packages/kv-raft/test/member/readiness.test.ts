// Tests when a member reports that it is ready (`isAnnounced`), and when it stops waiting for other
// members (`isAlone`).
import { expect, it } from 'vitest';
import { hard } from '../support/entries.js';
import { MemoryStorage } from '../support/memory-storage.js';
import { cluster, namesPublished, turns } from '../support/test-cluster.js';

it("is announced once its name is published and it has applied the leader's first entry", async () => {
  const cluster = cluster();
  const atStartup = [...cluster.members.values()].map(({ server }) => server.isAnnounced);
  await namesPublished(cluster, await cluster.leader());
  const [lagging, otherFollower] = await cluster.followers();
  await cluster.until('the member to be announced', () => lagging.server.isAnnounced || undefined);

  await cluster.kill((await cluster.leader()).id);
  await cluster.until('no leader', () =>
    lagging.server.backend.raft.leaderId === undefined ? true : undefined,
  );
  const whileLeaderless = lagging.server.isAnnounced;
  cluster.network.drops = ({ kind }, _from, to) => kind === 'append' && to === lagging.id;
  await cluster.until('the next leader', () => lagging.server.backend.raft.leaderId);
  const beforeLeaderEntry = lagging.server.isAnnounced;
  cluster.network.drops = () => false;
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

it('is not announced before its name is published', async () => {
  const cluster = cluster();
  cluster.network.drops = ({ kind }) => kind === 'propose';
  const leader = await cluster.leader();
  const [follower] = await cluster.followers();
  await cluster.outcome(cluster.write(leader, 'key'));
  await cluster.until('the write', () => cluster.value(follower, 'key'));
  const beforePublish = follower.server.isAnnounced;
  cluster.network.drops = () => false;

  await cluster.until('the member to be announced', () => follower.server.isAnnounced || undefined);

  expect(beforePublish).toBe(false);
});

it('is alone after it steps down because its only peer died', async () => {
  const cluster = cluster(['a1', 'b2']);
  const { id, server } = await cluster.leader();
  await cluster.kill(id === 'a1' ? 'b2' : 'a1');
  await turns();
  const beforeStepDown = [server.backend.raft.leaderId, server.isAlone];

  await cluster.until('no leader', () =>
    server.backend.raft.leaderId === undefined ? true : undefined,
  );

  expect([beforeStepDown, server.isAlone]).toEqual([[id, false], true]);
});

it('is alone only if there is no leader and no quorum is connected', async () => {
  const cluster = cluster();
  const leader = await cluster.leader();
  const [follower, otherFollower] = await cluster.followers();
  const { server } = follower;
  const states = [server.isAlone];
  cluster.network.drops = ({ kind }) => kind === 'voteRequest';
  await cluster.kill(leader.id);
  await cluster.until('no leader', () =>
    server.backend.raft.leaderId === undefined ? true : undefined,
  );
  states.push(server.isAlone);
  await cluster.kill(otherFollower.id);
  await turns();
  states.push(server.isAlone);
  const joiningMember = cluster.start(
    'd4',
    new MemoryStorage({ clusterId: 'c1', memberId: 'd4' }, [], hard(0)),
  );
  states.push(joiningMember.server.isAlone);

  expect(states).toEqual([false, false, true, false]);
});
