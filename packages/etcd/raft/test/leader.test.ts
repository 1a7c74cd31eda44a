// Tests the leader: quorums in even-sized clusters, reads, invalid acknowledgments, size limits,
// and state left over from an earlier term as leader.
import { describe, expect, it } from 'vitest';
import {
  Harness,
  appendAck,
  append,
  membershipChange,
  voteReply,
  heartbeatReply,
  filterByKind,
  createStableLeader,
} from './support/harness.js';

const fourVoters = ['a', 'b', 'c', 'd'];

describe('quorum', () => {
  it('requires three of four voters to confirm a read', () => {
    const harness = createStableLeader({ voters: fourVoters });
    harness.core.requestRead(1);
    const [{ readRound } = { readRound: 0 }] = filterByKind(harness.drain(), 'heartbeat');

    harness.step(heartbeatReply('b', 1, readRound));
    const readsAfterTwoVoters = [...harness.reads];
    harness.step(heartbeatReply('c', 1, readRound));

    expect([readsAfterTwoVoters, harness.reads]).toEqual([[], [{ id: 1, index: 1 }]]);
  });

  it.each([
    [['a', 'b', 'c'], ['b'], 'leader'],
    [fourVoters, ['b'], 'follower'],
    [fourVoters, ['b', 'c'], 'leader'],
  ])(
    'with voters %j and replies only from %j, CheckQuorum leaves the leader as %s',
    (voters, responders, role) => {
      const harness = createStableLeader({ voters });

      for (let i = 0; i < 25; i += 1) {
        harness.tick(1);
        for (const from of responders) harness.step(heartbeatReply(from, 1, 0));
      }

      expect(harness.core.role).toBe(role);
    },
  );

  it('counts append acknowledgments as activity for CheckQuorum', () => {
    const harness = createStableLeader();

    for (let i = 0; i < 25; i += 1) {
      harness.tick(1);
      harness.acknowledge('b', 1);
    }

    expect(harness.core.role).toBe('leader');
  });

  it('gives followers one election timeout to reply to a new leader', () => {
    const harness = new Harness();
    harness.becomeLeader('b');

    harness.tick(10);
    const role = harness.core.role;
    harness.tick(10);

    expect([role, harness.core.role]).toEqual(['leader', 'follower']);
  });
});

describe('read index', () => {
  it('is the commit index at the time of the request, ignoring uncommitted entries', () => {
    const harness = createStableLeader();
    harness.propose();
    harness.core.requestRead(1);
    const [{ readRound } = { readRound: 0 }] = filterByKind(harness.drain(), 'heartbeat');

    harness.step(heartbeatReply('b', 1, readRound));

    expect(harness.reads).toEqual([{ id: 1, index: 1 }]);
  });

  it('does not exceed the commit index when the last other voter is removed', () => {
    const harness = createStableLeader({ voters: ['a', 'b'] });
    harness.proposeMembership('remove', 'b');
    harness.core.requestRead(5);
    harness.drain();

    harness.acknowledge('b', 2);

    expect(harness.reads).toMatchObject([{ id: 5 }]);
    expect(harness.reads[0]?.index).toBeLessThanOrEqual(harness.core.commit);
  });
});

describe('reads', () => {
  it('confirms a postponed read only once, even as more entries commit', () => {
    const harness = new Harness({ log: [1], commit: 1 });
    harness.becomeLeader('b');
    harness.core.requestRead(1);
    harness.acknowledge('b', 2);
    harness.propose();
    harness.acknowledge('b', 3);
    harness.core.requestRead(2);
    const rounds = filterByKind(harness.drain(), 'heartbeat').map(({ readRound }) => readRound);

    harness.step(heartbeatReply('b', 2, Math.max(...rounds)));

    expect(harness.reads.map(({ id }) => id)).toEqual([1, 2]);
  });

  it('fails a read only once, even if the member becomes leader again', () => {
    const harness = createStableLeader();
    harness.core.requestRead(1);
    harness.drain();
    harness.core.requestRead(2);
    harness.step(append('b', 2, [1, 1], []));
    harness.tick(20);
    harness.becomeLeader('c');

    harness.step(append('b', 9, [1, 1], []));

    expect(harness.failedReads).toEqual([{ id: 1 }, { id: 2 }]);
  });
});

