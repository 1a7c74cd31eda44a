// Tests `RaftNode` from the host's side: the contents of a Ready, the effects of `saved`, and the
// transport's reports.
import { describe, expect, it } from 'vitest';
import { RaftNode, defaultConfig } from '../src/index.js';
import type { RaftError, SnapshotMeta } from '../src/index.js';
import {
  Bench,
  accept,
  append,
  askVote,
  change,
  entry,
  grant,
  heartbeat,
  ofKind,
  settledLeader,
} from './support/bench.js';

const voters = ['a', 'b', 'c'];

describe('Ready', () => {
  it('is numbered consecutively from 1', () => {
    const bench = new Bench();

    expect([1, 2, 3].map(() => bench.take().number)).toEqual([1, 2, 3]);
  });

  it('saves a vote before sending it, even in the current term', () => {
    const ready = new Bench({ term: 1 }).stepUnsaved(askVote('b', 1, [0, 0]));

    expect(ready).toMatchObject({
      mustSync: true,
      hardState: { term: 1, vote: 'b' },
      soft: { role: 'follower', term: 1, vote: 'b' },
      messages: [],
      messagesAfterSave: [{ kind: 'voteReply', granted: true }],
    });
  });

  it('includes a new commit index without requiring a sync', () => {
    const bench = new Bench({ log: [1] });
    bench.step(heartbeat('b', 1));

    const ready = bench.stepUnsaved(heartbeat('b', 1, 1));

    expect(ready).toMatchObject({ mustSync: false, hardState: { term: 1, commit: 1 } });
    expect(bench.stepUnsaved(heartbeat('b', 1, 1)).hardState).toBeUndefined();
  });

  // Each of these entries counts as 16 bytes.
  it.each([
    [1, 1],
    [31, 1],
    [32, 2],
    [47, 2],
    [48, 3],
  ])(
    'respects maxCommittedBytes %s by applying %s of three entries',
    (maxCommittedBytes, count) => {
      const bench = new Bench({ log: [1, 1, 1], commit: 3, config: { maxCommittedBytes } });

      expect(bench.take().committed.map(({ index }) => index)).toEqual([1, 2, 3].slice(0, count));
    },
  );
});

describe('RaftNode.saved', () => {
  const stable = (bench: Bench): number => bench.core.status().stableIndex;

  it('marks the entries of that Ready and all earlier ones as stable', () => {
    const bench = new Bench({ term: 1 });
    const readys = [
      bench.stepUnsaved(append('b', 1, [0, 0], [1, 1])),
      bench.stepUnsaved(append('b', 1, [2, 1], [1, 1])),
      bench.stepUnsaved(append('b', 1, [4, 1], [1])),
      bench.stepUnsaved(append('b', 1, [5, 1], [1])),
    ];

    const after = [0, 1, 3].map((i) => {
      bench.core.saved(readys[i]!.number);
      return stable(bench);
    });

    expect(after).toEqual([2, 4, 6]);
  });

  it('does not release a membership change until the Ready with its commit is saved', () => {
    const bench = new Bench({ term: 1 });
    const add = { ...entry(2, 1), kind: 'membership' as const, change: change('add', 'd') };
    const entries = [entry(1, 1), add, entry(3, 1)];
    const first = bench.stepUnsaved({ ...append('b', 1, [0, 0], [], 1), entries });
    const second = bench.stepUnsaved(heartbeat('b', 1, 2));

    bench.core.saved(first.number);
    const early = bench.take().committed.map(({ index }) => index);
    bench.core.saved(second.number);
    const late = bench.take().committed.map(({ index }) => index);

    expect([early, late]).toEqual([[1], [2]]);
  });

  it('does not commit on a follower that considers itself the only voter', () => {
    const bench = new Bench({ voters: ['a'] });

    bench.step(append('z', 5, [0, 0], [5]));

    expect([stable(bench), bench.core.commit]).toEqual([1, 0]);
  });

  it('does not win a later term with more voters using a solo vote from an earlier term', () => {
    const bench = new Bench({ voters: ['a'] });
    bench.core.campaign();
    const alone = bench.take();
    const add = { ...entry(1, 2), kind: 'membership' as const, change: change('add', 'b') };
    bench.stepUnsaved({ ...append('b', 2, [0, 0], [], 1), entries: [add] });
    bench.core.campaign();

    bench.core.saved(alone.number);

    expect([bench.core.role, bench.core.term]).toEqual(['candidate', 3]);
  });

  it('does not elect a single voter that has become a follower meanwhile', () => {
    const bench = new Bench({ voters: ['a'] });
    bench.core.campaign();
    const alone = bench.take();
    bench.core.step(heartbeat('z', 1));

    bench.core.saved(alone.number);

    expect([bench.core.role, bench.core.leader]).toEqual(['follower', 'z']);
  });
});

