// Tests a single node against the Raft paper (Ongaro and Ousterhout, 2014), section by section. The
// dissertation is covered in dissertation.test.ts.
import { describe, expect, it } from 'vitest';
import { seededPrng } from '@corral/kit';
import {
  Harness,
  appendAck,
  append,
  voteRequest,
  entry,
  voteReply,
  heartbeat,
  filterByKind,
} from './support/harness.js';
import type { Message } from '../src/index.js';

const staleMessages: readonly Message[] = [
  append('b', 1, [0, 0], [1]),
  heartbeat('b', 1),
  voteReply('b', 1),
  appendAck('b', 1, 1),
];

describe('5.1 terms', () => {
  it.each(['follower', 'candidate', 'leader'] as const)(
    'makes a %s adopt a higher term',
    (role) => {
      const harness = new Harness();
      if (role !== 'follower') harness.core.campaign();
      if (role === 'leader') harness.becomeLeader('b');

      harness.step(append('c', 9, [0, 0], []));

      expect([harness.core.role, harness.core.term, harness.core.leader]).toEqual([
        'follower',
        9,
        'c',
      ]);
    },
  );

  it.each(staleMessages)('leaves the state unchanged on a $kind from an older term', (message) => {
    const harness = new Harness({ log: [2, 2] });
    const before = harness.core.status();

    harness.step(message);

    expect(harness.core.status()).toEqual(before);
  });

  it('tells a leader of an older term about the current term', () => {
    const harness = new Harness({ term: 5 });

    const sent = harness.step(heartbeat('b', 3));

    expect(sent).toMatchObject([{ kind: 'appendReply', to: 'b', term: 5, accepted: false }]);
  });

  it('rejects a vote request from an older term and replies with the current term', () => {
    const harness = new Harness({ term: 5 });

    const sent = harness.step(voteRequest('b', 3, [9, 3]));

    expect(sent).toMatchObject([{ kind: 'voteReply', term: 5, granted: false }]);
  });
});

