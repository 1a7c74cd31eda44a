// Tests which state a role change resets, and what a new leader inherits from its predecessor.
import { expect, it } from 'vitest';
import type { Append, Message } from '../src/index.js';
import {
  Harness,
  appendAck,
  append,
  membershipChange,
  voteReply,
  filterByKind,
  preVoteReply,
  createStableLeader,
} from './support/harness.js';

function withMembershipChange({ entries: [first, ...rest], ...message }: Append): Message {
  const changeEntry = {
    ...first!,
    kind: 'membership' as const,
    change: membershipChange('update', 'c'),
  };
  return { ...message, entries: [changeEntry, ...rest] };
}

it('restarts the election timeout when a pre-vote starts', () => {
  const harness = new Harness({ term: 1, config: { preVote: true, random: { next: () => 0 } } });
  harness.tick(5);
  harness.campaign();

  const sent = [harness.tick(9), harness.tick(1)];

  expect(sent.map((messages) => messages.length)).toEqual([0, 2]);
});

it('restarts the election timeout when a pre-vote turns into an election', () => {
  const harness = new Harness({ term: 1, config: { preVote: true, random: { next: () => 0 } } });
  harness.campaign();
  harness.tick(9);
  harness.step(preVoteReply('b', 2));

  harness.tick(9);
  const before = [harness.core.role, harness.core.term];
  harness.tick(1);

  expect([before, harness.core.role]).toEqual([['candidate', 2], 'preCandidate']);
});

it('restarts the CheckQuorum timer when a candidate becomes leader', () => {
  const harness = new Harness({ term: 1, config: { random: { next: () => 0 } } });
  harness.campaign();
  harness.tick(9);
  harness.step(voteReply('b', 2));

  // All followers count as active at the first quorum check.
  harness.tick(19);
  const before = harness.core.role;
  harness.tick(1);

  expect([before, harness.core.role]).toEqual(['leader', 'follower']);
});

it('still sends the delayed commit index after being reelected', () => {
  const harness = createStableLeader({ log: [1, 1, 1], config: { commitDelayMs: 2 } });
  // Another member becomes leader before the requested wake-up fires.
  harness.step(withMembershipChange(append('b', 3, [4, 2], [3])));
  harness.becomeLeader('b', 'c');
  harness.readys.length = 0;
  for (const from of ['b', 'c']) harness.acknowledge(from, 6);

  harness.core.wake(harness.readys.find(({ wake }) => wake !== undefined)!.wake!.token);
  const heartbeats = filterByKind(harness.drain(), 'heartbeat');

  expect(heartbeats.map(({ to, commit }) => `${to} ${commit}`)).toEqual(['b 6', 'c 6']);
});

it('finds the pending membership change in its log when it becomes leader', () => {
  const harness = new Harness({ term: 1 });
  harness.step(append('b', 1, [0, 0], [1]));
  harness.step(withMembershipChange(append('b', 1, [1, 1], [1, 1])));

  harness.becomeLeader('b');

  expect(harness.core.status()).toMatchObject({ role: 'leader', lastIndex: 4, pendingChange: 2 });
});

it('does not tell a removed member that its uncommitted entries are committed', () => {
  const harness = createStableLeader();
  harness.proposeMembership('remove', 'c');
  harness.propose();
  harness.acknowledge('b', 2);

  const heartbeats = filterByKind(harness.step(appendAck('c', 1, 3)), 'heartbeat');

  expect(heartbeats).toMatchObject([{ to: 'c', commit: 2 }]);
});
