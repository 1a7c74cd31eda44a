// Tests which candidates a member votes for and which votes a candidate counts, in cases that are
// easy to get wrong from the paper alone.
import { describe, expect, it } from 'vitest';
import type { Message } from '../src/index.js';
import { Bench, append, askVote, grant, heartbeat, ofKind, preGrant } from './support/bench.js';

describe('a vote', () => {
  it('is refused to who asks in the term of a leader that is known', () => {
    const bench = new Bench({ term: 1 });
    bench.step(heartbeat('b', 1));

    const sent = bench.step(askVote('c', 1, [0, 0]));

    expect(sent).toMatchObject([{ kind: 'voteReply', granted: false }]);
  });

  it('gives the one who got it an election time-out to win', () => {
    const bench = new Bench({ term: 1, config: { random: { next: () => 0 } } });
    bench.tick(9);

    bench.step(askVote('b', 2, [0, 0]));
    bench.tick(9);

    expect([bench.core.role, bench.core.term]).toEqual(['follower', 2]);
  });

  it('counts as it was first given', () => {
    const bench = new Bench({ voters: ['a', 'b', 'c', 'd', 'e'] });
    bench.campaign();

    bench.step(grant('b', 1));
    bench.step(grant('b', 1, false));
    bench.step(grant('c', 1));

    expect(bench.core.role).toBe('leader');
  });

  it('that comes late is no pre-vote', () => {
    const bench = new Bench({ config: { preVote: true, random: { next: () => 0 } } });
    bench.campaign();
    bench.step(preGrant('b', 1));
    bench.tick(10);

    bench.step(grant('c', 1));

    expect([bench.core.role, bench.core.term]).toEqual(['preCandidate', 1]);
  });
});

describe('a pre-vote', () => {
  it('counts in the round in which it was asked for', () => {
    const voters = ['a', 'b', 'c', 'd', 'e'];
    const bench = new Bench({ voters, config: { preVote: true } });
    bench.campaign();
    bench.step(preGrant('b', 1));
    bench.campaign();

    bench.step(preGrant('c', 1));

    expect(bench.core.role).toBe('preCandidate');
  });

  it('for the present term is refused by who has voted in it', () => {
    const bench = new Bench({ term: 2, vote: 'b' });

    const sent = bench.step(askVote('c', 2, [0, 0], { preVote: true }));

    expect(sent).toMatchObject([{ kind: 'voteReply', preVote: true, granted: false }]);
  });

  it('is answered before the disk has answered', () => {
    const bench = new Bench({ term: 1 });
    bench.stepUnsaved(append('b', 1, [0, 0], [1]));
    bench.core.tick();
    for (let i = 0; i < 10; i += 1) bench.core.tick();

    const { messages } = bench.stepUnsaved(askVote('c', 9, [5, 5], { preVote: true }));

    expect(ofKind(messages, 'voteReply')).toMatchObject([{ preVote: true, granted: true }]);
  });
});

describe('the lease of a leader', () => {
  it.each([
    [9, false],
    [10, true],
  ])('after %i silent ticks it is over: %s', (ticks, granted) => {
    const bench = new Bench({ term: 1, config: { random: { next: () => 0.9 } } });
    bench.step(heartbeat('b', 1));
    bench.tick(ticks);

    const sent = bench.step(askVote('c', 2, [0, 0]));

    expect(ofKind(sent, 'voteReply').map((reply) => reply.granted)).toEqual(granted ? [true] : []);
  });

  it('holds with pre-votes alone', () => {
    const bench = new Bench({ term: 1, config: { preVote: true, checkQuorum: false } });
    bench.step(heartbeat('b', 1));

    expect([bench.step(askVote('c', 2, [0, 0])), bench.core.term]).toEqual([[], 1]);
  });
});

