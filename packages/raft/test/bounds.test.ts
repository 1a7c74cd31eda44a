// Tests for fast elections, flow control limits, delayed disk writes and input validation.
import { describe, expect, it } from 'vitest';
import { RaftNode, defaultConfig, validateConfig } from '../src/index.js';
import type { Message, RaftConfig, RaftError } from '../src/index.js';
import {
  Bench,
  accept,
  append,
  askVote,
  entry,
  grant,
  heartbeat,
  heartbeatReply,
  ofKind,
  preGrant,
  settledLeader,
} from './support/bench.js';

describe('fast failover', () => {
  const random = { next: () => 0.5 };

  it("staggers the followers' wake-ups by rank when the leader is lost", () => {
    const delays = ['a', 'b', 'd'].map((id) => {
      const bench = new Bench({
        voters: ['a', 'b', 'c', 'd'],
        config: { id, random, quickRankMs: 15, quickJitterMs: 2 },
      });
      bench.core.step({ ...heartbeat('c', 1), to: id });
      bench.settle();
      bench.core.leaderLost('c');
      return bench.take().wake?.afterMs;
    });

    expect(delays).toEqual([1, 16, 31]);
  });

  it('starts a pre-vote on wake-up, unless the token is stale or a leader has appeared', () => {
    const bench = new Bench({ term: 1, config: { preVote: true } });
    bench.step(heartbeat('b', 1));
    bench.core.leaderLost('b');
    const first = bench.take().wake!;
    bench.core.wake(first.token + 1);
    const afterWrong = bench.core.role;

    bench.step(heartbeat('b', 1));
    bench.core.wake(first.token);
    const afterLeader = bench.core.role;
    bench.core.leaderLost('b');
    bench.core.wake(bench.take().wake!.token);

    expect([afterWrong, afterLeader, bench.core.role]).toEqual([
      'follower',
      'follower',
      'preCandidate',
    ]);
  });

  it('ends the lease only when the current leader is reported lost', () => {
    const bench = new Bench({ term: 1 });
    bench.step(heartbeat('b', 1));
    const before = bench.step(askVote('c', 2, [0, 0]));

    bench.core.leaderLost('c');
    const wrong = bench.step(askVote('c', 2, [0, 0]));
    bench.core.leaderLost('b');
    const after = bench.step(askVote('c', 2, [0, 0]));

    expect([before, wrong]).toEqual([[], []]);
    expect(after).toMatchObject([{ granted: true, term: 2 }]);
  });

  it('limits the number of fast election attempts', () => {
    const bench = new Bench({ term: 1, config: { preVote: true, quickAttempts: 3 } });
    bench.step(heartbeat('b', 1));
    bench.core.leaderLost('b');
    let rounds = 0;

    for (let wake = bench.take().wake; wake !== undefined; wake = bench.take().wake) {
      bench.core.wake(wake.token);
      if (bench.core.hasReady()) rounds += 1;
    }

    expect(rounds).toBe(3);
  });

  it('ignores a lost leader and restored connections when quickAttempts is 0', () => {
    const bench = new Bench({ term: 1, config: { preVote: true, quickAttempts: 0 } });
    bench.step(heartbeat('b', 1));

    bench.core.leaderLost('b');
    const afterLoss = [bench.core.leader, bench.core.hasReady()];
    bench.campaign();
    bench.core.tick();
    bench.settle();
    bench.core.reportReachable('b');

    expect(afterLoss).toEqual(['b', false]);
    expect(bench.take().wake).toBeUndefined();
  });

  it("retries a split vote without waiting for the lost leader's vote", () => {
    const bench = new Bench({ term: 1 });
    bench.step(heartbeat('b', 1));
    bench.core.leaderLost('b');
    const wakeUp = (): void => {
      const { wake } = bench.take();
      if (wake === undefined) throw new Error('no wake-up was requested');
      bench.core.wake(wake.token);
    };

    wakeUp();
    const before = [bench.core.role, bench.core.term];
    const { token = 0 } = bench.take().wake ?? {};
    bench.step(grant('c', 2, false));
    bench.core.wake(token);

    expect([before, bench.core.term]).toEqual([['candidate', 2], 3]);
  });

  it('counts the vote of the lost leader if it comes back in a two-voter cluster', () => {
    const bench = new Bench({ term: 1, voters: ['a', 'b'], config: { preVote: true } });
    bench.step(heartbeat('b', 1));
    bench.core.leaderLost('b');
    bench.core.wake(bench.take().wake!.token);
    bench.settle();

    bench.step(preGrant('b', 2));
    bench.step(grant('b', 2));

    expect(bench.core.role).toBe('leader');
  });

  it('recovers from a false report of a lost leader on the next heartbeat', () => {
    const bench = new Bench({ term: 1 });
    bench.step(heartbeat('b', 1));
    bench.core.leaderLost('b');

    bench.step(heartbeat('b', 1));

    expect([bench.core.leader, bench.core.term]).toEqual(['b', 1]);
  });
});

