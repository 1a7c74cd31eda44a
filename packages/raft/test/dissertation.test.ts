// Tests for the features that Ongaro's dissertation (2014) adds to the paper: leadership transfer,
// membership changes, reads, PreVote and CheckQuorum.
import { describe, expect, it } from 'vitest';
import {
  Bench,
  accept,
  append,
  askVote,
  change,
  grant,
  heartbeat,
  heartbeatReply,
  ofKind,
  preGrant,
  settledLeader,
} from './support/bench.js';

describe('3.10 leadership transfer', () => {
  it('sends timeoutNow immediately to an up-to-date target', () => {
    const bench = settledLeader();

    bench.core.transferLeadership('c');

    expect(bench.settle()).toMatchObject([{ kind: 'timeoutNow', to: 'c', term: 1 }]);
  });

  it('waits for a lagging target to catch up, and rejects proposals meanwhile', () => {
    const bench = settledLeader();
    bench.propose();

    bench.core.transferLeadership('c');
    const early = ofKind(bench.settle(), 'timeoutNow');
    const proposed = bench.core.propose(new Uint8Array(1));
    const late = ofKind(bench.acknowledge('c', 2), 'timeoutNow');

    expect([early.length, late.length]).toEqual([0, 1]);
    expect(proposed).toMatchObject({ ok: false, reason: 'transferring' });
  });

  it('abandons the transfer after an election timeout', () => {
    const bench = settledLeader({ config: { checkQuorum: false } });
    bench.core.transferLeadership('c');

    bench.tick(9);
    const before = bench.core.propose(new Uint8Array(1)).ok;
    bench.tick(1);

    expect([before, bench.core.propose(new Uint8Array(1)).ok]).toEqual([false, true]);
  });

  it('makes the target campaign immediately, and voters ignore their lease', () => {
    const bench = new Bench({ term: 1, config: { preVote: true } });
    bench.step(heartbeat('b', 1));

    const asked = bench.step({ kind: 'timeoutNow', from: 'b', to: 'a', term: 1 });
    const other = new Bench({ term: 1 });
    other.step(heartbeat('b', 1));
    const [answer] = other.step(askVote('c', 2, [0, 0], { transfer: true }));

    expect(ofKind(asked, 'voteRequest')).toMatchObject([
      { to: 'b', term: 2, preVote: false, transfer: true },
      { to: 'c', term: 2, preVote: false, transfer: true },
    ]);
    expect(answer).toMatchObject({ granted: true });
  });

  it('rejects a transfer that is not from the leader or not to a voter', () => {
    const bench = new Bench({ term: 1 });
    bench.step(heartbeat('b', 1));

    const asked = bench.step({ kind: 'timeoutNow', from: 'c', to: 'a', term: 1 });
    const follower = bench.core.transferLeadership('c');
    const leader = settledLeader().core.transferLeadership('z');

    expect(asked).toEqual([]);
    expect([follower, leader]).toMatchObject([{ reason: 'not-leader' }, { reason: 'not-a-voter' }]);
  });
});

