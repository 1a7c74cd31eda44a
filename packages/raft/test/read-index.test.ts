// Tests which reads a leader confirms, at which index, and whose replies it needs.
import { describe, expect, it } from 'vitest';
import {
  Bench,
  accept,
  append,
  change,
  heartbeatReply,
  ofKind,
  settledLeader,
} from './support/bench.js';

/** Returns the latest read round in the heartbeats of `sent`. */
function roundOf(sent: Parameters<typeof ofKind>[0]): number {
  return Math.max(0, ...ofKind(sent, 'heartbeat').map(({ readRound }) => readRound));
}

describe('ReadIndex', () => {
  it('returns the commit index while a membership change is pending', () => {
    const bench = settledLeader({ log: [1, 1, 1, 1] });
    bench.proposeMembership('update', 'b');
    bench.core.requestRead(7);

    bench.step(heartbeatReply('b', 2, roundOf(bench.settle())));

    expect(bench.reads).toEqual([{ id: 7, index: 5 }]);
  });

  it('returns the commit index on a single voter while a membership change is being saved', () => {
    const bench = settledLeader({ voters: ['a'], log: [1, 1, 1, 1] });
    bench.core.proposeMembership(change('update', 'a'));
    bench.core.requestRead(7);

    expect(bench.take().reads).toEqual([{ id: 7, index: 5 }]);
  });

  it('confirms outstanding and waiting reads once when the last other voter is removed', () => {
    const bench = settledLeader({ voters: ['a', 'b'] });
    bench.proposeMembership('remove', 'b');
    bench.propose();
    bench.core.requestRead(7);
    bench.settle();
    bench.core.requestRead(8);

    bench.acknowledge('b', 2);
    bench.propose();

    expect(bench.reads).toEqual([
      { id: 7, index: 1 },
      { id: 8, index: 2 },
    ]);
  });

  it('sends no read round in heartbeats when no read is pending', () => {
    const bench = settledLeader({ config: { commitDelayMs: 7 } });

    expect(roundOf(bench.tick(1))).toBe(0);
  });

  it('fails a postponed read only once, even if the member becomes leader again', () => {
    const bench = new Bench({ log: [1] });
    bench.lead('b');
    bench.core.requestRead(1);
    bench.step(append('b', 3, [1, 1], []));
    bench.tick(20);
    bench.lead('c');
    bench.acknowledge('c', bench.core.status().lastIndex);

    bench.step(heartbeatReply('c', bench.core.term, roundOf(bench.tick(1))));

    expect([bench.failedReads, bench.reads]).toEqual([[{ id: 1 }], []]);
  });

  it("does not wait for an earlier leader's membership change that is committed but not applied", () => {
    const bench = new Bench({ term: 1 });
    const [entry] = append('b', 1, [0, 0], [1]).entries;
    const entries = [{ ...entry!, kind: 'membership', change: change('update', 'b') } as const];
    bench.step({ ...append('b', 1, [0, 0], []), entries });
    bench.tick(20);
    bench.lead('c');
    bench.stepUnsaved(accept('c', bench.core.term, 2));
    expect(bench.core.status()).toMatchObject({ commit: 2, applied: 0, pendingChange: 1 });

    bench.core.requestRead(7);

    expect(roundOf(bench.take().messages)).toBe(1);
  });
});

describe('a removed leader', () => {
  it('needs the remaining voter to confirm its last reads in a two-voter cluster', () => {
    const bench = settledLeader({ voters: ['a', 'b'] });
    bench.proposeMembership('remove', 'a');
    bench.core.requestRead(7);

    const round = roundOf(bench.acknowledge('b', 2));
    const early = [...bench.reads];
    bench.step(heartbeatReply('b', 1, round));

    expect([early, bench.reads]).toEqual([[], [{ id: 7, index: 2 }]]);
  });

  it('steps down only once a majority of the remaining voters has confirmed its removal', () => {
    const bench = settledLeader({ voters: ['a', 'b', 'c', 'd'] });
    bench.proposeMembership('remove', 'a');
    bench.acknowledge('b', 2);
    const round = roundOf(bench.acknowledge('c', 2));

    const roles = ['b', 'c'].map((from) => {
      bench.step(heartbeatReply(from, 1, round));
      return bench.core.role;
    });

    expect(roles).toEqual(['leader', 'follower']);
  });
});

describe('askerConfirms', () => {
  const config = { askerConfirms: true };

  it('skips the heartbeat round if the requester and the leader form a majority', () => {
    const bench = settledLeader({ config });
    bench.core.requestRead(7, 'b');

    expect(roundOf(bench.settle())).toBe(0);
    expect(bench.reads).toEqual([{ id: 7, index: 1 }]);
  });

  it.each([
    ['is one of five voters', { config, voters: ['a', 'b', 'c', 'd', 'e'] }, 'b'],
    ['is not a voter', { config }, 'z'],
    ['is the leader itself', { config }, 'a'],
    ['is a voter but the option is off', {}, 'b'],
  ])('needs a heartbeat round if the requester %s', (_why, options, asker) => {
    const bench = settledLeader(options);
    bench.core.requestRead(7, asker);

    expect(roundOf(bench.settle())).toBe(1);
    expect(bench.reads).toEqual([]);
  });

  it('still waits for an entry of the current term to commit', () => {
    const bench = new Bench({ config, log: [1], term: 1 });
    bench.lead('b');
    bench.core.requestRead(7, 'b');

    bench.settle();

    expect(bench.reads).toEqual([]);
  });
});
