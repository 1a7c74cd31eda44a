// Tests for the features that Ongaro's dissertation (2014) adds to the paper: leadership transfer,
// membership changes, reads, PreVote and CheckQuorum.
import { describe, expect, it } from 'vitest';
import {
  Harness,
  appendAck,
  append,
  voteRequest,
  membershipChange,
  voteReply,
  heartbeat,
  heartbeatReply,
  filterByKind,
  preVoteReply,
  createStableLeader,
} from './support/harness.js';

describe('3.10 leadership transfer', () => {
  it('sends timeoutNow immediately to an up-to-date target', () => {
    const harness = createStableLeader();

    harness.core.transferLeadership('c');

    expect(harness.drain()).toMatchObject([{ kind: 'timeoutNow', to: 'c', term: 1 }]);
  });

  it('waits for a lagging target to catch up, and rejects proposals meanwhile', () => {
    const harness = createStableLeader();
    harness.propose();

    harness.core.transferLeadership('c');
    const beforeCatchUp = filterByKind(harness.drain(), 'timeoutNow');
    const proposal = harness.core.propose(new Uint8Array(1));
    const afterCatchUp = filterByKind(harness.acknowledge('c', 2), 'timeoutNow');

    expect([beforeCatchUp.length, afterCatchUp.length]).toEqual([0, 1]);
    expect(proposal).toMatchObject({ ok: false, reason: 'transferring' });
  });

  it('abandons the transfer after an election timeout', () => {
    const harness = createStableLeader({ config: { checkQuorum: false } });
    harness.core.transferLeadership('c');

    harness.tick(9);
    const before = harness.core.propose(new Uint8Array(1)).ok;
    harness.tick(1);

    expect([before, harness.core.propose(new Uint8Array(1)).ok]).toEqual([false, true]);
  });

  it('elects the target without a pre-vote, even while voters still hear from the leader', () => {
    const harness = new Harness({ term: 1, config: { preVote: true } });
    harness.step(heartbeat('b', 1));

    const sent = harness.step({ kind: 'timeoutNow', from: 'b', to: 'a', term: 1 });
    const voter = new Harness({ term: 1 });
    voter.step(heartbeat('b', 1));
    const [reply] = voter.step(voteRequest('c', 2, [0, 0], { transfer: true }));

    expect(filterByKind(sent, 'voteRequest')).toMatchObject([
      { to: 'b', term: 2, preVote: false, transfer: true },
      { to: 'c', term: 2, preVote: false, transfer: true },
    ]);
    expect(reply).toMatchObject({ granted: true });
  });

  it('rejects a transfer that is not from the leader or not to a voter', () => {
    const harness = new Harness({ term: 1 });
    harness.step(heartbeat('b', 1));

    const sent = harness.step({ kind: 'timeoutNow', from: 'c', to: 'a', term: 1 });
    const onFollower = harness.core.transferLeadership('c');
    const onLeader = createStableLeader().core.transferLeadership('z');

    expect(sent).toEqual([]);
    expect([onFollower, onLeader]).toMatchObject([
      { reason: 'not-leader' },
      { reason: 'not-a-voter' },
    ]);
  });
});

