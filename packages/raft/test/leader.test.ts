// Tests which votes and replies a leader counts: quorums in even-sized clusters, impossible
// acknowledgments, and state left over from an earlier term as leader.
import { describe, expect, it } from 'vitest';
import {
  Bench,
  accept,
  append,
  change,
  grant,
  heartbeatReply,
  ofKind,
  settledLeader,
} from './support/bench.js';

const four = ['a', 'b', 'c', 'd'];

describe('quorum', () => {
  it('requires three of four voters to confirm a read', () => {
    const bench = settledLeader({ voters: four });
    bench.core.requestRead(1);
    const [{ readRound } = { readRound: 0 }] = ofKind(bench.settle(), 'heartbeat');

    bench.step(heartbeatReply('b', 1, readRound));
    const byTwo = [...bench.reads];
    bench.step(heartbeatReply('c', 1, readRound));

    expect([byTwo, bench.reads]).toEqual([[], [{ id: 1, index: 1 }]]);
  });

  it.each([
    [['a', 'b', 'c'], ['b'], 'leader'],
    [four, ['b'], 'follower'],
    [four, ['b', 'c'], 'leader'],
  ])(
    'checks the quorum of voters %j: with replies from %j, the leader ends up as %s',
    (voters, heard, role) => {
      const bench = settledLeader({ voters });

      for (let i = 0; i < 25; i += 1) {
        bench.tick(1);
        for (const from of heard) bench.step(heartbeatReply(from, 1, 0));
      }

      expect(bench.core.role).toBe(role);
    },
  );

  it('counts append acknowledgments as activity for CheckQuorum', () => {
    const bench = settledLeader();

    for (let i = 0; i < 25; i += 1) {
      bench.tick(1);
      bench.acknowledge('b', 1);
    }

    expect(bench.core.role).toBe('leader');
  });

  it('gives followers one election timeout to reply to a new leader', () => {
    const bench = new Bench();
    bench.lead('b');

    bench.tick(10);
    const role = bench.core.role;
    bench.tick(10);

    expect([role, bench.core.role]).toEqual(['leader', 'follower']);
  });
});

describe('read index', () => {
  it('is the commit index at the time of the request, ignoring uncommitted entries', () => {
    const bench = settledLeader();
    bench.propose();
    bench.core.requestRead(1);
    const [{ readRound } = { readRound: 0 }] = ofKind(bench.settle(), 'heartbeat');

    bench.step(heartbeatReply('b', 1, readRound));

    expect(bench.reads).toEqual([{ id: 1, index: 1 }]);
  });

  it('does not exceed the commit index when the last other voter is removed', () => {
    const bench = settledLeader({ voters: ['a', 'b'] });
    bench.proposeMembership('remove', 'b');
    bench.core.requestRead(5);
    bench.settle();

    bench.acknowledge('b', 2);

    expect(bench.reads).toMatchObject([{ id: 5 }]);
    expect(bench.reads[0]?.index).toBeLessThanOrEqual(bench.core.commit);
  });
});

describe('reads', () => {
  it('confirms a postponed read only once, however many entries commit', () => {
    const bench = new Bench({ log: [1], commit: 1 });
    bench.lead('b');
    bench.core.requestRead(1);
    bench.acknowledge('b', 2);
    bench.propose();
    bench.acknowledge('b', 3);
    bench.core.requestRead(2);
    const rounds = ofKind(bench.settle(), 'heartbeat').map(({ readRound }) => readRound);

    bench.step(heartbeatReply('b', 2, Math.max(...rounds)));

    expect(bench.reads.map(({ id }) => id)).toEqual([1, 2]);
  });

  it('fails a read only once, even if the member becomes leader again', () => {
    const bench = settledLeader();
    bench.core.requestRead(1);
    bench.settle();
    bench.core.requestRead(2);
    bench.step(append('b', 2, [1, 1], []));
    bench.tick(20);
    bench.lead('c');

    bench.step(append('b', 9, [1, 1], []));

    expect(bench.failedReads).toEqual([{ id: 1 }, { id: 2 }]);
  });
});

describe('an acknowledgment', () => {
  it('is dropped if its index is past the end of the log', () => {
    const bench = settledLeader();
    const before = bench.core.dropped;

    bench.acknowledge('b', 9);
    const sent = ofKind(bench.propose(), 'append');

    expect(bench.core.dropped).toBe(before + 1);
    expect(sent).toMatchObject([
      { to: 'b', prevIndex: 1 },
      { to: 'c', prevIndex: 1 },
    ]);
  });

  it('does not trigger a leadership transfer while the target is still lagging', () => {
    const bench = settledLeader();
    bench.propose();
    bench.propose();
    bench.core.transferLeadership('c');

    const sent = bench.acknowledge('c', 2);

    expect(ofKind(sent, 'timeoutNow')).toEqual([]);
  });

  it('resumes replication at the entry after a snapshot', () => {
    const snapshot = { index: 5, term: 2, voters: ['a', 'b', 'c'] };
    const bench = new Bench({ snapshot, term: 2 });
    bench.lead('b');
    const hint = { accepted: false, index: 5, hintIndex: 2, hintTerm: 1 } as const;
    bench.step({ kind: 'appendReply', from: 'c', to: 'a', term: 3, ...hint });

    const sent = bench.acknowledge('c', 5);

    expect(ofKind(sent, 'append')).toMatchObject([{ to: 'c', prevIndex: 5, prevTerm: 2 }]);
  });
});

