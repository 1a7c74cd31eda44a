// Tests `reportReachable`. A member that has just connected may have missed earlier messages.
import { describe, expect, it } from 'vitest';
import { defaultConfig } from '../src/index.js';
import { Harness, voteReply } from './support/harness.js';

function messagesOnConnect(harness: Harness, ...nodes: readonly string[]): unknown[] {
  harness.drain();
  for (const node of nodes) harness.core.reportReachable(node);
  return harness.drain();
}

describe('a new connection to a peer', () => {
  it('makes the leader send a heartbeat without waiting for a tick', () => {
    const harness = new Harness();
    harness.becomeLeader('b');

    expect(messagesOnConnect(harness, 'c', 'stranger')).toEqual([
      { kind: 'heartbeat', from: 'a', to: 'c', term: 1, commit: 0, readRound: 0 },
    ]);
  });

  it.each([true, false])(
    'resends the vote request unless the peer has replied (preVote: %s)',
    (preVote) => {
      const harness = new Harness({ voters: ['a', 'b', 'c', 'd', 'e'], config: { preVote } });
      harness.campaign();
      harness.step({ ...voteReply('b', 1), preVote } as ReturnType<typeof voteReply>);

      expect(messagesOnConnect(harness, 'a', 'b', 'c', 'stranger')).toEqual([
        {
          kind: 'voteRequest',
          from: 'a',
          to: 'c',
          term: 1,
          preVote,
          transfer: false,
          lastIndex: 0,
          lastTerm: 0,
        },
      ]);
    },
  );

  it('starts a fast election on a member whose pre-vote has stalled', () => {
    const harness = new Harness({
      config: { preVote: true, quickJitterMs: 0 },
      voters: ['0', 'a', 'b'],
    });
    harness.campaign();
    harness.core.tick();

    expect(messagesOnConnect(harness, '0', 'b')).toEqual([]);
    const wake = harness.readys.flatMap((ready) => ready.wake ?? []).at(-1);
    expect(wake?.afterMs, 'delay for the second rank').toBe(defaultConfig.quickRankMs);
    harness.core.wake(wake?.token ?? 0);
    expect(harness.drain()).toMatchObject([
      { kind: 'voteRequest', to: '0', preVote: true },
      { kind: 'voteRequest', to: 'b', preVote: true },
    ]);
  });

  it('makes a follower send nothing', () => {
    expect(messagesOnConnect(new Harness(), 'b', 'c')).toEqual([]);
  });
});
