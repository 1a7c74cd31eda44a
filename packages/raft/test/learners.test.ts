// Tests for learners, which receive the log but do not vote (dissertation 4.2.1, etcd's learners).
import { describe, expect, it } from 'vitest';
import {
  Bench,
  append,
  askVote,
  change,
  heartbeat,
  heartbeatReply,
  ofKind,
  settledLeader,
} from './support/bench.js';
import type { BenchOptions } from './support/bench.js';

/** Creates leader "a" with the given voters and learner "l". All of its entries are committed. */
function leaderWithLearner(voters = ['a', 'b', 'c'], config: BenchOptions['config'] = {}): Bench {
  const snapshot = { index: 1, term: 1, voters, learners: ['l'] };
  return settledLeader({ snapshot, config });
}

describe('a leader and its learner', () => {
  it('a member becomes a learner when its entry is committed, and gets the log from then on', () => {
    const bench = new Bench({ term: 1 });
    bench.lead('b');
    bench.acknowledge('b', 1);
    bench.proposeMembership('addLearner', 'l');
    const before = [...bench.core.learners];

    const sent = bench.acknowledge('b', 2);

    expect([before, [...bench.core.learners]]).toEqual([[], ['l']]);
    expect([...bench.core.voters]).toEqual(['a', 'b', 'c']);
    expect(ofKind(sent, 'append').map(({ to }) => to)).toContain('l');
  });

  it('its question for a read confirms nothing', () => {
    const bench = leaderWithLearner(undefined, { askerConfirms: true });
    bench.core.requestRead(7, 'l');

    bench.settle();

    expect(bench.reads).toEqual([]);
  });

  it('its acknowledgement commits nothing', () => {
    const bench = leaderWithLearner();
    bench.propose();

    bench.acknowledge('l', 3);
    const withLearner = bench.core.commit;
    bench.acknowledge('b', 3);

    expect([withLearner, bench.core.commit]).toEqual([2, 3]);
  });

  it('its answer confirms no read', () => {
    const bench = leaderWithLearner();
    bench.core.requestRead(7);
    const [{ readRound } = { readRound: 0 }] = ofKind(bench.settle(), 'heartbeat');

    bench.step(heartbeatReply('l', bench.core.term, readRound));
    const withLearner = bench.reads.length;
    bench.step(heartbeatReply('b', bench.core.term, readRound));

    expect([withLearner, bench.reads.length]).toEqual([0, 1]);
  });

  it('its answers keep no leader that the voters do not hear', () => {
    const bench = leaderWithLearner();

    for (let ticks = 0; ticks < 20; ticks += 1) {
      bench.tick(1);
      bench.step(heartbeatReply('l', bench.core.term, 0));
    }

    expect(bench.core.role).toBe('follower');
  });

  it('a single voter needs no learner to commit and to read', () => {
    const bench = leaderWithLearner(['a']);
    bench.propose();

    bench.core.requestRead(7);
    bench.settle();

    expect(bench.core.commit).toBe(3);
    expect(bench.reads).toEqual([{ id: 7, index: 3 }]);
  });

  it('a learner is no target of a transfer', () => {
    const bench = leaderWithLearner();
    bench.acknowledge('l', 2);

    const answer = bench.core.transferLeadership('l');

    expect(answer).toMatchObject({ ok: false, reason: 'not-a-voter' });
    expect(bench.settle()).toEqual([]);
  });

  it('it is promoted by being added, and its acknowledgements count at once', () => {
    const bench = leaderWithLearner(['a', 'b']);
    bench.acknowledge('l', 2);
    bench.proposeMembership('add', 'l');
    bench.acknowledge('b', 3);
    bench.propose();

    bench.acknowledge('l', 4);

    expect([[...bench.core.voters], [...bench.core.learners]]).toEqual([['a', 'b', 'l'], []]);
    expect(bench.core.commit).toBe(4);
  });

  it('a voter cannot become a learner', () => {
    const answer = leaderWithLearner().core.proposeMembership(change('addLearner', 'b'));

    expect(answer).toMatchObject({ ok: false, reason: 'already-a-voter' });
  });

  it('a removed one hears of its removal, and of nothing more', () => {
    const bench = leaderWithLearner();
    bench.proposeMembership('remove', 'l');
    const isLeaving = bench.core.isLeaving('l');
    bench.acknowledge('b', 3);

    const farewell = bench.acknowledge('l', 3);
    const later = bench.tick(5);

    expect([isLeaving, bench.core.learners.size]).toEqual([true, 0]);
    expect(farewell).toMatchObject([{ kind: 'heartbeat', to: 'l', commit: 3 }]);
    expect(later.filter(({ to }) => to === 'l')).toEqual([]);
  });

  it('the leader takes what a learner proposes', () => {
    expect(leaderWithLearner().core.isLeaving('l')).toBe(false);
  });

  it('a snapshot tells a new member who learns', () => {
    const meta = { index: 5, term: 1, voters: ['b', 'c'], learners: ['a', 'l'] };
    const bench = new Bench({ voters: [] });

    bench.step({ kind: 'snapshot', from: 'b', to: 'a', term: 1, meta });

    expect(bench.core.status()).toMatchObject({ voters: ['b', 'c'], learners: ['a', 'l'] });
  });
});

describe('a learner itself', () => {
  const snapshot = { index: 1, term: 1, voters: ['b', 'c'], learners: ['a'] };

  it('never asks for votes: not by its timer, not for a lost leader, not when told to lead', () => {
    const bench = new Bench({ snapshot, config: { preVote: true } });
    bench.step(heartbeat('b', 1));

    const told = bench.step({ kind: 'timeoutNow', from: 'b', to: 'a', term: 1 });
    bench.core.leaderLost('b');
    const lost = bench.settle();
    const waited = bench.tick(100);
    bench.core.campaign();

    expect([...told, ...lost, ...waited, ...bench.settle()]).toEqual([]);
    expect(bench.readys.filter(({ wake }) => wake !== undefined)).toEqual([]);
    expect(bench.core.term).toBe(1);
  });

  it('answers who asks for its vote: it may be a voter and not know it yet', () => {
    const bench = new Bench({ snapshot });

    const answer = bench.step(askVote('b', 2, [1, 1]));

    expect(answer).toMatchObject([{ kind: 'voteReply', to: 'b', granted: true }]);
  });

  it('campaigns once it knows of its promotion', () => {
    const bench = new Bench({ snapshot });
    const [entry] = append('b', 1, [1, 1], [1]).entries;
    const promotion = { ...entry!, kind: 'membership', change: change('add', 'a') } as const;
    bench.step({ ...append('b', 1, [1, 1], [], 2), entries: [promotion] });

    const asked = bench.tick(20);

    expect(ofKind(asked, 'voteRequest').map(({ to }) => to)).toEqual(['b', 'c']);
  });
});
