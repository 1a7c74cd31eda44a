// Tests for learners, which receive the log but do not vote (dissertation 4.2.1, etcd's learners).
import { describe, expect, it } from 'vitest';
import {
  Harness,
  append,
  voteRequest,
  membershipChange,
  heartbeat,
  heartbeatReply,
  filterByKind,
  createStableLeader,
} from './support/harness.js';
import type { HarnessOptions } from './support/harness.js';

/** Creates leader "a" with the given voters and learner "l". All of its entries are committed. */
function createLeaderWithLearner(
  voters = ['a', 'b', 'c'],
  config: HarnessOptions['config'] = {},
): Harness {
  const snapshot = { index: 1, term: 1, voters, learners: ['l'] };
  return createStableLeader({ snapshot, config });
}

describe('a leader with a learner', () => {
  it('replicates to a new learner once its addition is committed', () => {
    const harness = new Harness({ term: 1 });
    harness.becomeLeader('b');
    harness.acknowledge('b', 1);
    harness.proposeMembership('addLearner', 'l');
    const before = [...harness.core.learners];

    const sent = harness.acknowledge('b', 2);

    expect([before, [...harness.core.learners]]).toEqual([[], ['l']]);
    expect([...harness.core.voters]).toEqual(['a', 'b', 'c']);
    expect(filterByKind(sent, 'append').map(({ to }) => to)).toContain('l');
  });

  it("does not count a learner's read request toward the quorum", () => {
    const harness = createLeaderWithLearner(undefined, { askerConfirms: true });
    harness.core.requestRead(7, 'l');

    harness.drain();

    expect(harness.reads).toEqual([]);
  });

  it("does not commit on a learner's acknowledgment", () => {
    const harness = createLeaderWithLearner();
    harness.propose();

    harness.acknowledge('l', 3);
    const afterLearnerReply = harness.core.commit;
    harness.acknowledge('b', 3);

    expect([afterLearnerReply, harness.core.commit]).toEqual([2, 3]);
  });

  it("does not confirm a read on a learner's heartbeat reply", () => {
    const harness = createLeaderWithLearner();
    harness.core.requestRead(7);
    const [{ readRound } = { readRound: 0 }] = filterByKind(harness.drain(), 'heartbeat');

    harness.step(heartbeatReply('l', harness.core.term, readRound));
    const afterLearnerReply = harness.reads.length;
    harness.step(heartbeatReply('b', harness.core.term, readRound));

    expect([afterLearnerReply, harness.reads.length]).toEqual([0, 1]);
  });

  it('steps down if only the learner replies', () => {
    const harness = createLeaderWithLearner();

    for (let ticks = 0; ticks < 20; ticks += 1) {
      harness.tick(1);
      harness.step(heartbeatReply('l', harness.core.term, 0));
    }

    expect(harness.core.role).toBe('follower');
  });

  it('commits and reads without the learner when it is the only voter', () => {
    const harness = createLeaderWithLearner(['a']);
    harness.propose();

    harness.core.requestRead(7);
    harness.drain();

    expect(harness.core.commit).toBe(3);
    expect(harness.reads).toEqual([{ id: 7, index: 3 }]);
  });

  it('rejects a leadership transfer to a learner', () => {
    const harness = createLeaderWithLearner();
    harness.acknowledge('l', 2);

    const result = harness.core.transferLeadership('l');

    expect(result).toMatchObject({ ok: false, reason: 'not-a-voter' });
    expect(harness.drain()).toEqual([]);
  });

  it("counts a learner's acknowledgments after promoting it to voter", () => {
    const harness = createLeaderWithLearner(['a', 'b']);
    harness.acknowledge('l', 2);
    harness.proposeMembership('add', 'l');
    harness.acknowledge('b', 3);
    harness.propose();

    harness.acknowledge('l', 4);

    expect([[...harness.core.voters], [...harness.core.learners]]).toEqual([['a', 'b', 'l'], []]);
    expect(harness.core.commit).toBe(4);
  });

  it('rejects demoting a voter to a learner', () => {
    const result = createLeaderWithLearner().core.proposeMembership(
      membershipChange('addLearner', 'b'),
    );

    expect(result).toMatchObject({ ok: false, reason: 'already-a-voter' });
  });

  it('notifies a removed learner of its removal, then stops sending to it', () => {
    const harness = createLeaderWithLearner();
    harness.proposeMembership('remove', 'l');
    const isLeaving = harness.core.isLeaving('l');
    harness.acknowledge('b', 3);

    const removalNotice = harness.acknowledge('l', 3);
    const laterMessages = harness.tick(5);

    expect([isLeaving, harness.core.learners.size]).toEqual([true, 0]);
    expect(removalNotice).toMatchObject([{ kind: 'heartbeat', to: 'l', commit: 3 }]);
    expect(laterMessages.filter(({ to }) => to === 'l')).toEqual([]);
  });

  it('does not consider a learner to be leaving', () => {
    expect(createLeaderWithLearner().core.isLeaving('l')).toBe(false);
  });

  it('restores the list of learners from a received snapshot', () => {
    const meta = { index: 5, term: 1, voters: ['b', 'c'], learners: ['a', 'l'] };
    const harness = new Harness({ voters: [] });

    harness.step({ kind: 'snapshot', from: 'b', to: 'a', term: 1, meta });

    expect(harness.core.status()).toMatchObject({ voters: ['b', 'c'], learners: ['a', 'l'] });
  });
});

describe('a learner', () => {
  const snapshot = { index: 1, term: 1, voters: ['b', 'c'], learners: ['a'] };

  it('does not campaign on a timeout, a lost leader or timeoutNow', () => {
    const harness = new Harness({ snapshot, config: { preVote: true } });
    harness.step(heartbeat('b', 1));

    const afterTimeoutNow = harness.step({ kind: 'timeoutNow', from: 'b', to: 'a', term: 1 });
    harness.core.leaderLost('b');
    const afterLeaderLost = harness.drain();
    const afterTimeout = harness.tick(100);
    harness.core.campaign();

    expect([...afterTimeoutNow, ...afterLeaderLost, ...afterTimeout, ...harness.drain()]).toEqual(
      [],
    );
    expect(harness.readys.filter(({ wake }) => wake !== undefined)).toEqual([]);
    expect(harness.core.term).toBe(1);
  });

  it('grants votes, because it may have been promoted without knowing', () => {
    const harness = new Harness({ snapshot });

    const replies = harness.step(voteRequest('b', 2, [1, 1]));

    expect(replies).toMatchObject([{ kind: 'voteReply', to: 'b', granted: true }]);
  });

  it('campaigns once its promotion is committed', () => {
    const harness = new Harness({ snapshot });
    const [entry] = append('b', 1, [1, 1], [1]).entries;
    const promotion = {
      ...entry!,
      kind: 'membership',
      change: membershipChange('add', 'a'),
    } as const;
    harness.step({ ...append('b', 1, [1, 1], [], 2), entries: [promotion] });

    const sent = harness.tick(20);

    expect(filterByKind(sent, 'voteRequest').map(({ to }) => to)).toEqual(['b', 'c']);
  });
});
