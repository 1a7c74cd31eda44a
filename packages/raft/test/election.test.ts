// Tests when a member campaigns, and that it neither waits forever nor blocks other candidates.
import { describe, expect, it } from 'vitest';
import { Bench, append, askVote, heartbeat, ofKind, settledLeader } from './support/bench.js';

function lastWake(bench: Bench): number {
  return bench.readys.findLast(({ wake }) => wake !== undefined)!.wake!.token;
}

function wake(bench: Bench): void {
  bench.core.wake(lastWake(bench));
  bench.settle();
}

/** Creates a follower of b that has been told that b's process is gone. */
function left(quickAttempts: number, preVote = true): Bench {
  const voters = ['a', 'b', 'c', 'd', 'e'];
  const bench = new Bench({ term: 1, voters, config: { preVote, quickAttempts } });
  bench.step(heartbeat('b', 1));
  bench.core.leaderLost('b');
  bench.settle();
  return bench;
}

it('a pre-vote is asked for the term behind the own one', () => {
  const sent = new Bench({ term: 7, config: { preVote: true } }).campaign();

  expect(sent).toMatchObject([
    { to: 'b', term: 8, preVote: true },
    { to: 'c', term: 8, preVote: true },
  ]);
});

it('a learner believes in a silent leader for one election time-out, not again and again', () => {
  const snapshot = { index: 1, term: 1, voters: ['b', 'c'], learners: ['a'] };
  const bench = new Bench({ snapshot, config: { random: { next: () => 0 } } });
  bench.step(heartbeat('b', 1));
  bench.tick(15);

  expect(bench.step(askVote('c', 2, [1, 1]))).toMatchObject([{ kind: 'voteReply', granted: true }]);
});

describe('a quick election', () => {
  it.each([true, false])('asks all for the term behind the own one, pre-vote %s', (preVote) => {
    const bench = left(10, preVote);
    bench.core.wake(lastWake(bench));

    const asked = ofKind(bench.settle(), 'voteRequest').map(({ to, term }) => `${to} ${term}`);

    expect(asked).toEqual(['b 2', 'c 2', 'd 2', 'e 2']);
  });

  it('of a member whose candidate did not win grants the pre-votes of others again', () => {
    const bench = left(10);
    bench.step(askVote('c', 2, [0, 0]));
    wake(bench);

    const sent = bench.step(askVote('d', 9, [9, 9], { preVote: true }));

    expect(bench.core.role).toBe('preCandidate');
    expect(ofKind(sent, 'voteReply')).toMatchObject([{ to: 'd', granted: true }]);
  });

  it('that was given up begins anew when a link comes back, and by no old wake', () => {
    const bench = left(1);
    wake(bench);
    wake(bench);
    const old = lastWake(bench);
    wake(bench);
    const afterOld = lastWake(bench);
    bench.core.tick();

    bench.core.reportReachable('c');
    bench.settle();

    expect([afterOld, lastWake(bench)]).toEqual([old, old + 1]);
  });
});

it('a wake that a leader asked for starts nothing when it follows another', () => {
  const bench = settledLeader({ config: { commitDelayMs: 7 } });
  bench.step(append('b', 2, [1, 1], []));

  wake(bench);

  expect(bench.core.status()).toMatchObject({ role: 'follower', term: 2, leader: 'b' });
});

it('a member that led alone asks for votes when it has lost those who came', () => {
  const bench = settledLeader({ voters: ['a'] });
  bench.proposeMembership('add', 'b');

  bench.tick(20);
  const { role, term } = bench.core;
  const sent = bench.tick(20);

  expect([role, term]).toEqual(['follower', 1]);
  expect(ofKind(sent, 'voteRequest')[0]).toMatchObject({ to: 'b', term: 2 });
});

it('a member that has voted leaves the candidate a whole election time-out', () => {
  const bench = new Bench({ log: [1, 1], term: 1, config: { random: { next: () => 0 } } });
  // A candidate with an outdated log gets no vote and only raises the term.
  bench.step(askVote('c', 2, [1, 1]));
  bench.tick(9);

  expect(bench.step(askVote('b', 2, [2, 1]))).toMatchObject([{ granted: true }]);

  expect(bench.tickUntil(() => bench.core.role !== 'follower')).toBe(10);
});