describe('an acknowledgment', () => {
  it('is dropped if its index is past the end of the log', () => {
    const harness = createStableLeader();
    const before = harness.core.dropped;

    harness.acknowledge('b', 9);
    const sent = filterByKind(harness.propose(), 'append');

    expect(harness.core.dropped).toBe(before + 1);
    expect(sent).toMatchObject([
      { to: 'b', prevIndex: 1 },
      { to: 'c', prevIndex: 1 },
    ]);
  });

  it('past the end of the log makes the leader tell the follower that it has no such entry', () => {
    const sent = createStableLeader().step(appendAck('b', 1, 9));

    expect(sent).toMatchObject([
      { kind: 'append', to: 'b', prevIndex: 9, prevTerm: 0, entries: [] },
    ]);
  });

  it('does not trigger a leadership transfer while the target is still lagging', () => {
    const harness = createStableLeader();
    harness.propose();
    harness.propose();
    harness.core.transferLeadership('c');

    const sent = harness.acknowledge('c', 2);

    expect(filterByKind(sent, 'timeoutNow')).toEqual([]);
  });

  it('resumes replication at the entry after a snapshot', () => {
    const snapshot = { index: 5, term: 2, voters: ['a', 'b', 'c'] };
    const harness = new Harness({ snapshot, term: 2 });
    harness.becomeLeader('b');
    const rejection = { accepted: false, index: 5, hintIndex: 2, hintTerm: 1 } as const;
    harness.step({ kind: 'appendReply', from: 'c', to: 'a', term: 3, ...rejection });

    const sent = harness.acknowledge('c', 5);

    expect(filterByKind(sent, 'append')).toMatchObject([{ to: 'c', prevIndex: 5, prevTerm: 2 }]);
  });
});

describe('limits', () => {
  it('accepts a proposal that exactly fits maxUncommittedBytes', () => {
    // Each entry counts as its data plus 16 bytes.
    const leaderWithRoom = createStableLeader({ config: { maxUncommittedBytes: 16 + 10 + 10 } });
    const leaderOneByteShort = createStableLeader({ config: { maxUncommittedBytes: 16 + 10 + 9 } });

    const results = [leaderWithRoom, leaderOneByteShort].map(({ core }) => {
      core.propose(new Uint8Array(10));
      return core.propose(new Uint8Array(10)).ok;
    });

    expect(results).toEqual([true, false]);
  });
});

describe('a reelected leader', () => {
  it('forgets the pending proposals, membership change and transfer of its earlier term', () => {
    const harness = createStableLeader({ config: { maxUncommittedBytes: 150 } });
    for (let i = 0; i < 3; i += 1) harness.propose();
    harness.proposeMembership('add', 'd');
    harness.core.transferLeadership('c');
    // Another leader overwrites the uncommitted entries.
    harness.step(append('b', 2, [1, 1], [2], 2));
    harness.tick(20);
    harness.becomeLeader('c');
    harness.acknowledge('c', 3);

    const proposal = harness.core.propose(new Uint8Array(134));
    harness.drain();
    harness.acknowledge('c', 4);
    const changeResult = harness.core.proposeMembership(membershipChange('add', 'd'));

    expect([proposal, changeResult]).toMatchObject([{ ok: true }, { ok: true }]);
  });
});

describe('a leader', () => {
  it('reports failed reads when it steps down, even with no messages to send', () => {
    const harness = createStableLeader({ log: [1, 1, 1, 1, 1] });
    harness.core.requestRead(1);

    harness.tick(20);

    expect(harness.failedReads).toEqual([{ id: 1 }]);
    expect([harness.core.role, harness.core.term]).toEqual(['follower', 2]);
  });

  it('stays leader without a quorum if CheckQuorum is disabled', () => {
    const harness = createStableLeader({ config: { checkQuorum: false } });

    harness.tick(50);

    expect(harness.core.role).toBe('leader');
  });

  it('stays leader when told to campaign or that its own process is gone', () => {
    const harness = createStableLeader();

    harness.core.leaderLost('a');

    expect([harness.campaign(), harness.core.role, harness.core.leader]).toEqual([
      [],
      'leader',
      'a',
    ]);
  });

  it('sends the new commit index when its own disk write completes the quorum', () => {
    const harness = createStableLeader();
    harness.core.propose(new Uint8Array(1));
    const { number } = harness.takeReady();
    harness.core.step(appendAck('b', 1, 2));
    harness.core.saved(number);

    const heartbeats = filterByKind(harness.drain(), 'heartbeat');

    expect(heartbeats.map(({ to, commit }) => `${to} ${commit}`)).toContain('b 2');
  });

  it('probes a follower at the index hinted in its rejection', () => {
    const harness = new Harness({ log: [1, 1, 1, 1, 1] });
    harness.becomeLeader('b');
    const rejection = { accepted: false, index: 5, hintIndex: 3, hintTerm: 1 } as const;

    const sent = harness.step({ kind: 'appendReply', from: 'c', to: 'a', term: 2, ...rejection });

    expect(filterByKind(sent, 'append')).toMatchObject([{ to: 'c', prevIndex: 3 }]);
  });

  it('restarts the transfer timeout for a new target', () => {
    const harness = createStableLeader({ config: { checkQuorum: false } });
    harness.propose();
    harness.core.transferLeadership('b');
    harness.tick(9);

    harness.core.transferLeadership('c');
    harness.tick(9);

    expect(harness.core.status().transferee).toBe('c');
  });

  it('accepts proposals and reads on behalf of an unknown member', () => {
    const { core } = createStableLeader();

    expect(core.propose(new Uint8Array(1), 'z')).toMatchObject({ ok: true });
    expect(core.requestRead(1, 'z')).toEqual({ ok: true });
  });

  it.each([
    [2 * 17, [2]],
    [2 * 17 - 1, [1, 1]],
  ])('sends at most %i bytes of entries in one message', (maxAppendBytes, counts) => {
    // Each entry counts as its data plus 16 bytes.
    const harness = createStableLeader({ config: { maxAppendBytes } });
    harness.core.propose(new Uint8Array(1));
    harness.core.propose(new Uint8Array(1));

    const toB = filterByKind(harness.drain(), 'append').filter(({ to }) => to === 'b');

    expect(toB.map(({ entries }) => entries.length)).toEqual(counts);
  });

  it.each([
    [2 * 17, 2],
    [2 * 17 + 1, 3],
  ])('pauses at an in-flight limit of %i bytes after %i messages', (bytes, count) => {
    const harness = createStableLeader({ config: { maxInflightBytes: bytes } });

    const sent = Array.from({ length: 5 }, () => filterByKind(harness.propose(), 'append')).flat();

    expect(sent.filter(({ to }) => to === 'b').length).toBe(count);
  });

  it.each([
    [16 + 16 + 10, true],
    [16 + 16 + 9, false],
  ])(
    "counts only the previous leader's uncommitted entries toward the limit (%i bytes, accepted: %s)",
    (maxBytes, ok) => {
      const harness = new Harness({
        log: [1, 1, 1],
        commit: 2,
        config: { maxUncommittedBytes: maxBytes },
      });
      // Become leader without taking a Ready, so that the committed entries are still unapplied.
      harness.core.campaign();
      harness.core.step(voteReply('b', 2));

      expect(harness.core.propose(new Uint8Array(10)).ok).toBe(ok);
    },
  );
});

