// Tests for fast elections, flow control limits, delayed disk writes and input validation.
import { describe, expect, it } from 'vitest';
import { RaftNode, defaultConfig, validateConfig } from '../src/index.js';
import type { Message, RaftConfig, RaftError } from '../src/index.js';
import {
  Harness,
  appendAck,
  append,
  voteRequest,
  entry,
  voteReply,
  heartbeat,
  heartbeatReply,
  filterByKind,
  preVoteReply,
  createStableLeader,
} from './support/harness.js';

describe('fast failover', () => {
  const random = { next: () => 0.5 };

  it("staggers the followers' elections by rank when the leader is lost", () => {
    const delays = ['a', 'b', 'd'].map((id) => {
      const harness = new Harness({
        voters: ['a', 'b', 'c', 'd'],
        config: { id, random, quickRankMs: 15, quickJitterMs: 2 },
      });
      harness.core.step({ ...heartbeat('c', 1), to: id });
      harness.drain();
      harness.core.leaderLost('c');
      return harness.takeReady().wake?.afterMs;
    });

    expect(delays).toEqual([1, 16, 31]);
  });

  it('starts a pre-vote on wake-up, unless the token is stale or a leader has appeared', () => {
    const harness = new Harness({ term: 1, config: { preVote: true } });
    harness.step(heartbeat('b', 1));
    harness.core.leaderLost('b');
    const firstWake = harness.takeReady().wake!;
    harness.core.wake(firstWake.token + 1);
    const afterStaleToken = harness.core.role;

    harness.step(heartbeat('b', 1));
    harness.core.wake(firstWake.token);
    const afterLeader = harness.core.role;
    harness.core.leaderLost('b');
    harness.core.wake(harness.takeReady().wake!.token);

    expect([afterStaleToken, afterLeader, harness.core.role]).toEqual([
      'follower',
      'follower',
      'preCandidate',
    ]);
  });

  it('votes for another candidate only after the current leader is reported lost', () => {
    const harness = new Harness({ term: 1 });
    harness.step(heartbeat('b', 1));
    const before = harness.step(voteRequest('c', 2, [0, 0]));

    harness.core.leaderLost('c');
    const afterWrongLeader = harness.step(voteRequest('c', 2, [0, 0]));
    harness.core.leaderLost('b');
    const after = harness.step(voteRequest('c', 2, [0, 0]));

    expect([before, afterWrongLeader]).toEqual([[], []]);
    expect(after).toMatchObject([{ granted: true, term: 2 }]);
  });

  it('limits the number of fast election attempts', () => {
    const harness = new Harness({ term: 1, config: { preVote: true, quickAttempts: 3 } });
    harness.step(heartbeat('b', 1));
    harness.core.leaderLost('b');
    let rounds = 0;

    for (let wake = harness.takeReady().wake; wake !== undefined; wake = harness.takeReady().wake) {
      harness.core.wake(wake.token);
      if (harness.core.hasReady()) rounds += 1;
    }

    expect(rounds).toBe(3);
  });

  it('starts no fast election when quickAttempts is 0', () => {
    const harness = new Harness({ term: 1, config: { preVote: true, quickAttempts: 0 } });
    harness.step(heartbeat('b', 1));

    harness.core.leaderLost('b');
    const afterLoss = [harness.core.leader, harness.core.hasReady()];
    harness.campaign();
    harness.core.tick();
    harness.drain();
    harness.core.reportReachable('b');

    expect(afterLoss).toEqual(['b', false]);
    expect(harness.takeReady().wake).toBeUndefined();
  });

  it("retries a split vote without waiting for the lost leader's vote", () => {
    const harness = new Harness({ term: 1 });
    harness.step(heartbeat('b', 1));
    harness.core.leaderLost('b');
    const fireWake = (): void => {
      const { wake } = harness.takeReady();
      if (wake === undefined) throw new Error('no wake-up was requested');
      harness.core.wake(wake.token);
    };

    fireWake();
    const before = [harness.core.role, harness.core.term];
    const { token = 0 } = harness.takeReady().wake ?? {};
    harness.step(voteReply('c', 2, false));
    harness.core.wake(token);

    expect([before, harness.core.term]).toEqual([['candidate', 2], 3]);
  });

  it('counts the vote of a lost leader that restarts in a two-voter cluster', () => {
    const harness = new Harness({ term: 1, voters: ['a', 'b'], config: { preVote: true } });
    harness.step(heartbeat('b', 1));
    harness.core.leaderLost('b');
    harness.core.wake(harness.takeReady().wake!.token);
    harness.drain();

    harness.step(preVoteReply('b', 2));
    harness.step(voteReply('b', 2));

    expect(harness.core.role).toBe('leader');
  });

  it('follows a leader that was wrongly reported lost again after its next heartbeat', () => {
    const harness = new Harness({ term: 1 });
    harness.step(heartbeat('b', 1));
    harness.core.leaderLost('b');

    harness.step(heartbeat('b', 1));

    expect([harness.core.leader, harness.core.term]).toEqual(['b', 1]);
  });
});