describe('4.1 one membership change at a time', () => {
  it('rejects a change until an entry of the current term is committed', () => {
    const harness = new Harness({ log: [1] });
    harness.becomeLeader('b');

    const beforeCommit = harness.core.proposeMembership(membershipChange('add', 'd'));
    harness.acknowledge('b', 2);
    const afterCommit = harness.core.proposeMembership(membershipChange('add', 'd'));

    expect([beforeCommit, afterCommit]).toMatchObject([
      { reason: 'no-entry-in-term' },
      { ok: true, index: 3 },
    ]);
  });

  it.each([
    ['add', 'd', 'remove', 'b'],
    ['add', 'd', 'add', 'e'],
    ['remove', 'b', 'remove', 'c'],
  ] as const)(
    'while %s %s is pending, rejects %s %s',
    (firstKind, firstNode, secondKind, secondNode) => {
      const harness = createStableLeader();
      harness.core.proposeMembership(membershipChange(firstKind, firstNode));

      const result = harness.core.proposeMembership(membershipChange(secondKind, secondNode));

      expect(result).toMatchObject({ ok: false, reason: 'change-pending' });
    },
  );

  it('rejects a change while one from the previous leader is pending', () => {
    const harness = new Harness({ term: 1 });
    const entries = [
      {
        index: 1,
        term: 1,
        kind: 'membership',
        data: new Uint8Array(0),
        change: membershipChange('add', 'd'),
      },
    ] as const;
    harness.step({ ...append('b', 1, [0, 0], []), entries });
    harness.step(heartbeat('b', 1));
    harness.tick(20);
    harness.step(voteReply('b', harness.core.term));

    const result = harness.core.proposeMembership(membershipChange('add', 'e'));

    expect(harness.core.role).toBe('leader');
    expect(result).toMatchObject({ reason: 'change-pending' });
  });

  it('rejects adding an existing voter', () => {
    const harness = createStableLeader();

    const result = harness.core.proposeMembership(membershipChange('add', 'b'));

    expect(result).toMatchObject({ reason: 'already-a-voter' });
  });

  it.each(['update', 'remove'] as const)(
    'leaves the voters unchanged when asked to %s a non-voter',
    (kind) => {
      const harness = createStableLeader({ voters: ['a'] });

      const result = harness.core.proposeMembership(membershipChange(kind, 'z'));
      harness.drain();

      expect(result).toMatchObject({ ok: true });
      expect([...harness.core.voters]).toEqual(['a']);
      expect(harness.core.role).toBe('leader');
    },
  );

  it('rejects removing the last voter', () => {
    const harness = createStableLeader({ voters: ['a'] });

    const result = harness.core.proposeMembership(membershipChange('remove', 'a'));

    expect(result).toMatchObject({ reason: 'last-voter' });
  });

  it('uses the new quorum once the change is committed', () => {
    const harness = createStableLeader();
    harness.proposeMembership('add', 'd');
    const before = [...harness.core.voters];

    const sent = harness.acknowledge('b', 2);
    harness.propose();
    harness.acknowledge('b', 3);
    const commitWithTwoReplicas = harness.core.commit;
    harness.acknowledge('c', 3);

    expect([before, [...harness.core.voters]]).toEqual([
      ['a', 'b', 'c'],
      ['a', 'b', 'c', 'd'],
    ]);
    expect(filterByKind(sent, 'append').some(({ to }) => to === 'd')).toBe(true);
    expect([commitWithTwoReplicas, harness.core.commit]).toEqual([2, 3]);
  });

  it('applies a change only once its commit is durable', () => {
    const harness = createStableLeader();
    harness.proposeMembership('remove', 'c');

    const ready = harness.stepUnsaved(appendAck('b', 1, 2));
    const before = [...harness.applied];
    harness.core.saved(ready.number);
    harness.drain();

    expect(ready).toMatchObject({ mustSync: true, hardState: { commit: 2 }, committed: [] });
    expect([before, harness.applied]).toEqual([[1], [1, 2]]);
  });

  it('notifies a removed member only once the commit is durable', () => {
    const harness = createStableLeader({ voters: ['a', 'b'] });
    harness.proposeMembership('remove', 'b');

    const ready = harness.stepUnsaved(appendAck('b', 1, 2));

    const removalNotice = { kind: 'heartbeat', to: 'b', commit: 2 };
    expect(ready.messages).toEqual([]);
    expect(ready.messagesAfterSave).toMatchObject([removalNotice]);
  });

  it('notifies a removed member that acknowledges its removal after the commit', () => {
    const harness = createStableLeader();
    harness.proposeMembership('remove', 'c');
    const beforeAck = harness.acknowledge('b', 2);

    const afterAck = harness.acknowledge('c', 2);
    const afterDuplicateAck = harness.acknowledge('c', 2);

    expect(beforeAck.filter(({ to }) => to === 'c')).toEqual([]);
    expect(afterAck).toMatchObject([{ kind: 'heartbeat', to: 'c', commit: 2 }]);
    expect(afterDuplicateAck).toEqual([]);
  });

  it('saves the current commit index along with entries', () => {
    const harness = new Harness({ term: 1 });
    harness.step(append('b', 1, [0, 0], [1]));

    harness.core.step(append('b', 1, [1, 1], [1], 1));

    expect(harness.takeReady()).toMatchObject({
      entries: [{ index: 2 }],
      hardState: { commit: 1 },
    });
  });
});