describe('limits', () => {
  it('accepts a proposal that exactly fits maxUncommittedBytes', () => {
    // Each entry counts as its data plus 16 bytes.
    const fits = settledLeader({ config: { maxUncommittedBytes: 16 + 10 + 10 } });
    const tooLarge = settledLeader({ config: { maxUncommittedBytes: 16 + 10 + 9 } });

    const answers = [fits, tooLarge].map(({ core }) => {
      core.propose(new Uint8Array(10));
      return core.propose(new Uint8Array(10)).ok;
    });

    expect(answers).toEqual([true, false]);
  });
});

describe('a reelected leader', () => {
  it('forgets the proposals, membership changes and transfers of its earlier term', () => {
    const bench = settledLeader({ config: { maxUncommittedBytes: 150 } });
    for (let i = 0; i < 3; i += 1) bench.propose();
    bench.proposeMembership('add', 'd');
    bench.core.transferLeadership('c');
    // Another leader overwrites the uncommitted entries.
    bench.step(append('b', 2, [1, 1], [2], 2));
    bench.tick(20);
    bench.lead('c');
    bench.acknowledge('c', 3);

    const proposed = bench.core.propose(new Uint8Array(134));
    bench.settle();
    bench.acknowledge('c', 4);
    const changed = bench.core.proposeMembership(change('add', 'd'));

    expect([proposed, changed]).toMatchObject([{ ok: true }, { ok: true }]);
  });
});

describe('a leader', () => {
  it('reports failed reads when it steps down, even with no messages to send', () => {
    const bench = settledLeader({ log: [1, 1, 1, 1, 1] });
    bench.core.requestRead(1);

    bench.tick(20);

    expect(bench.failedReads).toEqual([{ id: 1 }]);
    expect([bench.core.role, bench.core.term]).toEqual(['follower', 2]);
  });

  it('stays leader without a quorum if CheckQuorum is disabled', () => {
    const bench = settledLeader({ config: { checkQuorum: false } });

    bench.tick(50);

    expect(bench.core.role).toBe('leader');
  });

  it('ignores campaign() and reports that it is lost itself', () => {
    const bench = settledLeader();

    bench.core.leaderLost('a');

    expect([bench.campaign(), bench.core.role, bench.core.leader]).toEqual([[], 'leader', 'a']);
  });

  it('announces the commit index when its own save completes the quorum', () => {
    const bench = settledLeader();
    bench.core.propose(new Uint8Array(1));
    const { number } = bench.take();
    bench.core.step(accept('b', 1, 2));
    bench.core.saved(number);

    const told = ofKind(bench.settle(), 'heartbeat');

    expect(told.map(({ to, commit }) => `${to} ${commit}`)).toContain('b 2');
  });

  it('probes at the index that the follower hints', () => {
    const bench = new Bench({ log: [1, 1, 1, 1, 1] });
    bench.lead('b');
    const hint = { accepted: false, index: 5, hintIndex: 3, hintTerm: 1 } as const;

    const sent = bench.step({ kind: 'appendReply', from: 'c', to: 'a', term: 2, ...hint });

    expect(ofKind(sent, 'append')).toMatchObject([{ to: 'c', prevIndex: 3 }]);
  });

  it('restarts the transfer timeout for a new target', () => {
    const bench = settledLeader({ config: { checkQuorum: false } });
    bench.propose();
    bench.core.transferLeadership('b');
    bench.tick(9);

    bench.core.transferLeadership('c');
    bench.tick(9);

    expect(bench.core.status().transferee).toBe('c');
  });

  it('accepts proposals and reads on behalf of an unknown member', () => {
    const { core } = settledLeader();

    expect(core.propose(new Uint8Array(1), 'z')).toMatchObject({ ok: true });
    expect(core.requestRead(1, 'z')).toEqual({ ok: true });
  });

  it.each([
    [2 * 17, [2]],
    [2 * 17 - 1, [1, 1]],
  ])('sends at most %i bytes of entries in one message', (maxAppendBytes, counts) => {
    // Each entry counts as its data plus 16 bytes.
    const bench = settledLeader({ config: { maxAppendBytes } });
    bench.core.propose(new Uint8Array(1));
    bench.core.propose(new Uint8Array(1));

    const toB = ofKind(bench.settle(), 'append').filter(({ to }) => to === 'b');

    expect(toB.map(({ entries }) => entries.length)).toEqual(counts);
  });

  it.each([
    [2 * 17, 2],
    [2 * 17 + 1, 3],
  ])('pauses at an in-flight limit of %i bytes after %i messages', (bytes, count) => {
    const bench = settledLeader({ config: { maxInflightBytes: bytes } });

    const sent = Array.from({ length: 5 }, () => ofKind(bench.propose(), 'append')).flat();

    expect(sent.filter(({ to }) => to === 'b').length).toBe(count);
  });

  it.each([
    [16 + 16 + 10, true],
    [16 + 16 + 9, false],
  ])('counts inherited entries only if uncommitted (limit: %i bytes, accepted: %s)', (most, ok) => {
    const bench = new Bench({
      log: [1, 1, 1],
      commit: 2,
      config: { maxUncommittedBytes: most },
    });
    // No entries have been applied yet.
    bench.core.campaign();
    bench.core.step(grant('b', 2));

    expect(bench.core.propose(new Uint8Array(10)).ok).toBe(ok);
  });
});

