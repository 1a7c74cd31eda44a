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

it('requests pre-votes for the next term', () => {
  const sent = new Bench({ term: 7, config: { preVote: true } }).campaign();

  expect(sent).toMatchObject([
    { to: 'b', term: 8, preVote: true },
    { to: 'c', term: 8, preVote: true },
  ]);
});

it("lets a learner's lease on a silent leader expire after one election timeout", () => {
  const snapshot = { index: 1, term: 1, voters: ['b', 'c'], learners: ['a'] };
  const bench = new Bench({ snapshot, config: { random: { next: () => 0 } } });
  bench.step(heartbeat('b', 1));
  bench.tick(15);

  expect(bench.step(askVote('c', 2, [1, 1]))).toMatchObject([{ kind: 'voteReply', granted: true }]);
});

describe('fast election', () => {
  it.each([true, false])(
    'requests votes from all voters for the next term (preVote: %s)',
    (preVote) => {
      const bench = left(10, preVote);
      bench.core.wake(lastWake(bench));

      const asked = ofKind(bench.settle(), 'voteRequest').map(({ to, term }) => `${to} ${term}`);

      expect(asked).toEqual(['b 2', 'c 2', 'd 2', 'e 2']);
    },
  );

  it('grants pre-votes again if the candidate that this member voted for did not win', () => {
    const bench = left(10);
    bench.step(askVote('c', 2, [0, 0]));
    wake(bench);

    const sent = bench.step(askVote('d', 9, [9, 9], { preVote: true }));

    expect(bench.core.role).toBe('preCandidate');
    expect(ofKind(sent, 'voteReply')).toMatchObject([{ to: 'd', granted: true }]);
  });

  it('restarts after giving up when a connection returns, but not on a stale wake-up', () => {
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

it('ignores a wake-up that it requested as leader after becoming a follower', () => {
  const bench = settledLeader({ config: { commitDelayMs: 7 } });
  bench.step(append('b', 2, [1, 1], []));

  wake(bench);

  expect(bench.core.status()).toMatchObject({ role: 'follower', term: 2, leader: 'b' });
});

it('makes a former single voter campaign after it loses contact with a new voter', () => {
  const bench = settledLeader({ voters: ['a'] });
  bench.proposeMembership('add', 'b');

  bench.tick(20);
  const { role, term } = bench.core;
  const sent = bench.tick(20);

  expect([role, term]).toEqual(['follower', 1]);
  expect(ofKind(sent, 'voteRequest')[0]).toMatchObject({ to: 'b', term: 2 });
});

it('waits a full election timeout after granting a vote', () => {
  const bench = new Bench({ log: [1, 1], term: 1, config: { random: { next: () => 0 } } });
  // A candidate with an outdated log gets no vote and only raises the term.
  bench.step(askVote('c', 2, [1, 1]));
  bench.tick(9);

  expect(bench.step(askVote('b', 2, [2, 1]))).toMatchObject([{ granted: true }]);

  expect(bench.tickUntil(() => bench.core.role !== 'follower')).toBe(10);
});
