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

describe('a leader with a learner', () => {
  it('adds a learner when the entry commits, and then replicates to it', () => {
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

  it("does not count a learner's read request toward the quorum", () => {
    const bench = leaderWithLearner(undefined, { askerConfirms: true });
    bench.core.requestRead(7, 'l');

    bench.settle();

    expect(bench.reads).toEqual([]);
  });

  it("does not commit on a learner's acknowledgment", () => {
    const bench = leaderWithLearner();
    bench.propose();

    bench.acknowledge('l', 3);
    const withLearner = bench.core.commit;
    bench.acknowledge('b', 3);

    expect([withLearner, bench.core.commit]).toEqual([2, 3]);
  });

  it("does not confirm a read on a learner's heartbeat reply", () => {
    const bench = leaderWithLearner();
    bench.core.requestRead(7);
    const [{ readRound } = { readRound: 0 }] = ofKind(bench.settle(), 'heartbeat');

    bench.step(heartbeatReply('l', bench.core.term, readRound));
    const withLearner = bench.reads.length;
    bench.step(heartbeatReply('b', bench.core.term, readRound));

    expect([withLearner, bench.reads.length]).toEqual([0, 1]);
  });

  it('steps down if only the learner replies', () => {
    const bench = leaderWithLearner();

    for (let ticks = 0; ticks < 20; ticks += 1) {
      bench.tick(1);
      bench.step(heartbeatReply('l', bench.core.term, 0));
    }

    expect(bench.core.role).toBe('follower');
  });

  it('commits and reads without the learner when it is the only voter', () => {
    const bench = leaderWithLearner(['a']);
    bench.propose();

    bench.core.requestRead(7);
    bench.settle();

    expect(bench.core.commit).toBe(3);
    expect(bench.reads).toEqual([{ id: 7, index: 3 }]);
  });

  it('rejects a leadership transfer to a learner', () => {
    const bench = leaderWithLearner();
    bench.acknowledge('l', 2);

    const answer = bench.core.transferLeadership('l');

    expect(answer).toMatchObject({ ok: false, reason: 'not-a-voter' });
    expect(bench.settle()).toEqual([]);
  });

  it('promotes a learner with an add change, and then counts its acknowledgments', () => {
    const bench = leaderWithLearner(['a', 'b']);
    bench.acknowledge('l', 2);
    bench.proposeMembership('add', 'l');
    bench.acknowledge('b', 3);
    bench.propose();

    bench.acknowledge('l', 4);

    expect([[...bench.core.voters], [...bench.core.learners]]).toEqual([['a', 'b', 'l'], []]);
    expect(bench.core.commit).toBe(4);
  });

  it('rejects demoting a voter to a learner', () => {
    const answer = leaderWithLearner().core.proposeMembership(change('addLearner', 'b'));

    expect(answer).toMatchObject({ ok: false, reason: 'already-a-voter' });
  });

  it('notifies a removed learner of its removal, then stops sending to it', () => {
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

  it('does not consider a learner to be leaving', () => {
    expect(leaderWithLearner().core.isLeaving('l')).toBe(false);
  });

  it('passes the learners to a new member in a snapshot', () => {
    const meta = { index: 5, term: 1, voters: ['b', 'c'], learners: ['a', 'l'] };
    const bench = new Bench({ voters: [] });

    bench.step({ kind: 'snapshot', from: 'b', to: 'a', term: 1, meta });

    expect(bench.core.status()).toMatchObject({ voters: ['b', 'c'], learners: ['a', 'l'] });
  });
});

describe('a learner', () => {
  const snapshot = { index: 1, term: 1, voters: ['b', 'c'], learners: ['a'] };

  it('does not campaign on a timeout, a lost leader or timeoutNow', () => {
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

  it('grants votes, because it may have been promoted without knowing', () => {
    const bench = new Bench({ snapshot });

    const answer = bench.step(askVote('b', 2, [1, 1]));

    expect(answer).toMatchObject([{ kind: 'voteReply', to: 'b', granted: true }]);
  });

  it('campaigns once its promotion is committed', () => {
    const bench = new Bench({ snapshot });
    const [entry] = append('b', 1, [1, 1], [1]).entries;
    const promotion = { ...entry!, kind: 'membership', change: change('add', 'a') } as const;
    bench.step({ ...append('b', 1, [1, 1], [], 2), entries: [promotion] });

    const asked = bench.tick(20);

    expect(ofKind(asked, 'voteRequest').map(({ to }) => to)).toEqual(['b', 'c']);
  });
});