describe('acknowledgements that wait for the disk', () => {
  it('to leaders of two terms stay two', () => {
    const bench = new Bench({ term: 1 });
    bench.core.step(append('b', 1, [0, 0], [1, 1]));
    bench.core.step(append('c', 2, [0, 0], [1]));

    expect(ofKind(bench.settle(), 'appendReply')).toMatchObject([
      { to: 'b', term: 1, index: 2 },
      { to: 'c', term: 2, index: 1 },
    ]);
  });

  it('to one who leads again later stay two, as well', () => {
    const bench = new Bench({ term: 1 });
    bench.core.step(append('b', 1, [0, 0], [1, 1]));
    bench.core.step(append('b', 3, [0, 0], [1, 1, 3]));

    expect(ofKind(bench.settle(), 'appendReply').map(({ term }) => term)).toEqual([1, 3]);
  });

  it('leave as the newest one, which says most', () => {
    const bench = new Bench({ term: 1 });
    bench.core.step(append('b', 1, [0, 0], [1]));
    bench.core.step(append('b', 1, [1, 1], [1, 1]));

    expect(bench.settle()).toMatchObject([{ kind: 'appendReply', accepted: true, index: 3 }]);
  });

  it('do not replace a refusal', () => {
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

  it('do not take a refusal along', () => {
    const bench = new Bench({ term: 1 });
    bench.core.step(append('b', 1, [0, 0], [1]));
    bench.core.step(append('b', 1, [7, 1], [1]));

    expect(bench.settle()).toMatchObject([
      { accepted: true, index: 1 },
      { accepted: false, index: 7 },
    ]);
  });
});

describe('a quick election', () => {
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

  it('leaves who got the vote the time to win', () => {
    const { bench, wake } = left();
    const before = preVoteGranted(bench);

    bench.step(askVote('c', 2, [0, 0]));
    const meanwhile = preVoteGranted(bench);
    wake();

    expect([before, meanwhile]).toEqual([true, false]);
    expect([bench.core.role, bench.core.term]).toEqual(['candidate', 3]);
  });

  it('is not begun anew while votes are on their way', () => {
    const { bench, wake } = left();

    wake();
    wake();

    expect([bench.core.role, bench.core.term]).toEqual(['candidate', 2]);
  });

  it('counts the vote of the lost one if it is back', () => {
    const { bench, wake } = left();
    wake();

    bench.step(grant('b', 2));
    bench.step(grant('c', 2, false));
    bench.step(grant('d', 2));

    expect(bench.core.role).toBe('leader');
  });

  it('is over when a leader comes: a later candidate grants pre-votes like others', () => {
    const { bench } = left();
    bench.step(heartbeat('c', 2));
    bench.campaign();

    expect([bench.core.role, preVoteGranted(bench)]).toEqual(['candidate', true]);
  });

  it('is over when it is won, too', () => {
    const { bench, wake } = left(['a', 'b', 'c']);
    wake();
    bench.step(grant('c', 2));
    bench.tick(20);
    bench.campaign();

    expect([bench.core.role, preVoteGranted(bench)]).toEqual(['candidate', true]);
  });

  it('has wakes of its own: an old one starts nothing', () => {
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
  it('asks for the term behind its own', () => {
    const sent = new Bench({ term: 7 }).campaign();

    expect(sent).toMatchObject([
      { to: 'b', term: 8 },
      { to: 'c', term: 8 },
    ]);
  });

  it('that hears of a higher term waits for an election time-out', () => {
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
])('a $kind of an older term has no answer', (message) => {
  expect(new Bench({ term: 5 }).step(message)).toEqual([]);
});

describe('a link that comes back', () => {
  const wakes = (bench: Bench): number =>
    bench.readys.filter((ready) => ready.wake !== undefined).length;

  it('is no reason for a follower to begin an election', () => {
    const bench = new Bench();
    bench.tick(5);

    bench.core.reportReachable('b');
    bench.settle();

    expect(wakes(bench)).toBe(0);
  });

  it('counts once, and only to a voter', () => {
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