it.each([
  ['update', 'b', [], 5],
  ['remove', 'a', ['b', 'c'], 6],
] as const)(
  'probes a follower that replies to heartbeats but not appends (pending change: %s %s)',
  (kind, node, ackers, commit) => {
    const harness = createStableLeader({ voters: fourVoters, log: [1, 1, 1, 1] });
    harness.proposeMembership(kind, node);
    for (const from of ackers) harness.acknowledge(from, 6);

    const sent = harness.step(heartbeatReply('d', 2, 0));

    expect(sent).toMatchObject([
      { kind: 'append', to: 'd', prevIndex: 6, prevTerm: 2, entries: [], commit },
    ]);
  },
);

describe('a snapshot', () => {
  const snapshot = { index: 5, term: 2, voters: ['a', 'b', 'c'] };

  it('is not sent again when the follower acknowledges an earlier index', () => {
    const harness = new Harness({ snapshot, term: 2 });
    harness.becomeLeader('b');
    const rejection = { accepted: false, index: 5, hintIndex: 2, hintTerm: 1 } as const;

    const sent = harness.step({ kind: 'appendReply', from: 'c', to: 'a', term: 3, ...rejection });
    const after = harness.acknowledge('c', 4);

    expect([sent, after]).toMatchObject([[{ kind: 'snapshot', to: 'c', meta: snapshot }], []]);
  });

  it('is not sent to an unreachable member until it replies again', () => {
    const harness = createStableLeader();
    for (let i = 0; i < 20; i += 1) {
      harness.tick(1);
      harness.step(heartbeatReply('b', 1, 0));
    }
    harness.propose();
    harness.acknowledge('b', 2);
    harness.core.compact({ ...snapshot, index: 2, term: 1 }, 3);
    harness.core.reportUnreachable('c');

    const whileDown = harness.propose();
    const afterReturn = harness.step(heartbeatReply('c', 1, 0));

    expect(
      [whileDown, afterReturn].map((sent) => filterByKind(sent, 'snapshot').map(({ to }) => to)),
    ).toEqual([[], ['c']]);
  });
});

describe('isLeaving', () => {
  it.each([
    ['remove', [false, false, true, true]],
    ['update', [false, false, false, true]],
  ] as const)(
    'is true only for non-members and members with a pending removal (pending change: %s c)',
    (kind, expected) => {
      const harness = createStableLeader();
      harness.proposeMembership(kind, 'c');
      harness.propose();

      expect(['a', 'b', 'c', 'z'].map((node) => harness.core.isLeaving(node))).toEqual(expected);
    },
  );
});

it('rejects a leadership transfer to itself or to a non-member', () => {
  const { core } = createStableLeader();

  expect(['a', 'z'].map((to) => core.transferLeadership(to))).toMatchObject([
    { reason: 'not-a-voter' },
    { reason: 'not-a-voter' },
  ]);
});

it.each([
  [26 + 64 + 6, true],
  [26 + 64 + 5, false],
])(
  'counts the context of a membership change toward maxUncommittedBytes (%i, accepted: %s)',
  (maxUncommittedBytes, ok) => {
    const { core } = createStableLeader({ config: { maxUncommittedBytes } });
    core.propose(new Uint8Array(10));

    expect(
      core.proposeMembership({ ...membershipChange('add', 'd'), context: new Uint8Array(6) }).ok,
    ).toBe(ok);
  },
);

it('starts with the commit index of its snapshot', () => {
  const snapshot = { index: 5, term: 1, voters: ['a', 'b', 'c'] };

  expect(new Harness({ snapshot, log: [1] }).core.commit).toBe(5);
});
