// Tests transferring leadership to a given member.
import { expect, it } from 'vitest';
import { cluster } from '../support/test-cluster.js';

it('moveLeader succeeds on the leader and fails on a follower', async () => {
  const three = cluster();
  const leader = await three.leader();
  const [target, other] = await three.followers();

  const byFollower = await three.outcome(other.server.backend.moveLeader(target.id));
  const byLeader = await three.outcome(leader.server.backend.moveLeader(target.id));

  expect([byFollower, byLeader]).toEqual([false, true]);
  expect((await three.leader()).id).toBe(target.id);
});
