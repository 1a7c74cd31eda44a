// Tests leader tracking, the early campaign, and the log lines about elections.
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import type { NodeId, SoftState } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { Leadership, goesFirst } from '../../src/member/leadership.js';
import { cluster } from '../support/test-cluster.js';

it('logs the candidacy and each vote once', async () => {
  const three = cluster();
  const first = await three.leader();
  const { term } = first.server.backend.raft;
  await three.outcome(three.write(first, 'key'));
  const told = (): unknown =>
    three.log.lines.flatMap(({ message, fields }) =>
      ['stands for election', 'votes'].includes(message) ? [[message, fields]] : [],
    );
  const election = [
    ['stands for election', { term }],
    ['votes', { term, candidate: first.id }],
    ['votes', { term, candidate: first.id }],
  ];
  expect(told()).toEqual(election);

  // An isolated follower forgets its leader and requests pre-votes, which is not logged as a candidacy.
  const [cutOff] = await three.followers();
  three.network.isolate(cutOff.id);
  await three.until('a pre-vote', () =>
    cutOff.server.backend.raft.leaderId === undefined ? true : undefined,
  );
  expect(told()).toEqual(election);
});

it('elects a leader quickly and without a split vote after a full partition heals', async () => {
  const three = cluster();
  const { term } = (await three.leader()).server.backend.raft;
  const ids = [...three.members.keys()];
  for (const id of ids) three.network.isolate(id);
  await three.until(
    'all members to lose the leader',
    () =>
      ids.every((id) => three.member(id).server.backend.raft.leaderId === undefined) || undefined,
  );
  await three.clock.advance(3_000);
  const healed = three.clock.now();

  for (const id of ids) three.network.isolate(id, false);
  const next = await three.leader();

  expect(three.clock.now() - healed, 'faster than an election timeout').toBeLessThan(1_000);
  expect(next.server.backend.raft.term).toBe(term + 1);
});

describe('Leadership', () => {
  const soft = (term: number, leader?: NodeId, vote?: NodeId): SoftState => ({
    term,
    leader,
    vote,
    role: leader === 'a1' ? 'leader' : 'follower',
  });

  it('considers a state recorded only if both leader and term match', () => {
    const [clock, logger] = [new ManualClock(), new RecordingLog()];
    const leadership = new Leadership({ self: 'a1', clock, logger, soft: soft(1) });
    leadership.note(soft(2, 'b2'));

    const asked = [soft(2, 'b2'), soft(2, 'c3'), soft(3, 'b2')];

    expect(asked.map((state) => leadership.isNoted(state))).toEqual([true, false, false]);
  });

  it('tracks when a leader was elected or lost', async () => {
    const clock = new ManualClock({ wallTime: 1_000_000 });
    await clock.advance(5);
    const logger = new RecordingLog();
    const leadership = new Leadership({ self: 'a1', clock, logger, soft: soft(1) });
    const facts = (): unknown => [
      leadership.seen,
      leadership.changes,
      leadership.leaderlessSince,
      leadership.leaderSince,
      leadership.leaderSinceWallTime,
    ];
    expect(facts()).toEqual([false, 0, 5, undefined, undefined]);

    const told: unknown[] = [];
    for (const state of [
      soft(2),
      soft(2, 'b2'),
      soft(2, 'b2'),
      soft(3, 'b2'),
      soft(3),
      soft(4),
      soft(4, 'a1'),
      soft(5, 'c3'),
    ]) {
      await clock.advance(10);
      told.push([leadership.note(state), facts()]);
    }

    const led = (changes: number, since: number): unknown => [
      true,
      changes,
      undefined,
      since,
      1_000_000 + since,
    ];
    expect(told).toEqual([
      [{ lost: false, found: false }, [false, 0, 5, undefined, undefined]],
      [{ lost: false, found: true }, led(1, 25)],
      [undefined, led(1, 25)],
      [{ lost: true, found: true }, led(2, 45)],
      [{ lost: true, found: false }, [true, 2, 55, 45, 1_000_045]],
      [{ lost: false, found: false }, [true, 2, 55, 45, 1_000_045]],
      [{ lost: false, found: true }, led(3, 75)],
      [{ lost: true, found: true }, led(4, 85)],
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
    const leadership = new Leadership({ self: 'a1', clock, logger, soft: soft(1) });

    for (const state of [soft(2), soft(2, undefined, 'b2'), soft(2, undefined, 'b2')]) {
      leadership.note(state);
    }
    for (const term of [3, 4, 4]) leadership.note(soft(term, undefined, 'a1'));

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
  ])('with voters %j and a1 connected to %j returns %s', (voters, connected, goes) => {
    expect(goesFirst('a1', voters, (id) => connected.includes(id))).toBe(goes);
  });
});
