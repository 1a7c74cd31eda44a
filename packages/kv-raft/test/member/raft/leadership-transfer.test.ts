// Tests which member a stopping leader transfers leadership to, and how long it waits.
import { ManualClock } from '@corral/kit/testing';
import type { NodeId, RaftNode } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import {
  transferLeadership,
  transferLeadershipTo,
} from '../../../src/member/raft/leadership-transfer.js';

/** A fake Raft core of a leader, with a fixed match index for each peer. d4 is not a voter. */
class FakeLeader {
  readonly clock = new ManualClock();
  readonly transferTargets: NodeId[] = [];
  role = 'leader';
  leader: NodeId | undefined = 'a1';
  scheduleCalls = 0;
  readonly voters = new Set(['a1', 'b2', 'c3', 'e5', 'f6']);

  status(): unknown {
    const progress = { b2: 8, c3: 9, d4: 20, e5: 30, f6: 8 };
    return { progress: new Map(Object.entries(progress).map(([id, match]) => [id, { match }])) };
  }

  transferLeadership(id: NodeId): { readonly ok: boolean } {
    this.transferTargets.push(id);
    return { ok: this.role === 'leader' };
  }

  transfer(
    connected: readonly NodeId[],
    overrides: Partial<Parameters<typeof transferLeadership>[0]> = {},
  ): Promise<void> {
    return transferLeadership({
      core: this as unknown as RaftNode,
      transport: { connected: (id) => connected.includes(id) },
      clock: this.clock,
      schedule: () => void (this.scheduleCalls += 1),
      timeoutMs: 100,
      ...overrides,
    });
  }
}

describe('leadership transfer', () => {
  it.each([
    ['the connected voter with the longest log', ['b2', 'c3', 'd4'], undefined, ['c3']],
    ['the connected voter with the longest log', ['c3', 'd4', 'f6'], undefined, ['c3']],
    ['the first voter if logs are equally long', ['b2', 'd4', 'f6'], undefined, ['b2']],
    [
      'the longest-connected voter, if connectedSince is set',
      ['b2', 'c3', 'd4'],
      { b2: 3, c3: 7, d4: 1 },
      ['b2'],
    ],
    ['no target if no voter is connected', ['d4'], undefined, []],
  ])('chooses %s', async (_label, connected, connectedSince, targets) => {
    const leader = new FakeLeader();
    const options = connectedSince && { connectedSince: new Map(Object.entries(connectedSince)) };

    const done = leader.transfer(connected, options);
    await leader.clock.advance(100);
    await done;

    expect([leader.transferTargets, leader.scheduleCalls]).toEqual([targets, targets.length]);
  });

  it('does nothing on a follower', async () => {
    const leader = new FakeLeader();
    leader.role = 'follower';

    await leader.transfer(['b2']);

    expect(leader.transferTargets).toEqual([]);
  });

  it.each([
    ['another member is the leader', 5, undefined, { transferred: true, time: 50 }],
    ['the timeout', Infinity, undefined, { transferred: false, time: 100 }],
    ['the first poll that sees another leader', 5, 40, { transferred: true, time: 80 }],
  ])('waits until %s', async (_label, stepDownAt, pollIntervalMs, expected) => {
    const leader = new FakeLeader();
    const { clock } = leader;
    const options = { core: leader as unknown as RaftNode, clock, schedule: () => undefined };
    const results: unknown[] = [];
    const pollOptions = pollIntervalMs === undefined ? {} : { pollIntervalMs };
    void transferLeadershipTo('c3', { ...options, timeoutMs: 100, ...pollOptions }).then(
      (transferred) => results.push({ transferred, time: clock.now() }),
    );
    for (let step = 1; step <= 30; step += 1) {
      await clock.advance(5);
      if (step >= stepDownAt) Object.assign(leader, { role: 'follower', leader: undefined });
      if (step >= stepDownAt + 4) leader.leader = 'c3';
    }

    expect(results).toEqual([expected]);
  });
});