describe('4.2 removed and joining members', () => {
  it('makes a removed leader step down once the other voters confirm the removal (4.2.2)', () => {
    const harness = createStableLeader();
    harness.proposeMembership('remove', 'a');

    const afterRemoval = harness.core.propose(new Uint8Array(1));
    const sent = harness.acknowledge('b', 2);
    const roleBefore = harness.core.role;
    const rounds = filterByKind(sent, 'heartbeat').map(({ readRound }) => readRound);
    const round = Math.max(...rounds);
    for (const from of ['b', 'c']) harness.step(heartbeatReply(from, 1, round));

    expect(afterRemoval).toMatchObject({ ok: false, reason: 'transferring' });
    expect(round).toBeGreaterThan(0);
    expect([roleBefore, harness.core.role]).toEqual(['leader', 'follower']);
  });

  it('makes a removed leader step down after an election timeout without replies (4.2.2)', () => {
    const harness = createStableLeader({ config: { checkQuorum: false } });
    harness.proposeMembership('remove', 'a');
    harness.acknowledge('b', 2);

    harness.tick(9);
    const before = harness.core.role;
    harness.tick(1);

    expect([before, harness.core.role]).toEqual(['leader', 'follower']);
  });

  it('rejects proposals and reads on a leader whose removal is committed', () => {
    const harness = createStableLeader();
    harness.proposeMembership('remove', 'a');
    harness.acknowledge('b', 2);

    expect(harness.core.propose(new Uint8Array(1))).toMatchObject({ reason: 'not-leader' });
    expect(harness.core.requestRead(1)).toMatchObject({ reason: 'not-leader' });
    expect([...harness.core.voters]).toEqual(['b', 'c']);
  });

  it('lets a removed member vote but never campaign (4.2.2)', () => {
    const harness = new Harness({ voters: ['b', 'c'], log: [1], term: 1 });

    const [reply] = harness.step(voteRequest('b', 2, [1, 1]));
    const sent = harness.tick(100);

    expect(reply).toMatchObject({ granted: true });
    expect([sent, harness.core.role]).toEqual([[], 'follower']);
  });

  it('ignores vote requests while hearing from a leader (4.2.3)', () => {
    const harness = new Harness({ term: 1 });
    harness.step(heartbeat('b', 1));

    const sent = harness.step(voteRequest('c', 7, [9, 6]));

    expect([sent, harness.core.term]).toEqual([[], 1]);
  });

  it('makes a leader step down after an election timeout without a quorum (4.2.3)', () => {
    const harness = createStableLeader();

    harness.tick(10);
    const roleAfterFirstCheck = harness.core.role;
    harness.tick(10);

    expect([roleAfterFirstCheck, harness.core.role]).toEqual(['leader', 'follower']);
  });

  it('keeps a leader that hears from a majority', () => {
    const harness = createStableLeader();

    for (let i = 0; i < 50; i += 1) {
      harness.tick(1);
      harness.step(heartbeatReply('b', 1, 0));
    }

    expect(harness.core.role).toBe('leader');
  });
});

describe('6.4 reads', () => {
  /** Requests read `id` and returns the round number in the resulting heartbeats. */
  function startRead(harness: Harness, id: number): number {
    harness.core.requestRead(id);
    return filterByKind(harness.drain(), 'heartbeat')[0]?.readRound ?? 0;
  }

  it('returns the commit index once a majority has confirmed the leader', () => {
    const harness = createStableLeader();

    const round = startRead(harness, 42);
    const before = [...harness.reads];
    harness.step(heartbeatReply('b', 1, round));

    expect([before, harness.reads]).toEqual([[], [{ id: 42, index: 1 }]]);
  });

  it('does not confirm a read with the reply to an earlier heartbeat', () => {
    const harness = createStableLeader();
    const oldRound = startRead(harness, 1);

    startRead(harness, 2);
    harness.step(heartbeatReply('b', 1, oldRound));

    expect(harness.reads.map(({ id }) => id)).toEqual([1]);
  });

  it('never reuses a round number, even after being reelected', () => {
    const harness = createStableLeader();
    const firstRound = startRead(harness, 1);
    harness.step(heartbeat('b', 2));
    harness.tick(30);
    harness.becomeLeader('b', 'c');
    harness.acknowledge('b', harness.core.status().lastIndex);

    const secondRound = startRead(harness, 2);

    expect(harness.failedReads).toEqual([{ id: 1 }]);
    expect(secondRound).toBeGreaterThan(firstRound);
  });

  it("postpones reads until an entry of the leader's term is committed", () => {
    const harness = new Harness({ log: [1], commit: 1 });
    harness.becomeLeader('b');

    const roundBeforeCommit = startRead(harness, 1);
    for (const from of ['b', 'c']) harness.step(heartbeatReply(from, 2, 99));
    const before = [...harness.reads];
    harness.acknowledge('b', 2);
    harness.step(heartbeatReply('b', 2, 1));

    expect([roundBeforeCommit, before]).toEqual([0, []]);
    expect(harness.reads).toEqual([{ id: 1, index: 2 }]);
  });

  it('fails pending reads when leadership is lost', () => {
    const harness = createStableLeader();
    startRead(harness, 1);

    harness.step(heartbeat('c', 2));

    expect(harness.failedReads).toEqual([{ id: 1 }]);
  });

  it('confirms a read immediately on a single voter', () => {
    const harness = createStableLeader({ voters: ['a'] });

    harness.core.requestRead(5);
    harness.drain();

    expect(harness.reads).toEqual([{ id: 5, index: 1 }]);
  });

  it('confirms a pending read when the last other voter is removed', () => {
    const harness = createStableLeader({ voters: ['a', 'b'] });
    harness.core.proposeMembership(membershipChange('remove', 'b'));
    startRead(harness, 5);

    harness.acknowledge('b', 2);

    expect(harness.reads.map(({ id }) => id)).toEqual([5]);
  });
});

