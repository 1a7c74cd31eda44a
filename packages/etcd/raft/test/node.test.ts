// Tests `RaftNode` from the host's side: the contents of a Ready, the effects of `saved`, and the
// transport's reports.
import { describe, expect, it } from 'vitest';
import { RaftNode, defaultConfig } from '../src/index.js';
import type { RaftError, SnapshotMeta } from '../src/index.js';
import {
  Harness,
  appendAck,
  append,
  voteRequest,
  membershipChange,
  entry,
  voteReply,
  heartbeat,
  filterByKind,
  createStableLeader,
} from './support/harness.js';

const voters = ['a', 'b', 'c'];

describe('Ready', () => {
  it('is numbered consecutively from 1', () => {
    const harness = new Harness();

    expect([1, 2, 3].map(() => harness.takeReady().number)).toEqual([1, 2, 3]);
  });

  it('saves a vote before sending it, even in the current term', () => {
    const ready = new Harness({ term: 1 }).stepUnsaved(voteRequest('b', 1, [0, 0]));

    expect(ready).toMatchObject({
      mustSync: true,
      hardState: { term: 1, vote: 'b' },
      soft: { role: 'follower', term: 1, vote: 'b' },
      messages: [],
      messagesAfterSave: [{ kind: 'voteReply', granted: true }],
    });
  });

  it('includes a new commit index without requiring a sync', () => {
    const harness = new Harness({ log: [1] });
    harness.step(heartbeat('b', 1));

    const ready = harness.stepUnsaved(heartbeat('b', 1, 1));

    expect(ready).toMatchObject({ mustSync: false, hardState: { term: 1, commit: 1 } });
    expect(harness.stepUnsaved(heartbeat('b', 1, 1)).hardState).toBeUndefined();
  });

  // Each of these entries counts as 16 bytes.
  it.each([
    [1, 1],
    [31, 1],
    [32, 2],
    [47, 2],
    [48, 3],
  ])(
    'with a maxCommittedBytes of %s, contains %s of three committed entries',
    (maxCommittedBytes, count) => {
      const harness = new Harness({ log: [1, 1, 1], commit: 3, config: { maxCommittedBytes } });

      expect(harness.takeReady().committed.map(({ index }) => index)).toEqual(
        [1, 2, 3].slice(0, count),
      );
    },
  );
});

describe('RaftNode.saved', () => {
  const stableIndexOf = (harness: Harness): number => harness.core.status().stableIndex;

  it('marks the entries of that Ready and all earlier ones as stable', () => {
    const harness = new Harness({ term: 1 });
    const readys = [
      harness.stepUnsaved(append('b', 1, [0, 0], [1, 1])),
      harness.stepUnsaved(append('b', 1, [2, 1], [1, 1])),
      harness.stepUnsaved(append('b', 1, [4, 1], [1])),
      harness.stepUnsaved(append('b', 1, [5, 1], [1])),
    ];

    const stableIndexes = [0, 1, 3].map((i) => {
      harness.core.saved(readys[i]!.number);
      return stableIndexOf(harness);
    });

    expect(stableIndexes).toEqual([2, 4, 6]);
  });

  it('allows a membership change to be applied only once its commit is saved', () => {
    const harness = new Harness({ term: 1 });
    const addEntry = {
      ...entry(2, 1),
      kind: 'membership' as const,
      change: membershipChange('add', 'd'),
    };
    const entries = [entry(1, 1), addEntry, entry(3, 1)];
    const firstReady = harness.stepUnsaved({ ...append('b', 1, [0, 0], [], 1), entries });
    const secondReady = harness.stepUnsaved(heartbeat('b', 1, 2));

    harness.core.saved(firstReady.number);
    const afterFirstSave = harness.takeReady().committed.map(({ index }) => index);
    harness.core.saved(secondReady.number);
    const afterSecondSave = harness.takeReady().committed.map(({ index }) => index);

    expect([afterFirstSave, afterSecondSave]).toEqual([[1], [2]]);
  });

  it('does not commit on a follower that considers itself the only voter', () => {
    const harness = new Harness({ voters: ['a'] });

    harness.step(append('z', 5, [0, 0], [5]));

    expect([stableIndexOf(harness), harness.core.commit]).toEqual([1, 0]);
  });

  it('does not elect a candidate on the solo vote that it saved in an earlier term', () => {
    const harness = new Harness({ voters: ['a'] });
    harness.core.campaign();
    const soloReady = harness.takeReady();
    const addEntry = {
      ...entry(1, 2),
      kind: 'membership' as const,
      change: membershipChange('add', 'b'),
    };
    harness.stepUnsaved({ ...append('b', 2, [0, 0], [], 1), entries: [addEntry] });
    harness.core.campaign();

    harness.core.saved(soloReady.number);

    expect([harness.core.role, harness.core.term]).toEqual(['candidate', 3]);
  });

  it('does not elect a single voter that has become a follower meanwhile', () => {
    const harness = new Harness({ voters: ['a'] });
    harness.core.campaign();
    const soloReady = harness.takeReady();
    harness.core.step(heartbeat('z', 1));

    harness.core.saved(soloReady.number);

    expect([harness.core.role, harness.core.leader]).toEqual(['follower', 'z']);
  });
});