describe('transport reports', () => {
  const sentTo = (bench: Bench, node: string): unknown[] =>
    ofKind(bench.settle(), 'append')
      .filter(({ to }) => to === node)
      .map(({ prevIndex, entries }) => [prevIndex, entries.length]);

  it('resends entries that may have been lost with a connection', () => {
    const bench = settledLeader();
    bench.propose();

    bench.core.reportUnreachable('b');
    bench.core.propose(new Uint8Array(1));

    expect(sentTo(bench, 'b')).toEqual([[1, 2]]);
    expect(sentTo(bench, 'c')).toEqual([]);
  });

  it.each([
    [true, 6],
    [false, 1],
  ])('resumes probing after a snapshot transfer (succeeded: %s)', (arrived, next) => {
    const snapshot: SnapshotMeta = { index: 5, term: 1, voters };
    const bench = new Bench({ snapshot });
    bench.lead('b');
    const { term } = bench.core;
    const refusal = { ...accept('c', term, 5), accepted: false };
    const sent = bench.step(refusal);
    const before = bench.core.status().progress.get('c');

    bench.core.reportSnapshot('c', arrived);

    expect(ofKind(sent, 'snapshot')).toMatchObject([{ to: 'c', meta: snapshot }]);
    expect(before).toMatchObject({ state: 'snapshot' });
    expect(bench.core.status().progress.get('c')).toMatchObject({ state: 'probe', next });
    expect(bench.core.hasReady()).toBe(false);
  });
});

describe('messages of another term or role', () => {
  it('does not count a vote from a later term', () => {
    const bench = new Bench();
    bench.campaign();

    bench.step(grant('b', 5));

    expect([bench.core.role, bench.core.term]).toEqual(['follower', 5]);
  });

  it('does not notify removed members after stepping down', () => {
    const bench = settledLeader();
    bench.proposeMembership('remove', 'c');
    bench.acknowledge('b', 2);
    bench.tickUntil(() => bench.core.role !== 'leader');
    bench.settle();

    expect([bench.core.term, bench.acknowledge('c', 2)]).toEqual([1, []]);
  });
});

it('keeps a membership change pending until that entry is applied', () => {
  const bench = settledLeader();
  bench.propose();
  bench.proposeMembership('add', 'd');

  const pending = [2, 3].map((index) => {
    bench.acknowledge('b', index);
    return bench.core.status().pendingChange;
  });

  expect(pending).toEqual([3, undefined]);
});

it('reports each index separately in its status', () => {
  const snapshot: SnapshotMeta = { index: 20, term: 2, voters };
  const bench = new Bench({ snapshot, log: [3, 3, 3], config: { maxCommittedBytes: 1 } });
  bench.lead('b');
  bench.propose();
  bench.core.step(accept('b', 4, 24));
  bench.core.proposeMembership(change('update', 'b'));
  bench.take();
  bench.core.propose(new Uint8Array(1));
  bench.take();
  bench.core.propose(new Uint8Array(1));

  expect(bench.core.status()).toMatchObject({
    term: 4,
    firstIndex: 21,
    applied: 22,
    commit: 24,
    stableIndex: 25,
    pendingChange: 26,
    lastIndex: 28,
  });
});

// Each of these entries counts as 16 bytes.
it.each([
  [9, 31, 4],
  [9, 32, 3],
  [9, 47, 3],
  [9, 48, 2],
  [2, 99, 3],
])(
  'compacts to a tail of at most %s entries and %s bytes, starting at entry %s',
  (count, bytes, firstIndex) => {
    const bench = new Bench({ log: [1, 1, 2, 2, 3], commit: 4 });
    bench.settle();
    const { core } = bench;

    core.compact({ index: 4, term: 2, voters }, core.tailStart(4, count, bytes));

    expect(core.status()).toMatchObject({ firstIndex, lastIndex: 5 });
    expect(core.lastTerm).toBe(3);
  },
);

it('holds the leader lease for one election timeout after a heartbeat', () => {
  const bench = new Bench({ term: 1 });
  const before = bench.core.inLease;
  bench.step(heartbeat('b', 1));
  const after = bench.core.inLease;
  bench.tick(10);

  expect([before, after, bench.core.inLease]).toEqual([false, true, false]);
});

it('throws on an invalid config', () => {
  const config = { ...defaultConfig, id: 'a', random: { next: () => 0 }, heartbeatTicks: 0 };
  const hardState = { term: 0, vote: undefined, commit: 0 };
  const start = () => new RaftNode(config, { hardState, snapshot: undefined, entries: [] });

  expect(start).toThrow(expect.objectContaining({ code: 'E_RAFT_CONFIG' }) as RaftError);
});