describe('5.2 leader election', () => {
  it('starts as a follower without a leader', () => {
    const { core } = new Harness();

    expect([core.role, core.leader]).toEqual(['follower', undefined]);
  });

  it('sends a heartbeat to every follower at each interval', () => {
    const harness = new Harness({ config: { heartbeatTicks: 3 } });
    harness.becomeLeader('b');

    const beforeInterval = filterByKind(harness.tick(2), 'heartbeat');
    const atInterval = filterByKind(harness.tick(1), 'heartbeat');

    expect([beforeInterval.length, atInterval.map(({ to }) => to)]).toEqual([0, ['b', 'c']]);
  });

  it('starts a new term, votes for itself and requests votes after a timeout', () => {
    const harness = new Harness({ term: 4 });

    harness.tickUntil(() => harness.core.role === 'candidate');
    const sent = filterByKind(harness.drain(), 'voteRequest');

    expect(harness.core.status()).toMatchObject({ term: 5, vote: 'a' });
    expect(sent.map(({ to, term }) => `${to} ${term}`)).toEqual(['b 5', 'c 5']);
  });

  it('stays a follower while heartbeats arrive', () => {
    const harness = new Harness({ term: 1 });

    for (let i = 0; i < 10; i += 1) {
      harness.step(heartbeat('b', 1));
      harness.tick(9);
    }

    expect([harness.core.role, harness.core.term]).toEqual(['follower', 1]);
  });

  it('spreads election timeouts evenly over [T, 2T)', () => {
    const countsByTimeout = new Map<number, number>();
    const harness = new Harness({ config: { random: seededPrng(7) } });
    for (let i = 0; i < 1_000; i += 1) {
      const { term } = harness.core;
      const ticks = harness.tickUntil(() => harness.core.term > term);
      countsByTimeout.set(ticks, (countsByTimeout.get(ticks) ?? 0) + 1);
    }

    const timeouts = [...countsByTimeout.keys()].sort((a, b) => a - b);

    expect(timeouts).toEqual([10, 11, 12, 13, 14, 15, 16, 17, 18, 19]);
    expect(Math.min(...countsByTimeout.values())).toBeGreaterThan(50);
  });

  it.each([
    [1, 0, 0, 'leader'],
    [3, 0, 0, 'candidate'],
    [3, 1, 0, 'leader'],
    [3, 0, 1, 'candidate'],
    [3, 0, 2, 'follower'],
    [4, 1, 1, 'candidate'],
    [4, 2, 1, 'leader'],
    [4, 1, 2, 'follower'],
    [5, 1, 2, 'candidate'],
    [5, 2, 2, 'leader'],
    [5, 1, 3, 'follower'],
  ] as const)(
    'among %i members, a candidate with %i grants and %i rejections ends up as %s',
    (size, grants, rejections, role) => {
      const voters = ['a', 'b', 'c', 'd', 'e'].slice(0, size);
      const harness = new Harness({ voters });
      harness.campaign();
      const replies = voters
        .slice(1, 1 + grants + rejections)
        .map((id, i) => voteReply(id, 1, i < grants));

      for (const reply of replies.reverse()) harness.step(reply);

      expect(harness.core.role).toBe(role);
    },
  );

  it('counts a repeated vote once, and ignores votes from non-members', () => {
    const harness = new Harness({ voters: ['a', 'b', 'c', 'd', 'e'] });
    harness.campaign();

    for (const from of ['b', 'b', 'z', 'y']) harness.step(voteReply(from, 1));

    expect(harness.core.role).toBe('candidate');
  });

  it('votes only for the first candidate in a term', () => {
    const harness = new Harness({ term: 1 });

    const replies = ['b', 'c', 'b'].flatMap((from) => harness.step(voteRequest(from, 2, [0, 0])));

    expect(filterByKind(replies, 'voteReply').map(({ granted }) => granted)).toEqual([
      true,
      false,
      true,
    ]);
  });

  it('persists a vote before replying, and remembers it after a restart', () => {
    const harness = new Harness({ term: 1 });

    const ready = harness.stepUnsaved(voteRequest('b', 2, [0, 0]));
    const restarted = new Harness({ term: ready.hardState!.term, vote: ready.hardState!.vote! });
    const replies = restarted.step(voteRequest('c', 2, [0, 0]));

    expect([ready.mustSync, ready.messages, ready.messagesAfterSave.length]).toEqual([true, [], 1]);
    expect(replies).toMatchObject([{ granted: false }]);
  });

  it.each([append('b', 1, [0, 0], []), heartbeat('b', 1)])(
    'makes a candidate follow a leader of the same term ($kind)',
    (message) => {
      const harness = new Harness();
      harness.campaign();

      harness.step(message);

      expect([harness.core.role, harness.core.leader]).toEqual(['follower', 'b']);
    },
  );

  it('starts another term when an election times out', () => {
    const harness = new Harness();
    harness.campaign();

    harness.tickUntil(() => harness.core.term === 2);

    expect(harness.core.role).toBe('candidate');
  });
});

