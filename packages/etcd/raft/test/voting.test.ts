// Tests which candidates a member votes for and which votes a candidate counts, in cases that are
// easy to get wrong from the paper alone.
import { describe, expect, it } from 'vitest';
import type { Message } from '../src/index.js';
import {
  Harness,
  append,
  voteRequest,
  voteReply,
  heartbeat,
  filterByKind,
  preVoteReply,
} from './support/harness.js';

describe('voting', () => {
  it('rejects a candidate in a term that already has a known leader', () => {
    const harness = new Harness({ term: 1 });
    harness.step(heartbeat('b', 1));

    const sent = harness.step(voteRequest('c', 1, [0, 0]));

    expect(sent).toMatchObject([{ kind: 'voteReply', granted: false }]);
  });

  it('gives the candidate a full election timeout after granting its vote', () => {
    const harness = new Harness({ term: 1, config: { random: { next: () => 0 } } });
    harness.tick(9);

    harness.step(voteRequest('b', 2, [0, 0]));
    harness.tick(9);

    expect([harness.core.role, harness.core.term]).toEqual(['follower', 2]);
  });

  it('counts only the first reply from each voter', () => {
    const harness = new Harness({ voters: ['a', 'b', 'c', 'd', 'e'] });
    harness.campaign();

    harness.step(voteReply('b', 1));
    harness.step(voteReply('b', 1, false));
    harness.step(voteReply('c', 1));

    expect(harness.core.role).toBe('leader');
  });

  it('does not count a late vote as a pre-vote', () => {
    const harness = new Harness({ config: { preVote: true, random: { next: () => 0 } } });
    harness.campaign();
    harness.step(preVoteReply('b', 1));
    harness.tick(10);

    harness.step(voteReply('c', 1));

    expect([harness.core.role, harness.core.term]).toEqual(['preCandidate', 1]);
  });
});

describe('pre-votes', () => {
  it('does not count a pre-vote from an earlier round', () => {
    const voters = ['a', 'b', 'c', 'd', 'e'];
    const harness = new Harness({ voters, config: { preVote: true } });
    harness.campaign();
    harness.step(preVoteReply('b', 1));
    harness.campaign();

    harness.step(preVoteReply('c', 1));

    expect(harness.core.role).toBe('preCandidate');
  });

  it('rejects a pre-vote for the current term after voting in it', () => {
    const harness = new Harness({ term: 2, vote: 'b' });

    const sent = harness.step(voteRequest('c', 2, [0, 0], { preVote: true }));

    expect(sent).toMatchObject([{ kind: 'voteReply', preVote: true, granted: false }]);
  });

  it('replies to a pre-vote without waiting for pending saves', () => {
    const harness = new Harness({ term: 1 });
    harness.stepUnsaved(append('b', 1, [0, 0], [1]));
    harness.core.tick();
    for (let i = 0; i < 10; i += 1) harness.core.tick();

    const { messages } = harness.stepUnsaved(voteRequest('c', 9, [5, 5], { preVote: true }));

    expect(filterByKind(messages, 'voteReply')).toMatchObject([{ preVote: true, granted: true }]);
  });
});

describe('leader lease', () => {
  it.each([
    [9, false],
    [10, true],
  ])('lasts one election timeout (silent ticks: %i, expired: %s)', (ticks, granted) => {
    const harness = new Harness({ term: 1, config: { random: { next: () => 0.9 } } });
    harness.step(heartbeat('b', 1));
    harness.tick(ticks);

    const sent = harness.step(voteRequest('c', 2, [0, 0]));

    expect(filterByKind(sent, 'voteReply').map((reply) => reply.granted)).toEqual(
      granted ? [true] : [],
    );
  });

  it('applies with PreVote even if CheckQuorum is disabled', () => {
    const harness = new Harness({ term: 1, config: { preVote: true, checkQuorum: false } });
    harness.step(heartbeat('b', 1));

    expect([harness.step(voteRequest('c', 2, [0, 0])), harness.core.term]).toEqual([[], 1]);
  });
});

describe('acknowledgments waiting for a save', () => {
  it('are not merged across leaders of different terms', () => {
    const harness = new Harness({ term: 1 });
    harness.core.step(append('b', 1, [0, 0], [1, 1]));
    harness.core.step(append('c', 2, [0, 0], [1]));

    expect(filterByKind(harness.drain(), 'appendReply')).toMatchObject([
      { to: 'b', term: 1, index: 2 },
      { to: 'c', term: 2, index: 1 },
    ]);
  });

  it('are not merged across terms of the same leader', () => {
    const harness = new Harness({ term: 1 });
    harness.core.step(append('b', 1, [0, 0], [1, 1]));
    harness.core.step(append('b', 3, [0, 0], [1, 1, 3]));

    expect(filterByKind(harness.drain(), 'appendReply').map(({ term }) => term)).toEqual([1, 3]);
  });

  it('are merged into the one with the highest index', () => {
    const harness = new Harness({ term: 1 });
    harness.core.step(append('b', 1, [0, 0], [1]));
    harness.core.step(append('b', 1, [1, 1], [1, 1]));

    expect(harness.drain()).toMatchObject([{ kind: 'appendReply', accepted: true, index: 3 }]);
  });

  it('do not replace an earlier rejection', () => {
    const harness = new Harness({ term: 1 });
    harness.core.step(append('b', 1, [7, 1], [1]));
    harness.core.step(
      append(
        'b',
        1,
        [0, 0],
        Array.from({ length: 8 }, () => 1),
      ),
    );

    expect(harness.drain()).toMatchObject([
      { accepted: false, index: 7 },
      { accepted: true, index: 8 },
    ]);
  });

  it('do not absorb a later rejection', () => {
    const harness = new Harness({ term: 1 });
    harness.core.step(append('b', 1, [0, 0], [1]));
    harness.core.step(append('b', 1, [7, 1], [1]));

    expect(harness.drain()).toMatchObject([
      { accepted: true, index: 1 },
      { accepted: false, index: 7 },
    ]);
  });
});

describe('a candidate', () => {
  it('requests votes for the next term', () => {
    const sent = new Harness({ term: 7 }).campaign();

    expect(sent).toMatchObject([
      { to: 'b', term: 8 },
      { to: 'c', term: 8 },
    ]);
  });

  it('waits a full election timeout after learning of a higher term', () => {
    const harness = new Harness({ config: { random: { next: () => 0 } } });
    harness.campaign();
    harness.tick(9);

    harness.step(voteReply('b', 5, false));
    harness.tick(9);

    expect([harness.core.role, harness.core.term]).toEqual(['follower', 5]);
  });
});

it.each<Message>([
  { kind: 'heartbeatReply', from: 'b', to: 'a', term: 1, readRound: 0 },
  { kind: 'timeoutNow', from: 'b', to: 'a', term: 1 },
])('does not reply to a $kind from an older term', (message) => {
  expect(new Harness({ term: 5 }).step(message)).toEqual([]);
});