it.each([
  ['update', 'b', [], 5],
  ['remove', 'a', ['b', 'c'], 6],
] as const)(
  'probes a live follower that is missing sent entries, after proposing %s %s',
  (kind, node, holders, commit) => {
    const bench = settledLeader({ voters: four, log: [1, 1, 1, 1] });
    bench.proposeMembership(kind, node);
    for (const from of holders) bench.acknowledge(from, 6);

    const sent = bench.step(heartbeatReply('d', 2, 0));

    expect(sent).toMatchObject([
      { kind: 'append', to: 'd', prevIndex: 6, prevTerm: 2, entries: [], commit },
    ]);
  },
);

describe('a snapshot', () => {
  const snapshot = { index: 5, term: 2, voters: ['a', 'b', 'c'] };

  it('is not sent again when the follower acknowledges an earlier index', () => {
    const bench = new Bench({ snapshot, term: 2 });
    bench.lead('b');
    const hint = { accepted: false, index: 5, hintIndex: 2, hintTerm: 1 } as const;

    const sent = bench.step({ kind: 'appendReply', from: 'c', to: 'a', term: 3, ...hint });
    const after = bench.acknowledge('c', 4);

    expect([sent, after]).toMatchObject([[{ kind: 'snapshot', to: 'c', meta: snapshot }], []]);
  });

  it('is not sent to an unreachable member until it replies again', () => {
    const bench = settledLeader();
    for (let i = 0; i < 20; i += 1) {
      bench.tick(1);
      bench.step(heartbeatReply('b', 1, 0));
    }
    bench.propose();
    bench.acknowledge('b', 2);
    bench.core.compact({ ...snapshot, index: 2, term: 1 }, 3);
    bench.core.reportUnreachable('c');

    const dead = bench.propose();
    const back = bench.step(heartbeatReply('c', 1, 0));

    expect([dead, back].map((sent) => ofKind(sent, 'snapshot').map(({ to }) => to))).toEqual([
      [],
      ['c'],
    ]);
  });
});

describe('isLeaving', () => {
  it.each([
    ['remove', [false, false, true, true]],
    ['update', [false, false, false, true]],
  ] as const)(
    'is true only for non-members and members with a pending removal (%s c)',
    (kind, expected) => {
      const bench = settledLeader();
      bench.proposeMembership(kind, 'c');
      bench.propose();

      expect(['a', 'b', 'c', 'z'].map((node) => bench.core.isLeaving(node))).toEqual(expected);
    },
  );
});

it('rejects a leadership transfer to itself or to a non-member', () => {
  const { core } = settledLeader();

  expect(['a', 'z'].map((to) => core.transferLeadership(to))).toMatchObject([
    { reason: 'not-a-voter' },
    { reason: 'not-a-voter' },
  ]);
});

it.each([
  [26 + 64 + 6, true],
  [26 + 64 + 5, false],
])(
  'counts the context of a membership change toward the limit (limit: %i bytes, accepted: %s)',
  (maxUncommittedBytes, ok) => {
    const { core } = settledLeader({ config: { maxUncommittedBytes } });
    core.propose(new Uint8Array(10));

    expect(core.proposeMembership({ ...change('add', 'd'), context: new Uint8Array(6) }).ok).toBe(
      ok,
    );
  },
);

it('starts with the commit index of its snapshot', () => {
  const snapshot = { index: 5, term: 1, voters: ['a', 'b', 'c'] };

  expect(new Bench({ snapshot, log: [1] }).core.commit).toBe(5);
});