describe('flow control', () => {
  const payload = new Uint8Array(100);

  it('limits the messages in flight to a follower', () => {
    const harness = createStableLeader({ config: { maxInflightMessages: 3, maxAppendBytes: 1 } });
    for (let i = 0; i < 10; i += 1) harness.core.propose(payload);

    const sent = filterByKind(harness.drain(), 'append').filter(({ to }) => to === 'b');
    const afterAck = filterByKind(harness.acknowledge('b', 3), 'append').filter(
      ({ to }) => to === 'b',
    );

    expect(sent.map(({ entries }) => entries.map(({ index }) => index))).toEqual([[2], [3], [4]]);
    expect(afterAck.map(({ prevIndex }) => prevIndex)).toEqual([4, 5]);
  });

  it('limits the bytes in flight to a follower', () => {
    const harness = createStableLeader({ config: { maxInflightBytes: 250, maxAppendBytes: 1 } });
    for (let i = 0; i < 10; i += 1) harness.core.propose(payload);

    const sent = filterByKind(harness.drain(), 'append').filter(({ to }) => to === 'b');

    expect(sent.length).toBe(3);
  });

  it('limits the size of an append, but always sends at least one entry', () => {
    const harness = createStableLeader({ config: { maxAppendBytes: 250 } });
    for (let i = 0; i < 4; i += 1) harness.core.propose(payload);
    harness.core.propose(new Uint8Array(999));

    const sent = filterByKind(harness.drain(), 'append').filter(({ to }) => to === 'b');

    expect(sent.map(({ entries }) => entries.length)).toEqual([2, 2, 1]);
  });

  it('probes a follower again only after it replies to a heartbeat', () => {
    const harness = new Harness();
    harness.becomeLeader('b');
    harness.core.propose(payload);
    const countAppendsToC = () =>
      filterByKind(harness.drain(), 'append').filter(({ to }) => to === 'c').length;
    countAppendsToC();
    harness.core.tick();
    const beforeReply = countAppendsToC();

    harness.core.step(heartbeatReply('c', 1, 0));

    expect([beforeReply, countAppendsToC()]).toEqual([0, 1]);
  });

  it('rejects proposals over the uncommitted bytes limit until some entries commit', () => {
    const harness = new Harness({ config: { maxUncommittedBytes: 300 } });
    harness.becomeLeader('b');
    const results = [1, 2, 3].map(() => harness.core.propose(payload).ok);
    harness.drain();

    harness.acknowledge('b', 3);

    expect(results).toEqual([true, true, false]);
    expect(harness.core.propose(payload).ok).toBe(true);
  });

  it('accepts an oversized proposal if nothing else is uncommitted', () => {
    const harness = createStableLeader({ config: { maxUncommittedBytes: 10 } });

    expect(harness.core.propose(payload).ok).toBe(true);
  });

  it('counts entries from an earlier leader as uncommitted', () => {
    const harness = new Harness({ term: 1, config: { maxUncommittedBytes: 300 } });
    harness.step({
      ...append('b', 1, [0, 0], []),
      entries: [entry(1, 1, payload), entry(2, 1, payload)],
    });
    harness.tick(20);
    harness.step(voteReply('b', harness.core.term));

    const result = harness.core.propose(payload);

    expect(result).toMatchObject({ ok: false, reason: 'too-much-uncommitted', leader: 'a' });
  });

  it('splits committed entries across Readys to respect maxCommittedBytes', () => {
    const harness = new Harness({ log: [1, 1, 1], commit: 3, config: { maxCommittedBytes: 33 } });

    const counts = [harness.takeReady(), harness.takeReady()].map(
      ({ committed }) => committed.length,
    );

    expect([counts, harness.core.hasReady()]).toEqual([[2, 1], false]);
  });
});

