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

describe('a majority', () => {
  it('of four voters is three, also for a read', () => {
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
  ])('of %j keeps the leader: it hears %j and is a %s then', (voters, heard, role) => {
    const bench = settledLeader({ voters });

    for (let i = 0; i < 25; i += 1) {
      bench.tick(1);
      for (const from of heard) bench.step(heartbeatReply(from, 1, 0));
    }

    expect(bench.core.role).toBe(role);
  });

  it('is heard by its acknowledgements, too', () => {
    const bench = settledLeader();

    for (let i = 0; i < 25; i += 1) {
      bench.tick(1);
      bench.acknowledge('b', 1);
    }

    expect(bench.core.role).toBe('leader');
  });

  it('has time to answer a new leader', () => {
    const bench = new Bench();
    bench.lead('b');

    bench.tick(10);
    const role = bench.core.role;
    bench.tick(10);

    expect([role, bench.core.role]).toEqual(['leader', 'follower']);
  });
});

describe('a read', () => {
  it('waits for what was committed when it was asked for, not for what is on its way', () => {
    const bench = settledLeader();
    bench.propose();
    bench.core.requestRead(1);
    const [{ readRound } = { readRound: 0 }] = ofKind(bench.settle(), 'heartbeat');

    bench.step(heartbeatReply('b', 1, readRound));

    expect(bench.reads).toEqual([{ id: 1, index: 1 }]);
  });

  it('that is answered since the last other voter has gone waits for all that is committed', () => {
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
  it('that came early are answered once, however much is committed then', () => {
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

  it('fail once, also when the same member leads again', () => {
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

describe('an acknowledgement', () => {
  it('of more than the log holds is dropped', () => {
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

  it('of a part does not make the target of a transfer lead', () => {
    const bench = settledLeader();
    bench.propose();
    bench.propose();
    bench.core.transferLeadership('c');

    const sent = bench.acknowledge('c', 2);

    expect(ofKind(sent, 'timeoutNow')).toEqual([]);
  });

  it('of a snapshot is followed by the next entry', () => {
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
  it('let a proposal pass that just fits', () => {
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

describe('a second leadership', () => {
  it('knows nothing of the proposals, changes and transfers of the first', () => {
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
  it('that steps down says which reads have failed, though it has nothing else to say', () => {
    const bench = settledLeader({ log: [1, 1, 1, 1, 1] });
    bench.core.requestRead(1);

    bench.tick(20);

    expect(bench.failedReads).toEqual([{ id: 1 }]);
    expect([bench.core.role, bench.core.term]).toEqual(['follower', 2]);
  });

  it('that need not hear a majority stays without one', () => {
    const bench = settledLeader({ config: { checkQuorum: false } });

    bench.tick(50);

    expect(bench.core.role).toBe('leader');
  });

  it('does not campaign, and does not believe that it is gone', () => {
    const bench = settledLeader();

    bench.core.leaderLost('a');

    expect([bench.campaign(), bench.core.role, bench.core.leader]).toEqual([[], 'leader', 'a']);
  });

  it('tells all others what its own disk was the last to save', () => {
    const bench = settledLeader();
    bench.core.propose(new Uint8Array(1));
    const { number } = bench.take();
    bench.core.step(accept('b', 1, 2));
    bench.core.saved(number);

    const told = ofKind(bench.settle(), 'heartbeat');

    expect(told.map(({ to, commit }) => `${to} ${commit}`)).toContain('b 2');
  });

  it('begins to look for the end of a shared log where the follower hints', () => {
    const bench = new Bench({ log: [1, 1, 1, 1, 1] });
    bench.lead('b');
    const hint = { accepted: false, index: 5, hintIndex: 3, hintTerm: 1 } as const;

    const sent = bench.step({ kind: 'appendReply', from: 'c', to: 'a', term: 2, ...hint });

    expect(ofKind(sent, 'append')).toMatchObject([{ to: 'c', prevIndex: 3 }]);
  });

  it('starts the time of a transfer anew when it asks another', () => {
    const bench = settledLeader({ config: { checkQuorum: false } });
    bench.propose();
    bench.core.transferLeadership('b');
    bench.tick(9);

    bench.core.transferLeadership('c');
    bench.tick(9);

    expect(bench.core.status().transferee).toBe('c');
  });

  it('takes the word of a stranger who waits', () => {
    const { core } = settledLeader();

    expect(core.propose(new Uint8Array(1), 'z')).toMatchObject({ ok: true });
    expect(core.requestRead(1, 'z')).toEqual({ ok: true });
  });

  it.each([
    [2 * 17, [2]],
    [2 * 17 - 1, [1, 1]],
  ])('sends entries of %i bytes at most in one message', (maxAppendBytes, counts) => {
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
  ])('has %i bytes on the way to a follower: after %i messages it waits', (bytes, count) => {
    const bench = settledLeader({ config: { maxInflightBytes: bytes } });

    const sent = Array.from({ length: 5 }, () => ofKind(bench.propose(), 'append')).flat();

    expect(sent.filter(({ to }) => to === 'b').length).toBe(count);
  });

  it.each([
    [16 + 16 + 10, true],
    [16 + 16 + 9, false],
  ])('counts what it has inherited, but not what is committed: of %i bytes, %s', (most, ok) => {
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
  'a leader asks a follower that lives and lacks what was sent where it stands: %s %s',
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

  it('is sent once, until the member holds all of it', () => {
    const bench = new Bench({ snapshot, term: 2 });
    bench.lead('b');
    const hint = { accepted: false, index: 5, hintIndex: 2, hintTerm: 1 } as const;

    const sent = bench.step({ kind: 'appendReply', from: 'c', to: 'a', term: 3, ...hint });
    const after = bench.acknowledge('c', 4);

    expect([sent, after]).toMatchObject([[{ kind: 'snapshot', to: 'c', meta: snapshot }], []]);
  });

  it('waits until a dead member is back', () => {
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

describe('a member is leaving', () => {
  it.each([
    ['remove', [false, false, true, true]],
    ['update', [false, false, false, true]],
  ] as const)('when it is none, or its removal is in the log: %s c', (kind, expected) => {
    const bench = settledLeader();
    bench.proposeMembership(kind, 'c');
    bench.propose();

    expect(['a', 'b', 'c', 'z'].map((node) => bench.core.isLeaving(node))).toEqual(expected);
  });
});

it('a leader hands over to no one but another voter', () => {
  const { core } = settledLeader();

  expect(['a', 'z'].map((to) => core.transferLeadership(to))).toMatchObject([
    { reason: 'not-a-voter' },
    { reason: 'not-a-voter' },
  ]);
});

it.each([
  [26 + 64 + 6, true],
  [26 + 64 + 5, false],
])('a change counts its context, too: of %i bytes, %s', (maxUncommittedBytes, ok) => {
  const { core } = settledLeader({ config: { maxUncommittedBytes } });
  core.propose(new Uint8Array(10));

  expect(core.proposeMembership({ ...change('add', 'd'), context: new Uint8Array(6) }).ok).toBe(ok);
});

it('a member that starts from a snapshot has committed what that holds', () => {
  const snapshot = { index: 5, term: 1, voters: ['a', 'b', 'c'] };

  expect(new Bench({ snapshot, log: [1] }).core.commit).toBe(5);
});