describe('4.1 one membership change at a time', () => {
  it('rejects a change until an entry of the current term is committed', () => {
    const bench = new Bench({ log: [1] });
    bench.lead('b');

    const early = bench.core.proposeMembership(change('add', 'd'));
    bench.acknowledge('b', 2);
    const late = bench.core.proposeMembership(change('add', 'd'));

    expect([early, late]).toMatchObject([{ reason: 'no-entry-in-term' }, { ok: true, index: 3 }]);
  });

  it.each([
    ['add', 'd', 'remove', 'b'],
    ['add', 'd', 'add', 'e'],
    ['remove', 'b', 'remove', 'c'],
  ] as const)(
    'blocks a second change: %s %s is pending, so %s %s is rejected',
    (first, one, second, other) => {
      const bench = settledLeader();
      bench.core.proposeMembership(change(first, one));

      const answer = bench.core.proposeMembership(change(second, other));

      expect(answer).toMatchObject({ ok: false, reason: 'change-pending' });
    },
  );

  it('rejects a change while one from the previous leader is pending', () => {
    const bench = new Bench({ term: 1 });
    const entries = [
      {
        index: 1,
        term: 1,
        kind: 'membership',
        data: new Uint8Array(0),
        change: change('add', 'd'),
      },
    ] as const;
    bench.step({ ...append('b', 1, [0, 0], []), entries });
    bench.step(heartbeat('b', 1));
    bench.tick(20);
    bench.step(grant('b', bench.core.term));

    const answer = bench.core.proposeMembership(change('add', 'e'));

    expect(bench.core.role).toBe('leader');
    expect(answer).toMatchObject({ reason: 'change-pending' });
  });

  it('rejects adding an existing voter', () => {
    const bench = settledLeader();

    const answer = bench.core.proposeMembership(change('add', 'b'));

    expect(answer).toMatchObject({ reason: 'already-a-voter' });
  });

  it.each(['update', 'remove'] as const)(
    'leaves the voters unchanged on %s of a non-voter',
    (kind) => {
      const bench = settledLeader({ voters: ['a'] });

      const answer = bench.core.proposeMembership(change(kind, 'z'));
      bench.settle();

      expect(answer).toMatchObject({ ok: true });
      expect([...bench.core.voters]).toEqual(['a']);
      expect(bench.core.role).toBe('leader');
    },
  );

  it('rejects removing the last voter', () => {
    const bench = settledLeader({ voters: ['a'] });

    const answer = bench.core.proposeMembership(change('remove', 'a'));

    expect(answer).toMatchObject({ reason: 'last-voter' });
  });

  it('uses the new quorum once the change is committed', () => {
    const bench = settledLeader();
    bench.proposeMembership('add', 'd');
    const before = [...bench.core.voters];

    const sent = bench.acknowledge('b', 2);
    bench.propose();
    bench.acknowledge('b', 3);
    const withTwo = bench.core.commit;
    bench.acknowledge('c', 3);

    expect([before, [...bench.core.voters]]).toEqual([
      ['a', 'b', 'c'],
      ['a', 'b', 'c', 'd'],
    ]);
    expect(ofKind(sent, 'append').some(({ to }) => to === 'd')).toBe(true);
    expect([withTwo, bench.core.commit]).toEqual([2, 3]);
  });

  it('applies a change only once its commit is durable', () => {
    const bench = settledLeader();
    bench.proposeMembership('remove', 'c');

    const ready = bench.stepUnsaved(accept('b', 1, 2));
    const before = [...bench.applied];
    bench.core.saved(ready.number);
    bench.settle();

    expect(ready).toMatchObject({ mustSync: true, hardState: { commit: 2 }, committed: [] });
    expect([before, bench.applied]).toEqual([[1], [1, 2]]);
  });

  it('notifies a removed member only once the commit is durable', () => {
    const bench = settledLeader({ voters: ['a', 'b'] });
    bench.proposeMembership('remove', 'b');

    const ready = bench.stepUnsaved(accept('b', 1, 2));

    const farewell = { kind: 'heartbeat', to: 'b', commit: 2 };
    expect(ready.messages).toEqual([]);
    expect(ready.messagesAfterSave).toMatchObject([farewell]);
  });

  it('notifies a removed member that acknowledges its removal after the commit', () => {
    const bench = settledLeader();
    bench.proposeMembership('remove', 'c');
    const early = bench.acknowledge('b', 2);

    const late = bench.acknowledge('c', 2);
    const again = bench.acknowledge('c', 2);

    expect(early.filter(({ to }) => to === 'c')).toEqual([]);
    expect(late).toMatchObject([{ kind: 'heartbeat', to: 'c', commit: 2 }]);
    expect(again).toEqual([]);
  });

  it('saves the current commit index along with entries', () => {
    const bench = new Bench({ term: 1 });
    bench.step(append('b', 1, [0, 0], [1]));

    bench.core.step(append('b', 1, [1, 1], [1], 1));

    expect(bench.take()).toMatchObject({ entries: [{ index: 2 }], hardState: { commit: 1 } });
  });
});

