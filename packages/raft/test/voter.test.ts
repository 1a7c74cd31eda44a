// Tests which candidates a member votes for and which votes a candidate counts, in cases that are
// easy to get wrong from the paper alone.
import { describe, expect, it } from 'vitest';
import type { Message } from '../src/index.js';
import { Bench, append, askVote, grant, heartbeat, ofKind, preGrant } from './support/bench.js';

describe('voting', () => {
  it('rejects a candidate in a term that already has a known leader', () => {
    const bench = new Bench({ term: 1 });
    bench.step(heartbeat('b', 1));

    const sent = bench.step(askVote('c', 1, [0, 0]));

    expect(sent).toMatchObject([{ kind: 'voteReply', granted: false }]);
  });

  it('gives the candidate a full election timeout after granting its vote', () => {
    const bench = new Bench({ term: 1, config: { random: { next: () => 0 } } });
    bench.tick(9);

    bench.step(askVote('b', 2, [0, 0]));
    bench.tick(9);

    expect([bench.core.role, bench.core.term]).toEqual(['follower', 2]);
  });

  it('counts only the first reply from each voter', () => {
    const bench = new Bench({ voters: ['a', 'b', 'c', 'd', 'e'] });
    bench.campaign();

    bench.step(grant('b', 1));
    bench.step(grant('b', 1, false));
    bench.step(grant('c', 1));

    expect(bench.core.role).toBe('leader');
  });

  it('does not count a late vote as a pre-vote', () => {
    const bench = new Bench({ config: { preVote: true, random: { next: () => 0 } } });
    bench.campaign();
    bench.step(preGrant('b', 1));
    bench.tick(10);

    bench.step(grant('c', 1));

    expect([bench.core.role, bench.core.term]).toEqual(['preCandidate', 1]);
  });
});

describe('pre-votes', () => {
  it('does not count a pre-vote from an earlier round', () => {
    const voters = ['a', 'b', 'c', 'd', 'e'];
    const bench = new Bench({ voters, config: { preVote: true } });
    bench.campaign();
    bench.step(preGrant('b', 1));
    bench.campaign();

    bench.step(preGrant('c', 1));

    expect(bench.core.role).toBe('preCandidate');
  });

  it('rejects a pre-vote for the current term after voting in it', () => {
    const bench = new Bench({ term: 2, vote: 'b' });

    const sent = bench.step(askVote('c', 2, [0, 0], { preVote: true }));

    expect(sent).toMatchObject([{ kind: 'voteReply', preVote: true, granted: false }]);
  });

  it('replies to a pre-vote without waiting for pending saves', () => {
    const bench = new Bench({ term: 1 });
    bench.stepUnsaved(append('b', 1, [0, 0], [1]));
    bench.core.tick();
    for (let i = 0; i < 10; i += 1) bench.core.tick();

    const { messages } = bench.stepUnsaved(askVote('c', 9, [5, 5], { preVote: true }));

    expect(ofKind(messages, 'voteReply')).toMatchObject([{ preVote: true, granted: true }]);
  });
});

describe('leader lease', () => {
  it.each([
    [9, false],
    [10, true],
  ])('lasts one election timeout (silent ticks: %i, expired: %s)', (ticks, granted) => {
    const bench = new Bench({ term: 1, config: { random: { next: () => 0.9 } } });
    bench.step(heartbeat('b', 1));
    bench.tick(ticks);

    const sent = bench.step(askVote('c', 2, [0, 0]));

    expect(ofKind(sent, 'voteReply').map((reply) => reply.granted)).toEqual(granted ? [true] : []);
  });

  it('applies with PreVote even if CheckQuorum is disabled', () => {
    const bench = new Bench({ term: 1, config: { preVote: true, checkQuorum: false } });
    bench.step(heartbeat('b', 1));

    expect([bench.step(askVote('c', 2, [0, 0])), bench.core.term]).toEqual([[], 1]);
  });
});

describe('acknowledgments waiting for a save', () => {
  it('are not merged across leaders of different terms', () => {
    const bench = new Bench({ term: 1 });
    bench.core.step(append('b', 1, [0, 0], [1, 1]));
    bench.core.step(append('c', 2, [0, 0], [1]));

    expect(ofKind(bench.settle(), 'appendReply')).toMatchObject([
      { to: 'b', term: 1, index: 2 },
      { to: 'c', term: 2, index: 1 },
    ]);
  });

  it('are not merged across terms of the same leader', () => {
    const bench = new Bench({ term: 1 });
    bench.core.step(append('b', 1, [0, 0], [1, 1]));
    bench.core.step(append('b', 3, [0, 0], [1, 1, 3]));

    expect(ofKind(bench.settle(), 'appendReply').map(({ term }) => term)).toEqual([1, 3]);
  });

  it('are merged into the one with the highest index', () => {
    const bench = new Bench({ term: 1 });
    bench.core.step(append('b', 1, [0, 0], [1]));
    bench.core.step(append('b', 1, [1, 1], [1, 1]));

    expect(bench.settle()).toMatchObject([{ kind: 'appendReply', accepted: true, index: 3 }]);
  });

  it('do not replace an earlier rejection', () => {
    const bench = new Bench({ term: 1 });
    bench.core.step(append('b', 1, [7, 1], [1]));
    bench.core.step(
      append(
        'b',
        1,
        [0, 0],
        Array.from({ length: 8 }, () => 1),
      ),
    );

    expect(bench.settle()).toMatchObject([
      { accepted: false, index: 7 },
      { accepted: true, index: 8 },
    ]);
  });

  it('do not absorb a later rejection', () => {
    const bench = new Bench({ term: 1 });
    bench.core.step(append('b', 1, [0, 0], [1]));
    bench.core.step(append('b', 1, [7, 1], [1]));

    expect(bench.settle()).toMatchObject([
      { accepted: true, index: 1 },
      { accepted: false, index: 7 },
    ]);
  });
});

