// Tests transferring leadership to a given member.
import { expect, it } from 'vitest';
import { cluster } from '../support/test-cluster.js';

it('moveLeader succeeds on the leader and fails on a follower', async () => {
  const cluster = cluster();
  const leader = await cluster.leader();
  const [target, other] = await cluster.followers();

  const byFollower = await cluster.outcome(other.server.backend.moveLeader(target.id));
  const byLeader = await cluster.outcome(leader.server.backend.moveLeader(target.id));

  expect([byFollower, byLeader]).toEqual([false, true]);
  expect((await cluster.leader()).id).toBe(target.id);
});