describe('9.6 pre-vote', () => {
  const config = { preVote: true };

  it('requests pre-votes before incrementing the term', () => {
    const harness = new Harness({ term: 3, config });

    harness.tickUntil(() => harness.core.role === 'preCandidate');
    const ready = harness.takeReady();

    expect(ready.messages).toMatchObject([
      { kind: 'voteRequest', preVote: true, term: 4 },
      { kind: 'voteRequest', preVote: true, term: 4 },
    ]);
    expect([harness.core.term, ready.mustSync]).toEqual([3, false]);
  });

  it('never increments the term of an isolated member', () => {
    const harness = new Harness({ term: 3, config });

    harness.tick(1_000);

    expect(harness.core.term).toBe(3);
  });

  it('starts an election after a majority of pre-votes', () => {
    const harness = new Harness({ term: 3, config });
    harness.campaign();

    const sent = harness.step(preVoteReply('b', 4));

    expect([harness.core.role, harness.core.term]).toEqual(['candidate', 4]);
    expect(filterByKind(sent, 'voteRequest').every(({ preVote }) => !preVote)).toBe(true);
  });

  it('grants a pre-vote without changing or saving the term and vote', () => {
    const harness = new Harness({ term: 3, config });

    const ready = harness.stepUnsaved(voteRequest('b', 4, [0, 0], { preVote: true }));

    expect(ready).toMatchObject({ mustSync: false, messages: [{ granted: true, term: 4 }] });
    expect(harness.core.status()).toMatchObject({ term: 3, vote: undefined });
  });

  it('makes a leader reject a pre-vote without stepping down', () => {
    const harness = createStableLeader({ config });
    harness.step(preVoteReply('b', 1));
    harness.step(voteReply('b', 1));

    const [reply] = harness.step(voteRequest('c', 2, [9, 1], { preVote: true }));

    expect([harness.core.role, harness.core.term]).toEqual(['leader', 1]);
    expect(reply).toMatchObject({ granted: false, term: 1 });
  });

  it("ignores a pre-vote that was granted in an earlier term's election", () => {
    const harness = new Harness({ term: 3, config });
    harness.campaign();
    harness.step({ ...preVoteReply('c', 4, false) });
    harness.campaign();

    harness.step(preVoteReply('b', 4));

    expect([harness.core.role, harness.core.term]).toEqual(['preCandidate', 4]);
  });

  it('adopts the higher term of a voter that rejects the pre-vote', () => {
    const harness = new Harness({ term: 3, config });
    harness.campaign();

    harness.step(preVoteReply('b', 8, false));

    expect([harness.core.role, harness.core.term]).toEqual(['follower', 8]);
  });

  it('makes a stale leader step down when a rejoining member replies with a higher term', () => {
    const harness = new Harness({ term: 9, config });
    const leader = createStableLeader();

    const [reply] = harness.step(heartbeat('b', 1));
    leader.step({ ...reply!, from: 'c', to: 'a' });

    expect([leader.core.role, leader.core.term]).toEqual(['follower', 9]);
  });
});
