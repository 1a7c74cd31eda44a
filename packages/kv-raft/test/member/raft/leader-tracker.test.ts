// Tests leader tracking, the fast first election of a new cluster, and the log lines about elections.
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import type { NodeId, SoftState } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { LeaderTracker, shouldCampaignFirst } from '../../../src/member/raft/leader-tracker.js';
import { startCluster } from '../../support/test-cluster.js';

it('logs one line for the candidate and one for each vote in an election', async () => {
  const cluster = startCluster();
  const leader = await cluster.leader();
  const { term } = leader.server.backend.raft;
  await cluster.waitFor(cluster.write(leader, 'key'));
  const electionLines = (): unknown =>
    cluster.log.lines.flatMap(({ message, fields }) =>
      ['stands for election', 'votes'].includes(message) ? [[message, fields]] : [],
    );
  const election = [
    ['stands for election', { term }],
    ['votes', { term, candidate: leader.id }],
    ['votes', { term, candidate: leader.id }],
  ];
  expect(electionLines()).toEqual(election);

  // An isolated follower forgets its leader and requests pre-votes, which is not logged as a candidacy.
  const [isolated] = await cluster.followers();
  cluster.network.isolate(isolated.id);
  await cluster.until('a pre-vote', () =>
    isolated.server.backend.raft.leaderId === undefined ? true : undefined,
  );
  expect(electionLines()).toEqual(election);
});

it('elects a leader quickly and without a split vote after a full partition heals', async () => {
  const cluster = startCluster();
  const { term } = (await cluster.leader()).server.backend.raft;
  const ids = [...cluster.members.keys()];
  for (const id of ids) cluster.network.isolate(id);
  await cluster.until(
    'all members to lose the leader',
    () =>
      ids.every((id) => cluster.member(id).server.backend.raft.leaderId === undefined) || undefined,
  );
  await cluster.clock.advance(3_000);
  const healedAt = cluster.clock.now();

  for (const id of ids) cluster.network.isolate(id, false);
  const newLeader = await cluster.leader();

  expect(cluster.clock.now() - healedAt, 'faster than an election timeout').toBeLessThan(1_000);
  expect(newLeader.server.backend.raft.term).toBe(term + 1);
});

describe('Leadership', () => {
  const softState = (term: number, leader?: NodeId, vote?: NodeId): SoftState => ({
    term,
    leader,
    vote,
    role: leader === 'a1' ? 'leader' : 'follower',
  });

  it('isRecorded is true only for the last recorded leader and term', () => {
    const [clock, logger] = [new ManualClock(), new RecordingLog()];
    const leadership = new LeaderTracker({ self: 'a1', clock, logger, soft: softState(1) });
    leadership.record(softState(2, 'b2'));

    const states = [softState(2, 'b2'), softState(2, 'c3'), softState(3, 'b2')];

    expect(states.map((state) => leadership.isRecorded(state))).toEqual([true, false, false]);
  });

  it('tracks when a leader was elected or lost', async () => {
    const clock = new ManualClock({ wallTime: 1_000_000 });
    await clock.advance(5);
    const logger = new RecordingLog();
    const leadership = new LeaderTracker({ self: 'a1', clock, logger, soft: softState(1) });
    const currentState = (): unknown => [
      leadership.hasSeenLeader,
      leadership.changeCount,
      leadership.leaderlessSince,
      leadership.leaderSince,
      leadership.leaderSinceWallTime,
    ];
    expect(currentState()).toEqual([false, 0, 5, undefined, undefined]);

    const results: unknown[] = [];
    for (const state of [
      softState(2),
      softState(2, 'b2'),
      softState(2, 'b2'),
      softState(3, 'b2'),
      softState(3),
      softState(4),
      softState(4, 'a1'),
      softState(5, 'c3'),
    ]) {
      await clock.advance(10);
      results.push([leadership.record(state), currentState()]);
    }

    const withLeader = (changes: number, since: number): unknown => [
      true,
      changes,
      undefined,
      since,
      1_000_000 + since,
    ];
    expect(results).toEqual([
      [{ lost: false, elected: false }, [false, 0, 5, undefined, undefined]],
      [{ lost: false, elected: true }, withLeader(1, 25)],
      [undefined, withLeader(1, 25)],
      [{ lost: true, elected: true }, withLeader(2, 45)],
      [{ lost: true, elected: false }, [true, 2, 55, 45, 1_000_045]],
      [{ lost: false, elected: false }, [true, 2, 55, 45, 1_000_045]],
      [{ lost: false, elected: true }, withLeader(3, 75)],
      [{ lost: true, elected: true }, withLeader(4, 85)],
    ]);
    expect(logger.lines.map(({ message, fields }) => [message, fields])).toEqual([
      ['leader elected', { term: 2, leader: 'b2', role: 'follower' }],
      ['leader elected', { term: 3, leader: 'b2', role: 'follower' }],
      ['lost leader', { term: 3, leader: 'b2' }],
      ['leader elected', { term: 4, leader: 'a1', role: 'leader' }],
      ['leader elected', { term: 5, leader: 'c3', role: 'follower' }],
    ]);
  });

  it('logs each vote once', () => {
    const logger = new RecordingLog();
    const clock = new ManualClock();
    const leadership = new LeaderTracker({ self: 'a1', clock, logger, soft: softState(1) });

    for (const state of [
      softState(2),
      softState(2, undefined, 'b2'),
      softState(2, undefined, 'b2'),
    ]) {
      leadership.record(state);
    }
    for (const term of [3, 4, 4]) leadership.record(softState(term, undefined, 'a1'));

    expect(logger.lines.map(({ message, fields }) => [message, fields])).toEqual([
      ['votes', { term: 2, candidate: 'b2' }],
      ['stands for election', { term: 3 }],
      ['stands for election', { term: 4 }],
    ]);
  });
});

describe('shouldCampaignFirst', () => {
  it.each([
    [['a1'], [], true],
    [['a1', 'b2'], [], false],
    [['a1', 'b2', 'c3'], [], false],
    [['a1', 'b2', 'c3'], ['c3'], true],
    [['9', 'a1', 'c3'], ['9', 'c3'], false],
    [['9', 'a1', 'c3'], ['c3'], true],
    [['a1', 'b2', 'c3', 'd4'], ['d4'], false],
    [['a1', 'b2', 'c3', 'd4'], ['d4', 'c3'], true],
    [['b2', 'c3', 'd4'], ['b2', 'c3', 'd4'], false],
  ])('with voters %j and a1 connected to %j returns %s', (voters, connected, expected) => {
    expect(shouldCampaignFirst('a1', voters, (id) => connected.includes(id))).toBe(expected);
  });
});