describe('flow control', () => {
  const big = new Uint8Array(100);

  it('limits the messages in flight to a follower', () => {
    const bench = settledLeader({ config: { maxInflightMessages: 3, maxAppendBytes: 1 } });
    for (let i = 0; i < 10; i += 1) bench.core.propose(big);

    const sent = ofKind(bench.settle(), 'append').filter(({ to }) => to === 'b');
    const more = ofKind(bench.acknowledge('b', 3), 'append').filter(({ to }) => to === 'b');

    expect(sent.map(({ entries }) => entries.map(({ index }) => index))).toEqual([[2], [3], [4]]);
    expect(more.map(({ prevIndex }) => prevIndex)).toEqual([4, 5]);
  });

  it('limits the bytes in flight to a follower', () => {
    const bench = settledLeader({ config: { maxInflightBytes: 250, maxAppendBytes: 1 } });
    for (let i = 0; i < 10; i += 1) bench.core.propose(big);

    const sent = ofKind(bench.settle(), 'append').filter(({ to }) => to === 'b');

    expect(sent.length).toBe(3);
  });

  it('limits the size of an append, but always sends at least one entry', () => {
    const bench = settledLeader({ config: { maxAppendBytes: 250 } });
    for (let i = 0; i < 4; i += 1) bench.core.propose(big);
    bench.core.propose(new Uint8Array(999));

    const sent = ofKind(bench.settle(), 'append').filter(({ to }) => to === 'b');

    expect(sent.map(({ entries }) => entries.length)).toEqual([2, 2, 1]);
  });

  it('probes a follower again only after it replies to a heartbeat', () => {
    const bench = new Bench();
    bench.lead('b');
    bench.core.propose(big);
    const toC = () => ofKind(bench.settle(), 'append').filter(({ to }) => to === 'c').length;
    toC();
    bench.core.tick();
    const silent = toC();

    bench.core.step(heartbeatReply('c', 1, 0));

    expect([silent, toC()]).toEqual([0, 1]);
  });

  it('rejects proposals over the uncommitted bytes limit until some entries commit', () => {
    const bench = new Bench({ config: { maxUncommittedBytes: 300 } });
    bench.lead('b');
    const answers = [1, 2, 3].map(() => bench.core.propose(big).ok);
    bench.settle();

    bench.acknowledge('b', 3);

    expect(answers).toEqual([true, true, false]);
    expect(bench.core.propose(big).ok).toBe(true);
  });

  it('accepts a single proposal that exceeds the limit', () => {
    const bench = settledLeader({ config: { maxUncommittedBytes: 10 } });

    expect(bench.core.propose(big).ok).toBe(true);
  });

  it('counts entries from an earlier leader as uncommitted', () => {
    const bench = new Bench({ term: 1, config: { maxUncommittedBytes: 300 } });
    bench.step({ ...append('b', 1, [0, 0], []), entries: [entry(1, 1, big), entry(2, 1, big)] });
    bench.tick(20);
    bench.step(grant('b', bench.core.term));

    const answer = bench.core.propose(big);

    expect(answer).toMatchObject({ ok: false, reason: 'too-much-uncommitted', leader: 'a' });
  });

  it('splits committed entries across Readys to respect maxCommittedBytes', () => {
    const bench = new Bench({ log: [1, 1, 1], commit: 3, config: { maxCommittedBytes: 33 } });

    const counts = [bench.take(), bench.take()].map(({ committed }) => committed.length);

    expect([counts, bench.core.hasReady()]).toEqual([[2, 1], false]);
  });
});