describe('delayed disk writes', () => {
  it('makes a single voter leader only once its vote is durable', () => {
    const harness = new Harness({ voters: ['a'] });
    harness.core.campaign();
    const ready = harness.takeReady();
    const before = harness.core.role;

    harness.core.saved(ready.number);

    expect([before, harness.core.role]).toEqual(['candidate', 'leader']);
  });

  it('does not start another term while a single voter waits for its disk', () => {
    const harness = new Harness({ voters: ['a'] });
    harness.core.campaign();
    const ready = harness.takeReady();

    for (let i = 0; i < 100; i += 1) harness.core.tick();
    harness.core.saved(ready.number);

    expect([harness.core.term, harness.core.role]).toEqual([1, 'leader']);
  });

  it('does not elect a single voter until its vote in the current term is saved', () => {
    const harness = new Harness({ voters: ['a'] });
    harness.core.campaign();
    const firstReady = harness.takeReady();
    harness.stepUnsaved(append('z', 5, [0, 0], []));
    for (let i = 0; i < 30; i += 1) harness.core.tick();
    const secondReady = harness.takeReady();

    harness.core.saved(firstReady.number);
    const roleAfterFirstSave = harness.core.role;
    harness.core.saved(secondReady.number);

    expect([roleAfterFirstSave, harness.core.role, harness.core.term]).toEqual([
      'candidate',
      'leader',
      6,
    ]);
  });

  // While entry 1 is being written, the leader of term 2 overwrites it, and the leader of term 3
  // restores the original. Completing the first write does not make the entry stable, because the
  // overwrite has yet to reach the disk.
  it('does not mark an entry stable if it was overwritten and restored during the save', () => {
    const harness = new Harness({ term: 1 });
    const firstReady = harness.stepUnsaved(append('b', 1, [0, 0], [1]));
    harness.stepUnsaved(append('c', 2, [0, 0], [2]));
    const thirdReady = harness.stepUnsaved(append('b', 3, [0, 0], [1, 3], 1));

    harness.core.saved(firstReady.number);
    const afterFirstSave = [harness.core.status().stableIndex, harness.core.hasReady()];
    harness.core.saved(thirdReady.number);
    harness.drain();

    expect(afterFirstSave).toEqual([0, false]);
    expect([harness.core.status().stableIndex, harness.applied]).toEqual([2, [1]]);
  });

  it('does not mark an entry stable when only the entry that it overwrote was saved', () => {
    const harness = new Harness({ term: 1 });
    const firstReady = harness.stepUnsaved(append('b', 1, [0, 0], [1, 1]));
    harness.core.step(append('c', 2, [1, 1], [2]));

    harness.core.saved(firstReady.number);

    expect(harness.core.status().stableIndex).toBe(1);
  });

  it('delays a heartbeat reply until earlier Readys are saved', () => {
    const harness = new Harness({ term: 1 });
    harness.stepUnsaved(append('b', 1, [0, 0], [1]));

    const ready = harness.stepUnsaved(heartbeat('b', 1));

    expect([ready.mustSync, ready.messages, ready.messagesAfterSave.length]).toEqual([
      false,
      [],
      1,
    ]);
  });
});