describe('5.3 log replication', () => {
  it('sends a new command with the index and term of the previous entry', () => {
    const harness = new Harness({ log: [1] });
    harness.becomeLeader('b');
    harness.acknowledge('b', 2);

    harness.core.propose(new Uint8Array([7]));
    const sent = filterByKind(harness.drain(), 'append').filter(({ to }) => to === 'b');

    expect(sent).toMatchObject([
      { term: 2, prevIndex: 2, prevTerm: 2, entries: [{ index: 3, data: new Uint8Array([7]) }] },
    ]);
  });

  it.each([
    [1, 0, true],
    [3, 0, false],
    [3, 1, true],
    [4, 1, false],
    [4, 2, true],
    [5, 1, false],
    [5, 2, true],
  ])(
    'commits by majority (members: %i, followers with the entry: %i, committed: %s)',
    (size, ackCount, isCommitted) => {
      const voters = ['a', 'b', 'c', 'd', 'e'].slice(0, size);
      const harness = new Harness({ voters });
      harness.becomeLeader(...voters.slice(1));

      for (const from of voters.slice(1, 1 + ackCount)) harness.acknowledge(from, 1);

      expect(harness.core.commit).toBe(isCommitted ? 1 : 0);
    },
  );

  it("counts the leader's own copy of an entry only once it is durable", () => {
    const harness = new Harness();
    harness.campaign();
    const ready = harness.stepUnsaved(voteReply('b', 1));

    harness.core.step(appendAck('b', 1, 1));
    const before = harness.core.commit;
    harness.core.saved(ready.number);

    expect([before, harness.core.commit]).toEqual([0, 1]);
  });

  it('commits all preceding entries along with an entry, and notifies followers', () => {
    const harness = new Harness({ log: [1, 1] });
    harness.becomeLeader('b');

    const sent = harness.acknowledge('b', 3);

    expect([harness.core.commit, harness.applied]).toEqual([3, [1, 2, 3]]);
    expect(filterByKind(sent, 'heartbeat')).toMatchObject([{ to: 'b', commit: 3 }]);
  });

  it('makes a follower apply committed entries in order', () => {
    const harness = new Harness({ term: 1 });

    harness.step(append('b', 1, [0, 0], [1, 1, 1], 2));

    expect(harness.applied).toEqual([1, 2]);
  });

  it("does not let a follower commit past the last entry of the leader's append", () => {
    const harness = new Harness({ log: [1, 1, 1, 1] });

    harness.step(append('b', 2, [1, 1], [1], 4));

    expect(harness.core.commit).toBe(2);
  });

  it("does not let a follower acknowledge past the last entry of the leader's append", () => {
    const harness = new Harness({ log: [1, 1, 1, 1] });

    const sent = harness.step(append('b', 2, [1, 1], [1]));

    expect(sent).toMatchObject([{ accepted: true, index: 2 }]);
  });

  it("caps the commit index in a heartbeat at the follower's match index", () => {
    const harness = new Harness();
    harness.becomeLeader('b');
    harness.acknowledge('b', 1);

    const sent = filterByKind(harness.tick(1), 'heartbeat');

    expect(sent.map(({ to, commit }) => `${to} ${commit}`)).toEqual(['b 1', 'c 0']);
  });

  it('acknowledges entries only once they are durable', () => {
    const harness = new Harness({ term: 1 });

    const ready = harness.stepUnsaved(append('b', 1, [0, 0], [1], 1));

    expect([ready.messages, ready.committed]).toEqual([[], []]);
    expect(ready.messagesAfterSave).toMatchObject([{ kind: 'appendReply', index: 1 }]);
  });

  // Figure 7 of the paper. Logs are written as lists of terms. Columns: the follower's log, the
  // append's `[prevIndex, prevTerm]`, the appended entries, and the resulting log.
  it.each([
    [[1, 1], [2, 1], [3], [1, 1, 3]],
    [[1, 1, 2, 2], [2, 1], [3], [1, 1, 3]],
    [[1, 1, 2, 2], [2, 1], [2], [1, 1, 2, 2]],
    [
      [1, 1, 2, 2],
      [1, 1],
      [1, 2],
      [1, 1, 2, 2],
    ],
    [[1, 1, 2, 2], [0, 0], [3], [3]],
    [[1, 1], [2, 1], [], [1, 1]],
  ] as const)(
    'given log %j, an append after %j with terms %j produces %j',
    (log, prev, terms, expectedLog) => {
      const harness = new Harness({ log, term: 3 });

      const sent = harness.step(append('b', 3, prev, terms));
      harness.core.step(heartbeat('b', 3, expectedLog.length));
      harness.drain();

      expect(sent).toMatchObject([{ accepted: true, index: prev[0] + terms.length }]);
      expect(harness.core.status().lastIndex).toBe(expectedLog.length);
      expect(harness.appliedTerms).toEqual(expectedLog);
    },
  );

  it.each([
    [[1], [2, 1], 1, 1],
    [[1, 1], [2, 2], 2, 1],
    [[1, 1, 2, 2, 2], [5, 1], 2, 1],
    [[], [4, 2], 0, 0],
  ] as const)(
    'given log %j, rejects an append after %j and hints at index %i, term %i',
    (log, prev, hintIndex, hintTerm) => {
      const harness = new Harness({ log, term: 3 });

      const sent = harness.step(append('b', 3, prev, [3]));

      expect(sent).toMatchObject([
        { accepted: false, index: prev[0], hintIndex, hintTerm, term: 3 },
      ]);
    },
  );

  it('backtracks past a whole conflicting term when a follower rejects an append', () => {
    const harness = new Harness({ log: [1, 1, 1, 4, 4, 4, 4] });
    harness.becomeLeader('b');
    const hint = { hintIndex: 6, hintTerm: 2 };
    const rejection = {
      kind: 'appendReply',
      from: 'b',
      to: 'a',
      accepted: false,
      index: 7,
    } as const;

    const sent = filterByKind(harness.step({ ...rejection, term: 5, ...hint }), 'append');

    expect(sent).toMatchObject([{ to: 'b', prevIndex: 3, prevTerm: 1 }]);
  });

  it('does not truncate the log for a delayed, shorter append', () => {
    const harness = new Harness({ term: 1 });
    harness.step(append('b', 1, [0, 0], [1, 1, 1]));

    const sent = harness.step(append('b', 1, [0, 0], [1]));

    expect(sent).toMatchObject([{ accepted: true, index: 1 }]);
    expect(harness.core.status().lastIndex).toBe(3);
  });

  it('merges queued acknowledgments into the one with the highest index', () => {
    const harness = new Harness({ term: 1 });
    harness.core.step(append('b', 1, [0, 0], [1, 1, 1]));
    harness.core.step(append('b', 1, [0, 0], [1]));

    const sent = harness.drain();

    expect(sent).toMatchObject([{ kind: 'appendReply', accepted: true, index: 3 }]);
  });

  it('makes a leader drop an append from its own term', () => {
    const harness = new Harness();
    harness.becomeLeader('b');

    harness.step(append('b', 1, [0, 0], [1, 1]));

    expect([harness.core.role, harness.core.status().lastIndex, harness.core.dropped]).toEqual([
      'leader',
      1,
      1,
    ]);
  });
});

