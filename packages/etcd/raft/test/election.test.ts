// Tests when a member campaigns, and that it neither waits forever nor blocks other candidates.
import { expect, it } from 'vitest';
import {
  Harness,
  append,
  voteRequest,
  heartbeat,
  filterByKind,
  createStableLeader,
  fireWake,
} from './support/harness.js';

it('requests pre-votes for the next term', () => {
  const sent = new Harness({ term: 7, config: { preVote: true } }).campaign();

  expect(sent).toMatchObject([
    { to: 'b', term: 8, preVote: true },
    { to: 'c', term: 8, preVote: true },
  ]);
});

it('lets a learner vote once its leader has been silent for an election timeout', () => {
  const snapshot = { index: 1, term: 1, voters: ['b', 'c'], learners: ['a'] };
  const harness = new Harness({ snapshot, config: { random: { next: () => 0 } } });
  harness.step(heartbeat('b', 1));
  harness.tick(15);

  expect(harness.step(voteRequest('c', 2, [1, 1]))).toMatchObject([
    { kind: 'voteReply', granted: true },
  ]);
});

it('ignores a timer from its time as leader after becoming a follower', () => {
  const harness = createStableLeader({ config: { commitDelayMs: 7 } });
  harness.step(append('b', 2, [1, 1], []));

  fireWake(harness);

  expect(harness.core.status()).toMatchObject({ role: 'follower', term: 2, leader: 'b' });
});

it('makes a former single voter campaign when the newly added voter does not reply', () => {
  const harness = createStableLeader({ voters: ['a'] });
  harness.proposeMembership('add', 'b');

  harness.tick(20);
  const { role, term } = harness.core;
  const sent = harness.tick(20);

  expect([role, term]).toEqual(['follower', 1]);
  expect(filterByKind(sent, 'voteRequest')[0]).toMatchObject({ to: 'b', term: 2 });
});

it('waits a full election timeout after granting a vote', () => {
  const harness = new Harness({ log: [1, 1], term: 1, config: { random: { next: () => 0 } } });
  // A candidate with an outdated log gets no vote and only raises the term.
  harness.step(voteRequest('c', 2, [1, 1]));
  harness.tick(9);

  expect(harness.step(voteRequest('b', 2, [2, 1]))).toMatchObject([{ granted: true }]);

  expect(harness.tickUntil(() => harness.core.role !== 'follower')).toBe(10);
});
