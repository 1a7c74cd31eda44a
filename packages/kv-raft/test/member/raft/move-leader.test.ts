// Tests transferring leadership to a given member.
import { expect, it } from 'vitest';
import { startCluster } from '../../support/test-cluster.js';

it('moveLeader succeeds on the leader and fails on a follower', async () => {
  const cluster = startCluster();
  const leader = await cluster.leader();
  const [target, other] = await cluster.followers();

  const byFollower = await cluster.waitFor(other.server.backend.moveLeader(target.id));
  const byLeader = await cluster.waitFor(leader.server.backend.moveLeader(target.id));

  expect([byFollower, byLeader]).toEqual([false, true]);
  expect((await cluster.leader()).id).toBe(target.id);
});