describe('5.4 safety', () => {
  // 5.4.1. Columns: the voter's log, the candidate's last index and term, and whether the vote is
  // granted.
  it.each([
    [[1], [1, 1], true],
    [[1], [2, 1], true],
    [[1, 1], [1, 1], false],
    [[1], [1, 2], true],
    [[1, 1], [1, 2], true],
    [[2], [1, 1], false],
    [[2], [9, 1], false],
    [[], [0, 0], true],
  ] as const)(
    "compares log %j with a candidate's last entry %j (granted: %s)",
    (log, last, granted) => {
      const harness = new Harness({ log, term: 3 });

      const sent = harness.step(voteRequest('b', 4, last));

      expect(sent).toMatchObject([{ kind: 'voteReply', term: 4, granted }]);
    },
  );

  it('includes unsaved entries when comparing logs', () => {
    const harness = new Harness({ term: 1, config: { checkQuorum: false } });
    harness.stepUnsaved(append('b', 1, [0, 0], [1, 1]));

    harness.core.step(voteRequest('c', 2, [1, 1]));

    expect(harness.takeReady().messagesAfterSave).toMatchObject([
      { kind: 'voteReply', granted: false },
    ]);
  });

  it('does not commit entries from older terms by counting replicas (5.4.2, figure 8)', () => {
    const harness = new Harness({ log: [1, 2], term: 3, voters: ['a', 'b', 'c', 'd', 'e'] });
    harness.becomeLeader('b', 'c');

    harness.acknowledge('b', 2);
    harness.acknowledge('c', 2);
    const commitBefore = harness.core.commit;
    harness.acknowledge('b', 3);
    harness.acknowledge('c', 3);

    expect([commitBefore, harness.core.commit]).toEqual([0, 3]);
  });

  it('throws if the leader commits an entry that this member has lost', () => {
    const harness = new Harness({ log: [1, 1], commit: 2 });

    const stepPastLogEnd = () => harness.core.step(heartbeat('b', 2, 3));

    expect(stepPastLogEnd).toThrow(/has entry 3, but its log ends at 2/);
  });
});

