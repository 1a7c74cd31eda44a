// Tests the Raft traffic statistics of /v2/stats: append rates and follower latencies.
import { ManualClock } from '@corral/kit/testing';
import type { Message } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import type { FollowerStats } from '../../../src/member/common/backend.js';
import { MemberMetrics } from '../../../src/member/common/member-metrics.js';
import { RaftStats } from '../../../src/member/raft/raft-stats.js';
import { buildSelfStats } from '../../../src/member/server-views.js';
import { entry } from '../../support/disk/entries.js';

const envelope = { from: 'a1', to: 'b2', term: 1 };

/**
 * Builds an append message with one entry, which the statistics count as 100 bytes. Without
 * `index`, it has no entry and counts as 64.
 */
function append(index?: number, to = 'b2'): Message {
  const entries = index === undefined ? [] : [entry(index, 1, 'x'.repeat(23))];
  return { kind: 'append', ...envelope, to, prevIndex: 0, prevTerm: 0, entries, commit: 0 };
}

function reply(index: number, accepted = true, from = 'b2'): Message {
  const hint = { hintIndex: 0, hintTerm: 0 };
  return { kind: 'appendReply', ...envelope, from, to: 'a1', accepted, index, ...hint };
}

const heartbeat: Message = { kind: 'heartbeat', ...envelope, commit: 0, readRound: 0 };

function createFixture(): {
  readonly clock: ManualClock;
  readonly stats: RaftStats;
  readonly send: (message: Message) => void;
} {
  const clock = new ManualClock();
  const stats = new RaftStats(clock);
  return { clock, stats, send: (message) => stats.onSend([message]) };
}

it('counts a heartbeat as late after more than two intervals', async () => {
  const clock = new ManualClock();
  const metrics = new MemberMetrics();
  const stats = new RaftStats(clock, { heartbeatMs: 100, metrics });
  const lateCounts: (string | undefined)[] = [];
  const recordLateCount = (): void =>
    void lateCounts.push(metrics.heartbeatsLate.render().at(-1)?.slice(-1));
  for (const ms of [5_000, 200, 201, 100]) {
    await clock.advance(ms);
    stats.onSend([heartbeat]);
    recordLateCount();
  }

  // `reset` starts a new term as leader, so the gap since the last heartbeat does not count.
  stats.reset();
  await clock.advance(5_000);
  stats.onSend([heartbeat]);
  recordLateCount();

  expect(lateCounts).toEqual(['0', '0', '1', '1', '1']);
});

describe('traffic statistics', () => {
  const identity = { name: 'one', id: 'a1', startTime: 1, leaderSince: 2 };
  const zeroRates = { recvPkgRate: 0, recvBandwidthRate: 0, sendPkgRate: 0, sendBandwidthRate: 0 };

  it('counts sent and received appends separately, with message and byte rates', async () => {
    const { clock, stats, send } = createFixture();
    for (const message of [append(1), heartbeat, append()]) send(message);
    for (const message of [append(1), heartbeat, reply(1)]) stats.onReceive(message);
    const initialView = buildSelfStats(identity, stats);
    await clock.advance(4_000);

    const counts = { sendAppendRequestCnt: 2, recvAppendRequestCnt: 1 };
    expect(initialView).toEqual({ ...identity, ...counts, ...zeroRates });
    expect(buildSelfStats(identity, stats)).toEqual({
      ...identity,
      ...counts,
      sendPkgRate: 2 / 4,
      sendBandwidthRate: (100 + 64) / 4,
      recvPkgRate: 1 / 4,
      recvBandwidthRate: 100 / 4,
    });
  });

  it('computes rates over at most the last ten seconds and 200 messages', async () => {
    const { clock, stats } = createFixture();
    const rates: unknown[] = [];
    stats.sent.add(50);
    await clock.advance(9_000);
    stats.sent.add(7);
    await clock.advance(1_000);
    rates.push(stats.sent.rates());
    await clock.advance(1);
    rates.push(stats.sent.rates());
    await clock.advance(999);
    for (let i = 0; i < 200; i += 1) stats.sent.add(1);
    await clock.advance(500);
    rates.push(stats.sent.rates());
    await clock.advance(10_001);
    rates.push(stats.sent.rates());

    expect(rates).toEqual([
      { messages: 0.2, bytes: 5.7 },
      { messages: 1 / 1.001, bytes: 7 / 1.001 },
      { messages: 400, bytes: 400 },
      { messages: 0, bytes: 0 },
    ]);
    expect(stats.sent.count).toBe(202);
  });
});

describe('follower statistics', () => {
  /** etcd reports a minimum of 2^63 - 1 nanoseconds when it has no samples. */
  const emptyLatency: FollowerStats['latency'] = {
    current: 0,
    average: 0,
    standardDeviation: 0,
    minimum: 9_223_372_036_854_776_000,
    maximum: 0,
  };

  it('measures the latency from an append to its reply', async () => {
    const { clock, stats, send } = createFixture();
    for (const ms of [20, 10, 30, 20]) {
      send(append(1));
      await clock.advance(ms);
      stats.onReceive(reply(1));
    }

    const [follower] = stats.followers(['b2']);

    expect(follower?.counts).toEqual({ success: 4, fail: 0 });
    const { standardDeviation, ...latency } = follower!.latency;
    expect(latency).toEqual({ current: 20, average: 20, minimum: 10, maximum: 30 });
    expect(standardDeviation).toBeCloseTo(Math.sqrt(200 / 4));
  });

  it('measures latency from the oldest unacknowledged append if several are in flight', async () => {
    const { clock, stats, send } = createFixture();
    send(append());
    await clock.advance(1);
    send(append(5));
    await clock.advance(2);
    send(append(6));
    stats.onReceive(reply(4));
    await clock.advance(3);
    stats.onReceive(reply(6));
    await clock.advance(4);
    stats.onReceive(reply(6));

    expect(stats.followers(['b2'])).toEqual([
      {
        id: 'b2',
        latency: { current: 5, average: 5, standardDeviation: 0, minimum: 5, maximum: 5 },
        counts: { success: 3, fail: 0 },
      },
    ]);
  });

  it('counts a rejected append or a disconnect as a failure', async () => {
    const { clock, stats, send } = createFixture();
    send(append(5));
    await clock.advance(100);
    stats.onReceive({ kind: 'heartbeat', ...envelope, from: 'b2', commit: 0, readRound: 0 });
    stats.onReceive(reply(5, false));
    stats.onUnreachable('b2');
    send(append(5));
    await clock.advance(1);
    stats.onReceive(reply(5));

    const [follower] = stats.followers(['b2']);

    expect(follower).toMatchObject({ latency: { maximum: 1 }, counts: { success: 1, fail: 2 } });
  });

  it('tracks only the peers that were sent an append, until reset() clears them', () => {
    const { stats, send } = createFixture();
    stats.onReceive(reply(5));
    stats.onReceive(reply(5, false));
    stats.onUnreachable('b2');
    send(append(5, 'c3'));
    stats.onReceive(reply(5, true, 'c3'));
    const before = stats.followers(['b2', 'c3']).map(({ counts }) => counts.success);
    stats.reset();

    expect(before).toEqual([0, 1]);
    const counts = { success: 0, fail: 0 };
    expect(stats.followers(['b2', 'c3'])).toEqual([
      { id: 'b2', latency: emptyLatency, counts },
      { id: 'c3', latency: emptyLatency, counts },
    ]);
  });
});