describe('input validation', () => {
  const config: RaftConfig = { ...defaultConfig, id: 'a', random: { next: () => 0 } };
  const baseState = { hardState: { term: 1, vote: undefined, commit: 0 }, snapshot: undefined };

  it.each([
    [{ id: '' }, /id must not be empty/],
    [{ electionTicks: 1 }, /electionTicks \(1\) must be above heartbeatTicks \(1\)/],
    [{ electionTicks: NaN }, /electionTicks must be at least 1, not NaN/],
    [{ heartbeatTicks: 0 }, /heartbeatTicks must be at least 1, not 0/],
    [{ maxInflightMessages: 0 }, /maxInflightMessages must be at least 1/],
    [{ maxUncommittedBytes: Infinity }, /maxUncommittedBytes must be at least 1, not Infinity/],
    [{ maxUncommittedBytes: 0 }, /maxUncommittedBytes must be at least 1, not 0/],
    [{ electionTicks: 0 }, /electionTicks must be at least 1, not 0/],
    [{ maxAppendBytes: 0 }, /maxAppendBytes must be at least 1, not 0/],
    [{ maxInflightBytes: 0 }, /maxInflightBytes must be at least 1, not 0/],
    [{ maxCommittedBytes: 0 }, /maxCommittedBytes must be at least 1, not 0/],
  ])('rejects the config %j', (overrides, message) => {
    const validate = () => validateConfig({ ...config, ...overrides });

    expect(validate).toThrow(message);
    expect(validate).toThrow(expect.objectContaining({ code: 'E_RAFT_CONFIG' }) as RaftError);
  });

  it('accepts the minimum value of every limit', () => {
    const { id, random } = config;
    const bytes = { maxAppendBytes: 1, maxInflightBytes: 1, maxUncommittedBytes: 1 };
    const minimums = { ...bytes, maxCommittedBytes: 1, maxInflightMessages: 1, heartbeatTicks: 1 };

    expect(() => {
      validateConfig({ ...defaultConfig, ...minimums, id, random, electionTicks: 2 });
    }).not.toThrow();
  });

  it.each([
    ['a gap', { ...baseState, entries: [entry(1, 1), entry(3, 1)] }],
    ['missing first entries', { ...baseState, entries: [entry(2, 1)] }],
    [
      'a commit index beyond the end',
      { ...baseState, hardState: { ...baseState.hardState, commit: 1 } },
    ],
  ])('rejects a recovered log with %s', (_, recovered) => {
    const load = () => new RaftNode(config, { entries: [], ...recovered });

    expect(load).toThrow(
      expect.objectContaining({ name: 'RaftError', code: 'E_RAFT_INVARIANT' }) as RaftError,
    );
  });

  const validAppend = append('b', 2, [0, 0], [1, 2]);
  const voters = ['a'];
  it.each<[string, Message]>([
    ['addressed to another member', { ...validAppend, to: 'c' }],
    ['from this member itself', { ...validAppend, from: 'a' }],
    ['with term 0', { ...validAppend, term: 0 }],
    ['with a NaN term', { ...validAppend, term: NaN }],
    ['with a gap', { ...validAppend, entries: [entry(2, 2)] }],
    ['with decreasing entry terms', { ...validAppend, entries: [entry(1, 2), entry(2, 1)] }],
    ['with an entry of a later term', { ...validAppend, entries: [entry(1, 3)] }],
    ['with an entry of term 0', { ...validAppend, entries: [entry(1, 0)] }],
    ['whose prevTerm exceeds its term', append('b', 2, [1, 3], [])],
    ['with a negative commit', { ...validAppend, commit: -1 }],
    ['with a fractional index', { ...appendAck('b', 2, 1.5) }],
    ['with a NaN read round', heartbeat('b', 2, 0, NaN)],
    ['with a snapshot that has no voters', snapshotMessage({ index: 1, term: 1, voters: [] })],
    ['with a snapshot from a later term', snapshotMessage({ index: 1, term: 3, voters })],
    ['with a snapshot at index 0', snapshotMessage({ index: 0, term: 1, voters })],
    ['of an unknown kind', { ...validAppend, kind: 'gossip' } as unknown as Message],
    ['with a NaN last index', voteRequest('b', 2, [NaN, 1])],
  ])('drops and counts a message %s', (_, message) => {
    const harness = new Harness({ term: 1 });

    const sent = harness.step(message);

    expect([sent, harness.core.dropped, harness.core.term]).toEqual([[], 1, 1]);
  });

  function snapshotMessage(meta: { index: number; term: number; voters: string[] }): Message {
    return { kind: 'snapshot', from: 'b', to: 'a', term: 2, meta };
  }
});