describe('5.5 crashes', () => {
  it('recovers the term, vote, log and commit index from disk', () => {
    const { core } = new Harness({ log: [1, 1, 2], term: 4, vote: 'c', commit: 2 });

    expect(core.status()).toMatchObject({
      term: 4,
      vote: 'c',
      commit: 2,
      lastIndex: 3,
      applied: 0,
    });
  });

  it('applies committed entries again after a crash', () => {
    const harness = new Harness({ log: [1, 1, 2], commit: 2 });

    harness.drain();

    expect(harness.applied).toEqual([1, 2]);
  });
});

describe('7 log compaction', () => {
  const meta = { index: 5, term: 2, voters: ['a', 'b', 'd'] };
  const snapshotMessage = { kind: 'snapshot', from: 'b', to: 'a', term: 3, meta } as const;

  it("replaces a log that lacks the snapshot's last entry", () => {
    const harness = new Harness({ log: [1, 1, 1], term: 3 });

    const sent = harness.step(snapshotMessage);

    expect(harness.readys[0]).toMatchObject({ snapshot: meta, mustSync: true });
    expect(sent).toMatchObject([{ accepted: true, index: 5 }]);
    expect(harness.core.status()).toMatchObject({
      firstIndex: 6,
      lastIndex: 5,
      commit: 5,
      applied: 5,
      voters: ['a', 'b', 'd'],
    });
  });

  it("keeps later entries if the log contains the snapshot's last entry", () => {
    const harness = new Harness({ log: [1, 1, 1, 2, 2, 2, 2], term: 3 });

    const sent = harness.step(snapshotMessage);

    expect(harness.readys.every(({ snapshot }) => snapshot === undefined)).toBe(true);
    expect(sent).toMatchObject([{ accepted: true, index: 5 }]);
    expect(harness.core.status()).toMatchObject({ lastIndex: 7, commit: 5, applied: 5 });
  });

  it('ignores a stale snapshot', () => {
    const harness = new Harness({ log: [1, 1, 1, 2, 2, 2], term: 3, commit: 6 });

    const sent = harness.step(snapshotMessage);

    expect(sent).toMatchObject([{ accepted: true, index: 6 }]);
    expect(harness.core.status()).toMatchObject({ lastIndex: 6, commit: 6 });
  });

  it('acknowledges a snapshot only once it is durable', () => {
    const harness = new Harness({ term: 3 });

    const ready = harness.stepUnsaved(snapshotMessage);

    expect([ready.messages.length, ready.messagesAfterSave.length]).toEqual([0, 1]);
  });

  it('sends a snapshot to a follower that needs compacted entries', () => {
    const snapshot = { index: 5, term: 2, voters: ['a', 'b', 'c'] };
    const harness = new Harness({ snapshot, term: 2 });
    harness.becomeLeader('b');
    const hint = { accepted: false, index: 5, hintIndex: 2, hintTerm: 1 } as const;

    const sent = harness.step({ kind: 'appendReply', from: 'c', to: 'a', term: 3, ...hint });

    expect(filterByKind(sent, 'snapshot')).toMatchObject([{ to: 'c', meta: { index: 5 } }]);
  });

  it('never compacts past the snapshot, regardless of keepFrom', () => {
    const harness = new Harness({ log: [1, 1, 1, 1], commit: 3 });
    harness.drain();

    harness.core.compact({ index: 3, term: 1, voters: ['a', 'b', 'c'] }, 9);

    expect(harness.core.status()).toMatchObject({ firstIndex: 4, lastIndex: 4 });
  });
});

describe('8 client interaction', () => {
  it('rejects a proposal on a follower and names the leader', () => {
    const harness = new Harness({ term: 1 });
    harness.step(heartbeat('b', 1));

    const result = harness.core.propose(entry(1, 1).data);

    expect(result).toEqual({ ok: false, reason: 'not-leader', leader: 'b' });
  });

  it('appends an empty entry when it becomes leader', () => {
    const harness = new Harness({ log: [1] });

    const sent = filterByKind(harness.becomeLeader('b'), 'append');

    expect(sent[0]).toMatchObject({
      prevIndex: 1,
      entries: [{ index: 2, term: 2, kind: 'empty' }],
    });
  });
});
