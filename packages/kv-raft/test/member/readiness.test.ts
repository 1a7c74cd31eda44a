// Tests when a member reports that it is ready (`isAnnounced`), and when it stops waiting for other
// members (`isAlone`).
import { expect, it } from 'vitest';
import { hard } from '../support/entries.js';
import { MemoryStorage } from '../support/memory-storage.js';
import { cluster, namesPublished, turns } from '../support/test-cluster.js';

it("is announced once its name is published and it has applied the leader's first entry", async () => {
  const three = cluster();
  const starting = [...three.members.values()].map(({ server }) => server.isAnnounced);
  await namesPublished(three, await three.leader());
  const [behind, other] = await three.followers();
  await three.until('the member to be announced', () => behind.server.isAnnounced || undefined);

  await three.kill((await three.leader()).id);
  await three.until('no leader', () =>
    behind.server.backend.raft.leaderId === undefined ? true : undefined,
  );
  const leaderless = behind.server.isAnnounced;
  three.network.drops = ({ kind }, _from, to) => kind === 'append' && to === behind.id;
  await three.until('the next leader', () => behind.server.backend.raft.leaderId);
  const withoutEntry = behind.server.isAnnounced;
  three.network.drops = () => false;
  await three.until("the new leader's first entry", () => behind.server.isAnnounced || undefined);

  expect(starting).toEqual([false, false, false]);
  expect([leaderless, withoutEntry, other.server.isAnnounced]).toEqual([false, false, true]);
});

it('is not announced before its name is published', async () => {
  const three = cluster();
  three.network.drops = ({ kind }) => kind === 'propose';
  const leader = await three.leader();
  const [follower] = await three.followers();
  await three.outcome(three.write(leader, 'key'));
  await three.until('the write', () => three.value(follower, 'key'));
  const early = follower.server.isAnnounced;
  three.network.drops = () => false;

  await three.until('the member to be announced', () => follower.server.isAnnounced || undefined);

  expect(early).toBe(false);
});

it('is alone after it steps down because its only peer died', async () => {
  const two = cluster(['a1', 'b2']);
  const { id, server } = await two.leader();
  await two.kill(id === 'a1' ? 'b2' : 'a1');
  await turns();
  const atOnce = [server.backend.raft.leaderId, server.isAlone];

  await two.until('no leader', () =>
    server.backend.raft.leaderId === undefined ? true : undefined,
  );

  expect([atOnce, server.isAlone]).toEqual([[id, false], true]);
});

it('is alone only if there is no leader and no quorum is connected', async () => {
  const three = cluster();
  const leader = await three.leader();
  const [one, other] = await three.followers();
  const { server } = one;
  const seen = [server.isAlone];
  three.network.drops = ({ kind }) => kind === 'voteRequest';
  await three.kill(leader.id);
  await three.until('no leader', () =>
    server.backend.raft.leaderId === undefined ? true : undefined,
  );
  seen.push(server.isAlone);
  await three.kill(other.id);
  await turns();
  seen.push(server.isAlone);
  const joins = three.start(
    'd4',
    new MemoryStorage({ clusterId: 'c1', memberId: 'd4' }, [], hard(0)),
  );
  seen.push(joins.server.isAlone);

  expect(seen).toEqual([false, false, true, false]);
});