describe('delayed disk writes', () => {
  it('makes a single voter leader only once its vote is durable', () => {
    const bench = new Bench({ voters: ['a'] });
    bench.core.campaign();
    const ready = bench.take();
    const before = bench.core.role;

    bench.core.saved(ready.number);

    expect([before, bench.core.role]).toEqual(['candidate', 'leader']);
  });

  it('does not start another term while a single voter waits for its disk', () => {
    const bench = new Bench({ voters: ['a'] });
    bench.core.campaign();
    const ready = bench.take();

    for (let i = 0; i < 100; i += 1) bench.core.tick();
    bench.core.saved(ready.number);

    expect([bench.core.term, bench.core.role]).toEqual([1, 'leader']);
  });

  it('does not elect a single voter when only its vote from an older term is saved', () => {
    const bench = new Bench({ voters: ['a'] });
    bench.core.campaign();
    const first = bench.take();
    bench.stepUnsaved(append('z', 5, [0, 0], []));
    for (let i = 0; i < 30; i += 1) bench.core.tick();
    const second = bench.take();

    bench.core.saved(first.number);
    const early = bench.core.role;
    bench.core.saved(second.number);

    expect([early, bench.core.role, bench.core.term]).toEqual(['candidate', 'leader', 6]);
  });

  // Entry 1 of term 1 is still being written when term 2 overwrites it and term 3 restores it. When
  // the first write completes, the disk is about to hold the entry of term 2.
  it('does not mark an entry stable if it was overwritten and restored during the save', () => {
    const bench = new Bench({ term: 1 });
    const first = bench.stepUnsaved(append('b', 1, [0, 0], [1]));
    bench.stepUnsaved(append('c', 2, [0, 0], [2]));
    const third = bench.stepUnsaved(append('b', 3, [0, 0], [1, 3], 1));

    bench.core.saved(first.number);
    const early = [bench.core.status().stableIndex, bench.core.hasReady()];
    bench.core.saved(third.number);
    bench.settle();

    expect(early).toEqual([0, false]);
    expect([bench.core.status().stableIndex, bench.applied]).toEqual([2, [1]]);
  });

  it('does not mark a replacement entry stable before a Ready has returned it', () => {
    const bench = new Bench({ term: 1 });
    const first = bench.stepUnsaved(append('b', 1, [0, 0], [1, 1]));
    bench.core.step(append('c', 2, [1, 1], [2]));

    bench.core.saved(first.number);

    expect(bench.core.status().stableIndex).toBe(1);
  });

  it('holds back the replies of a Ready with nothing to save until earlier Readys are saved', () => {
    const bench = new Bench({ term: 1 });
    bench.stepUnsaved(append('b', 1, [0, 0], [1]));

    const ready = bench.stepUnsaved(heartbeat('b', 1));

    expect([ready.mustSync, ready.messages, ready.messagesAfterSave.length]).toEqual([
      false,
      [],
      1,
    ]);
  });
});

describe('input validation', () => {
  const config: RaftConfig = { ...defaultConfig, id: 'a', random: { next: () => 0 } };
  const start = { hardState: { term: 1, vote: undefined, commit: 0 }, snapshot: undefined };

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
  ])('rejects the config %j', (wrong, message) => {
    const validate = () => validateConfig({ ...config, ...wrong });

    expect(validate).toThrow(message);
    expect(validate).toThrow(expect.objectContaining({ code: 'E_RAFT_CONFIG' }) as RaftError);
  });

  it('accepts the minimum value of every limit', () => {
    const { id, random } = config;
    const bytes = { maxAppendBytes: 1, maxInflightBytes: 1, maxUncommittedBytes: 1 };
    const least = { ...bytes, maxCommittedBytes: 1, maxInflightMessages: 1, heartbeatTicks: 1 };

    expect(() => {
      validateConfig({ ...defaultConfig, ...least, id, random, electionTicks: 2 });
    }).not.toThrow();
  });

  it.each([
    ['a gap', { ...start, entries: [entry(1, 1), entry(3, 1)] }],
    ['missing first entries', { ...start, entries: [entry(2, 1)] }],
    ['a commit index beyond the end', { ...start, hardState: { ...start.hardState, commit: 1 } }],
  ])('rejects a recovered log with %s', (_, recovered) => {
    const load = () => new RaftNode(config, { entries: [], ...recovered });

    expect(load).toThrow(
      expect.objectContaining({ name: 'RaftError', code: 'E_RAFT_INVARIANT' }) as RaftError,
    );
  });

  const whole = append('b', 2, [0, 0], [1, 2]);
  const voters = ['a'];
  it.each<[string, Message]>([
    ['addressed to another member', { ...whole, to: 'c' }],
    ['from this member itself', { ...whole, from: 'a' }],
    ['with term 0', { ...whole, term: 0 }],
    ['with a NaN term', { ...whole, term: NaN }],
    ['with a gap', { ...whole, entries: [entry(2, 2)] }],
    ['with decreasing entry terms', { ...whole, entries: [entry(1, 2), entry(2, 1)] }],
    ['with an entry of a later term', { ...whole, entries: [entry(1, 3)] }],
    ['with an entry of term 0', { ...whole, entries: [entry(1, 0)] }],
    ['whose prevTerm exceeds its term', append('b', 2, [1, 3], [])],
    ['with a negative commit', { ...whole, commit: -1 }],
    ['with a fractional index', { ...accept('b', 2, 1.5) }],
    ['with a NaN read round', heartbeat('b', 2, 0, NaN)],
    ['with a snapshot that has no voters', snapshot({ index: 1, term: 1, voters: [] })],
    ['with a snapshot from a later term', snapshot({ index: 1, term: 3, voters })],
    ['with a snapshot at index 0', snapshot({ index: 0, term: 1, voters })],
    ['of an unknown kind', { ...whole, kind: 'gossip' } as unknown as Message],
    ['with a NaN last index', askVote('b', 2, [NaN, 1])],
  ])('drops and counts a message %s', (_, message) => {
    const bench = new Bench({ term: 1 });

    const sent = bench.step(message);

    expect([sent, bench.core.dropped, bench.core.term]).toEqual([[], 1, 1]);
  });

  function snapshot(meta: { index: number; term: number; voters: string[] }): Message {
    return { kind: 'snapshot', from: 'b', to: 'a', term: 2, meta };
  }
});