describe('4.2 removed and joining members', () => {
  it('makes a removed leader reject proposals, notify the others and step down (4.2.2)', () => {
    const bench = settledLeader();
    bench.proposeMembership('remove', 'a');

    const behind = bench.core.propose(new Uint8Array(1));
    const sent = bench.acknowledge('b', 2);
    const roleBefore = bench.core.role;
    const rounds = ofKind(sent, 'heartbeat').map(({ readRound }) => readRound);
    const round = Math.max(...rounds);
    for (const from of ['b', 'c']) bench.step(heartbeatReply(from, 1, round));

    expect(behind).toMatchObject({ ok: false, reason: 'transferring' });
    expect(round).toBeGreaterThan(0);
    expect([roleBefore, bench.core.role]).toEqual(['leader', 'follower']);
  });

  it('makes a removed leader step down after an election timeout without replies (4.2.2)', () => {
    const bench = settledLeader({ config: { checkQuorum: false } });
    bench.proposeMembership('remove', 'a');
    bench.acknowledge('b', 2);

    bench.tick(9);
    const before = bench.core.role;
    bench.tick(1);

    expect([before, bench.core.role]).toEqual(['leader', 'follower']);
  });

  it('makes a leader leave the voters and reject requests once its removal is committed', () => {
    const bench = settledLeader();
    bench.proposeMembership('remove', 'a');
    bench.acknowledge('b', 2);

    expect(bench.core.propose(new Uint8Array(1))).toMatchObject({ reason: 'not-leader' });
    expect(bench.core.requestRead(1)).toMatchObject({ reason: 'not-leader' });
    expect([...bench.core.voters]).toEqual(['b', 'c']);
  });

  it('lets a removed member vote but never campaign (4.2.2)', () => {
    const bench = new Bench({ voters: ['b', 'c'], log: [1], term: 1 });

    const [answer] = bench.step(askVote('b', 2, [1, 1]));
    const sent = bench.tick(100);

    expect(answer).toMatchObject({ granted: true });
    expect([sent, bench.core.role]).toEqual([[], 'follower']);
  });

  it('ignores vote requests while hearing from a leader (4.2.3)', () => {
    const bench = new Bench({ term: 1 });
    bench.step(heartbeat('b', 1));

    const sent = bench.step(askVote('c', 7, [9, 6]));

    expect([sent, bench.core.term]).toEqual([[], 1]);
  });

  it('makes a leader step down after an election timeout without a quorum (4.2.3)', () => {
    const bench = settledLeader();

    bench.tick(10);
    const granted = bench.core.role;
    bench.tick(10);

    expect([granted, bench.core.role]).toEqual(['leader', 'follower']);
  });

  it('keeps a leader that hears from a majority', () => {
    const bench = settledLeader();

    for (let i = 0; i < 50; i += 1) {
      bench.tick(1);
      bench.step(heartbeatReply('b', 1, 0));
    }

    expect(bench.core.role).toBe('leader');
  });
});

describe('6.4 reads', () => {
  /** Requests read `id` and returns the round number in the resulting heartbeats. */
  function ask(bench: Bench, id: number): number {
    bench.core.requestRead(id);
    return ofKind(bench.settle(), 'heartbeat')[0]?.readRound ?? 0;
  }

  it('returns the commit index once a majority has confirmed the leader', () => {
    const bench = settledLeader();

    const round = ask(bench, 42);
    const before = [...bench.reads];
    bench.step(heartbeatReply('b', 1, round));

    expect([before, bench.reads]).toEqual([[], [{ id: 42, index: 1 }]]);
  });

  it('does not confirm a read with the reply to an earlier heartbeat', () => {
    const bench = settledLeader();
    const old = ask(bench, 1);

    ask(bench, 2);
    bench.step(heartbeatReply('b', 1, old));

    expect(bench.reads.map(({ id }) => id)).toEqual([1]);
  });

  it('never reuses a round number, even after being reelected', () => {
    const bench = settledLeader();
    const first = ask(bench, 1);
    bench.step(heartbeat('b', 2));
    bench.tick(30);
    bench.lead('b', 'c');
    bench.acknowledge('b', bench.core.status().lastIndex);

    const second = ask(bench, 2);

    expect(bench.failedReads).toEqual([{ id: 1 }]);
    expect(second).toBeGreaterThan(first);
  });

  it("postpones reads until an entry of the leader's term is committed", () => {
    const bench = new Bench({ log: [1], commit: 1 });
    bench.lead('b');

    const early = ask(bench, 1);
    for (const from of ['b', 'c']) bench.step(heartbeatReply(from, 2, 99));
    const before = [...bench.reads];
    bench.acknowledge('b', 2);
    bench.step(heartbeatReply('b', 2, 1));

    expect([early, before]).toEqual([0, []]);
    expect(bench.reads).toEqual([{ id: 1, index: 2 }]);
  });

  it('fails pending reads when leadership is lost', () => {
    const bench = settledLeader();
    ask(bench, 1);

    bench.step(heartbeat('c', 2));

    expect(bench.failedReads).toEqual([{ id: 1 }]);
  });

  it('confirms a read immediately on a single voter', () => {
    const bench = settledLeader({ voters: ['a'] });

    bench.core.requestRead(5);
    bench.settle();

    expect(bench.reads).toEqual([{ id: 5, index: 1 }]);
  });

  it('confirms a pending read when the last other voter is removed', () => {
    const bench = settledLeader({ voters: ['a', 'b'] });
    bench.core.proposeMembership(change('remove', 'b'));
    ask(bench, 5);

    bench.acknowledge('b', 2);

    expect(bench.reads.map(({ id }) => id)).toEqual([5]);
  });
});