describe('transport reports', () => {
  const appendsSentTo = (harness: Harness, node: string): unknown[] =>
    filterByKind(harness.drain(), 'append')
      .filter(({ to }) => to === node)
      .map(({ prevIndex, entries }) => [prevIndex, entries.length]);

  it('resends entries that may have been lost with a connection', () => {
    const harness = createStableLeader();
    harness.propose();

    harness.core.reportUnreachable('b');
    harness.core.propose(new Uint8Array(1));

    expect(appendsSentTo(harness, 'b')).toEqual([[1, 2]]);
    expect(appendsSentTo(harness, 'c')).toEqual([]);
  });

  it.each([
    [true, 6],
    [false, 1],
  ])('resumes probing after a snapshot transfer (succeeded: %s)', (succeeded, next) => {
    const snapshot: SnapshotMeta = { index: 5, term: 1, voters };
    const harness = new Harness({ snapshot });
    harness.becomeLeader('b');
    const { term } = harness.core;
    const rejection = { ...appendAck('c', term, 5), accepted: false };
    const sent = harness.step(rejection);
    const before = harness.core.status().progress.get('c');

    harness.core.reportSnapshot('c', succeeded);

    expect(filterByKind(sent, 'snapshot')).toMatchObject([{ to: 'c', meta: snapshot }]);
    expect(before).toMatchObject({ state: 'snapshot' });
    expect(harness.core.status().progress.get('c')).toMatchObject({ state: 'probe', next });
    expect(harness.core.hasReady()).toBe(false);
  });
});

describe('messages of another term or role', () => {
  it('does not count a vote from a later term', () => {
    const harness = new Harness();
    harness.campaign();

    harness.step(voteReply('b', 5));

    expect([harness.core.role, harness.core.term]).toEqual(['follower', 5]);
  });

  it('does not notify removed members after stepping down', () => {
    const harness = createStableLeader();
    harness.proposeMembership('remove', 'c');
    harness.acknowledge('b', 2);
    harness.tickUntil(() => harness.core.role !== 'leader');
    harness.drain();

    expect([harness.core.term, harness.acknowledge('c', 2)]).toEqual([1, []]);
  });
});

it('keeps a membership change pending until that entry is applied', () => {
  const harness = createStableLeader();
  harness.propose();
  harness.proposeMembership('add', 'd');

  const pending = [2, 3].map((index) => {
    harness.acknowledge('b', index);
    return harness.core.status().pendingChange;
  });

  expect(pending).toEqual([3, undefined]);
});

it('reports the first, applied, commit, stable and last indexes in its status', () => {
  const snapshot: SnapshotMeta = { index: 20, term: 2, voters };
  const harness = new Harness({ snapshot, log: [3, 3, 3], config: { maxCommittedBytes: 1 } });
  harness.becomeLeader('b');
  harness.propose();
  harness.core.step(appendAck('b', 4, 24));
  harness.core.proposeMembership(membershipChange('update', 'b'));
  harness.takeReady();
  harness.core.propose(new Uint8Array(1));
  harness.takeReady();
  harness.core.propose(new Uint8Array(1));

  expect(harness.core.status()).toMatchObject({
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
    const harness = new Harness({ log: [1, 1, 2, 2, 3], commit: 4 });
    harness.drain();
    const { core } = harness;

    core.compact({ index: 4, term: 2, voters }, core.tailStart(4, count, bytes));

    expect(core.status()).toMatchObject({ firstIndex, lastIndex: 5 });
    expect(core.lastTerm).toBe(3);
  },
);

it('holds the leader lease for one election timeout after a heartbeat', () => {
  const harness = new Harness({ term: 1 });
  const before = harness.core.inLease;
  harness.step(heartbeat('b', 1));
  const afterHeartbeat = harness.core.inLease;
  harness.tick(10);

  expect([before, afterHeartbeat, harness.core.inLease]).toEqual([false, true, false]);
});

it('throws on an invalid config', () => {
  const config = { ...defaultConfig, id: 'a', random: { next: () => 0 }, heartbeatTicks: 0 };
  const hardState = { term: 0, vote: undefined, commit: 0 };
  const start = () => new RaftNode(config, { hardState, snapshot: undefined, entries: [] });

  expect(start).toThrow(expect.objectContaining({ code: 'E_RAFT_CONFIG' }) as RaftError);
});

it.each([
  [1, { term: 1, firstIndex: 1 }],
  [2, { term: 2, firstIndex: 2 }],
  [5, { term: 2, firstIndex: 2 }],
  [6, { term: 3, firstIndex: 6 }],
])('reports where the term of commit index %i starts', (commit, expected) => {
  const harness = new Harness({ log: [1, 2, 2, 2, 2, 3, 3] });

  harness.step(heartbeat('b', 3, commit));

  expect(harness.core.committedTerm).toEqual(expected);
});
