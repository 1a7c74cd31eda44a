// Tests `reportReachable`. A member that has just connected may have missed earlier messages.
import { describe, expect, it } from 'vitest';
import { defaultConfig } from '../src/index.js';
import { Bench, grant } from './support/bench.js';

/** Reports each of `nodes` as reachable and returns the messages sent as a result. */
function told(bench: Bench, ...nodes: readonly string[]): unknown[] {
  bench.settle();
  for (const node of nodes) bench.core.reportReachable(node);
  return bench.settle();
}

describe('a new connection to a peer', () => {
  it('makes the leader send a heartbeat without waiting for a tick', () => {
    const bench = new Bench();
    bench.lead('b');

    expect(told(bench, 'c', 'stranger')).toEqual([
      { kind: 'heartbeat', from: 'a', to: 'c', term: 1, commit: 0, readRound: 0 },
    ]);
  });

  it.each([true, false])(
    'resends the vote request unless the peer has replied (preVote: %s)',
    (preVote) => {
      const bench = new Bench({ voters: ['a', 'b', 'c', 'd', 'e'], config: { preVote } });
      bench.campaign();
      bench.step({ ...grant('b', 1), preVote } as ReturnType<typeof grant>);

      expect(told(bench, 'a', 'b', 'c', 'stranger')).toEqual([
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

  it('makes a stalled pre-candidate wait for its rank delay, then request all pre-votes again', () => {
    const bench = new Bench({
      config: { preVote: true, quickJitterMs: 0 },
      voters: ['0', 'a', 'b'],
    });
    bench.campaign();
    bench.core.tick();

    expect(told(bench, '0', 'b')).toEqual([]);
    const wake = bench.readys.flatMap((ready) => ready.wake ?? []).at(-1);
    expect(wake?.afterMs, 'delay for the second rank').toBe(defaultConfig.quickRankMs);
    bench.core.wake(wake?.token ?? 0);
    expect(bench.settle()).toMatchObject([
      { kind: 'voteRequest', to: '0', preVote: true },
      { kind: 'voteRequest', to: 'b', preVote: true },
    ]);
  });

  it('makes a follower send nothing', () => {
    expect(told(new Bench(), 'b', 'c')).toEqual([]);
  });
});