describe('fast election', () => {
  /** Creates a follower of b that has been told that b's process is gone. */
  function left(voters = ['a', 'b', 'c', 'd', 'e']): { bench: Bench; wake: () => void } {
    const bench = new Bench({ term: 1, voters });
    bench.step(heartbeat('b', 1));
    bench.core.leaderLost('b');
    const wake = (): void => {
      bench.core.wake(bench.readys.findLast((ready) => ready.wake !== undefined)!.wake!.token);
      bench.settle();
    };
    bench.settle();
    return { bench, wake };
  }

  const preVoteGranted = (bench: Bench): boolean | undefined =>
    ofKind(bench.step(askVote('d', 9, [9, 9], { preVote: true })), 'voteReply')[0]?.granted;

  it('rejects pre-votes while the candidate that it voted for may still win', () => {
    const { bench, wake } = left();
    const before = preVoteGranted(bench);

    bench.step(askVote('c', 2, [0, 0]));
    const meanwhile = preVoteGranted(bench);
    wake();

    expect([before, meanwhile]).toEqual([true, false]);
    expect([bench.core.role, bench.core.term]).toEqual(['candidate', 3]);
  });

  it('does not restart while real votes are outstanding', () => {
    const { bench, wake } = left();

    wake();
    wake();

    expect([bench.core.role, bench.core.term]).toEqual(['candidate', 2]);
  });

  it('counts the vote of the lost leader if it comes back', () => {
    const { bench, wake } = left();
    wake();

    bench.step(grant('b', 2));
    bench.step(grant('c', 2, false));
    bench.step(grant('d', 2));

    expect(bench.core.role).toBe('leader');
  });

  it('ends when a leader appears, so that a later candidate grants pre-votes as usual', () => {
    const { bench } = left();
    bench.step(heartbeat('c', 2));
    bench.campaign();

    expect([bench.core.role, preVoteGranted(bench)]).toEqual(['candidate', true]);
  });

  it('ends when this member wins the election', () => {
    const { bench, wake } = left(['a', 'b', 'c']);
    wake();
    bench.step(grant('c', 2));
    bench.tick(20);
    bench.campaign();

    expect([bench.core.role, preVoteGranted(bench)]).toEqual(['candidate', true]);
  });

  it('ignores a wake-up from an earlier fast election', () => {
    const { bench } = left();
    const old = bench.readys.findLast((ready) => ready.wake !== undefined)!.wake!.token;
    bench.step(heartbeat('b', 1));
    bench.core.leaderLost('b');
    bench.settle();

    bench.core.wake(old);

    expect(bench.core.role).toBe('follower');
  });
});

describe('a candidate', () => {
  it('requests votes for the next term', () => {
    const sent = new Bench({ term: 7 }).campaign();

    expect(sent).toMatchObject([
      { to: 'b', term: 8 },
      { to: 'c', term: 8 },
    ]);
  });

  it('waits a full election timeout after learning of a higher term', () => {
    const bench = new Bench({ config: { random: { next: () => 0 } } });
    bench.campaign();
    bench.tick(9);

    bench.step(grant('b', 5, false));
    bench.tick(9);

    expect([bench.core.role, bench.core.term]).toEqual(['follower', 5]);
  });
});

it.each<Message>([
  { kind: 'heartbeatReply', from: 'b', to: 'a', term: 1, readRound: 0 },
  { kind: 'timeoutNow', from: 'b', to: 'a', term: 1 },
])('does not reply to a $kind from an older term', (message) => {
  expect(new Bench({ term: 5 }).step(message)).toEqual([]);
});

describe('a restored connection', () => {
  const wakes = (bench: Bench): number =>
    bench.readys.filter((ready) => ready.wake !== undefined).length;

  it('does not make a follower start an election', () => {
    const bench = new Bench();
    bench.tick(5);

    bench.core.reportReachable('b');
    bench.settle();

    expect(wakes(bench)).toBe(0);
  });

  it('starts one fast election, and only if the peer is a voter', () => {
    const bench = new Bench({ config: { preVote: true } });
    bench.campaign();
    bench.core.tick();
    const after = ['stranger', 'b', 'c'].map((node) => {
      bench.core.reportReachable(node);
      bench.settle();
      return wakes(bench);
    });

    expect(after).toEqual([0, 1, 1]);
  });
});