describe('9.6 pre-vote', () => {
  const config = { preVote: true };

  it('requests pre-votes before incrementing the term', () => {
    const bench = new Bench({ term: 3, config });

    bench.tickUntil(() => bench.core.role === 'preCandidate');
    const ready = bench.take();

    expect(ready.messages).toMatchObject([
      { kind: 'voteRequest', preVote: true, term: 4 },
      { kind: 'voteRequest', preVote: true, term: 4 },
    ]);
    expect([bench.core.term, ready.mustSync]).toEqual([3, false]);
  });

  it('never increments the term of an isolated member', () => {
    const bench = new Bench({ term: 3, config });

    bench.tick(1_000);

    expect(bench.core.term).toBe(3);
  });

  it('starts an election after a majority of pre-votes', () => {
    const bench = new Bench({ term: 3, config });
    bench.campaign();

    const sent = bench.step(preGrant('b', 4));

    expect([bench.core.role, bench.core.term]).toEqual(['candidate', 4]);
    expect(ofKind(sent, 'voteRequest').every(({ preVote }) => !preVote)).toBe(true);
  });

  it('grants a pre-vote without changing or saving the term and vote', () => {
    const bench = new Bench({ term: 3, config });

    const ready = bench.stepUnsaved(askVote('b', 4, [0, 0], { preVote: true }));

    expect(ready).toMatchObject({ mustSync: false, messages: [{ granted: true, term: 4 }] });
    expect(bench.core.status()).toMatchObject({ term: 3, vote: undefined });
  });

  it('makes a leader reject a pre-vote without stepping down', () => {
    const bench = settledLeader({ config });
    bench.step(preGrant('b', 1));
    bench.step(grant('b', 1));

    const [answer] = bench.step(askVote('c', 2, [9, 1], { preVote: true }));

    expect([bench.core.role, bench.core.term]).toEqual(['leader', 1]);
    expect(answer).toMatchObject({ granted: false, term: 1 });
  });

  it('ignores a granted pre-vote for a term that has already been reached', () => {
    const bench = new Bench({ term: 3, config });
    bench.campaign();
    bench.step({ ...preGrant('c', 4, false) });
    bench.campaign();

    bench.step(preGrant('b', 4));

    expect([bench.core.role, bench.core.term]).toEqual(['preCandidate', 4]);
  });

  it('adopts the higher term of a rejection', () => {
    const bench = new Bench({ term: 3, config });
    bench.campaign();

    bench.step(preGrant('b', 8, false));

    expect([bench.core.role, bench.core.term]).toEqual(['follower', 8]);
  });

  it('lets a member with a higher term rejoin by reporting that term to the leader', () => {
    const bench = new Bench({ term: 9, config });
    const leader = settledLeader();

    const [answer] = bench.step(heartbeat('b', 1));
    leader.step({ ...answer!, from: 'c', to: 'a' });

    expect([leader.core.role, leader.core.term]).toEqual(['follower', 9]);
  });
});
