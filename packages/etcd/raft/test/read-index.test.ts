// Tests which reads a leader confirms, at which index, and whose replies it needs.
import { describe, expect, it } from 'vitest';
import {
  Harness,
  appendAck,
  append,
  membershipChange,
  heartbeatReply,
  filterByKind,
  createStableLeader,
} from './support/harness.js';

function latestReadRound(sent: Parameters<typeof filterByKind>[0]): number {
  return Math.max(0, ...filterByKind(sent, 'heartbeat').map(({ readRound }) => readRound));
}

describe('ReadIndex', () => {
  it('returns the commit index while a membership change is pending', () => {
    const harness = createStableLeader({ log: [1, 1, 1, 1] });
    harness.proposeMembership('update', 'b');
    harness.core.requestRead(7);

    harness.step(heartbeatReply('b', 2, latestReadRound(harness.drain())));

    expect(harness.reads).toEqual([{ id: 7, index: 5 }]);
  });

  it('returns the commit index on a single voter while a membership change is being saved', () => {
    const harness = createStableLeader({ voters: ['a'], log: [1, 1, 1, 1] });
    harness.core.proposeMembership(membershipChange('update', 'a'));
    harness.core.requestRead(7);

    expect(harness.takeReady().reads).toEqual([{ id: 7, index: 5 }]);
  });

  it('confirms every pending read exactly once when the last other voter is removed', () => {
    const harness = createStableLeader({ voters: ['a', 'b'] });
    harness.proposeMembership('remove', 'b');
    harness.propose();
    harness.core.requestRead(7);
    harness.drain();
    harness.core.requestRead(8);

    harness.acknowledge('b', 2);
    harness.propose();

    expect(harness.reads).toEqual([
      { id: 7, index: 1 },
      { id: 8, index: 2 },
    ]);
  });

  it('sends no read round in heartbeats when no read is pending', () => {
    const harness = createStableLeader({ config: { commitDelayMs: 7 } });

    expect(latestReadRound(harness.tick(1))).toBe(0);
  });

  it('fails a postponed read only once, even if the member becomes leader again', () => {
    const harness = new Harness({ log: [1] });
    harness.becomeLeader('b');
    harness.core.requestRead(1);
    harness.step(append('b', 3, [1, 1], []));
    harness.tick(20);
    harness.becomeLeader('c');
    harness.acknowledge('c', harness.core.status().lastIndex);

    harness.step(heartbeatReply('c', harness.core.term, latestReadRound(harness.tick(1))));

    expect([harness.failedReads, harness.reads]).toEqual([[{ id: 1 }], []]);
  });

  it("starts a read round while an earlier leader's membership change is still unapplied", () => {
    const harness = new Harness({ term: 1 });
    const [entry] = append('b', 1, [0, 0], [1]).entries;
    const entries = [
      { ...entry!, kind: 'membership', change: membershipChange('update', 'b') } as const,
    ];
    harness.step({ ...append('b', 1, [0, 0], []), entries });
    harness.tick(20);
    harness.becomeLeader('c');
    harness.stepUnsaved(appendAck('c', harness.core.term, 2));
    expect(harness.core.status()).toMatchObject({ commit: 2, applied: 0, pendingChange: 1 });

    harness.core.requestRead(7);

    expect(latestReadRound(harness.takeReady().messages)).toBe(1);
  });
});

describe('a removed leader', () => {
  it('needs the remaining voter to confirm its last reads in a two-voter cluster', () => {
    const harness = createStableLeader({ voters: ['a', 'b'] });
    harness.proposeMembership('remove', 'a');
    harness.core.requestRead(7);

    const round = latestReadRound(harness.acknowledge('b', 2));
    const readsBeforeReply = [...harness.reads];
    harness.step(heartbeatReply('b', 1, round));

    expect([readsBeforeReply, harness.reads]).toEqual([[], [{ id: 7, index: 2 }]]);
  });

  it('steps down only once a majority of the remaining voters has confirmed its removal', () => {
    const harness = createStableLeader({ voters: ['a', 'b', 'c', 'd'] });
    harness.proposeMembership('remove', 'a');
    harness.acknowledge('b', 2);
    const round = latestReadRound(harness.acknowledge('c', 2));

    const roles = ['b', 'c'].map((from) => {
      harness.step(heartbeatReply(from, 1, round));
      return harness.core.role;
    });

    expect(roles).toEqual(['leader', 'follower']);
  });
});

describe('askerConfirms', () => {
  const config = { askerConfirms: true };

  it('skips the heartbeat round if the requester and the leader form a majority', () => {
    const harness = createStableLeader({ config });
    harness.core.requestRead(7, 'b');

    expect(latestReadRound(harness.drain())).toBe(0);
    expect(harness.reads).toEqual([{ id: 7, index: 1 }]);
  });

  it.each([
    ['is one of five voters', { config, voters: ['a', 'b', 'c', 'd', 'e'] }, 'b'],
    ['is not a voter', { config }, 'z'],
    ['is the leader itself', { config }, 'a'],
    ['is a voter but the option is off', {}, 'b'],
  ])('needs a heartbeat round if the requester %s', (_label, options, requester) => {
    const harness = createStableLeader(options);
    harness.core.requestRead(7, requester);

    expect(latestReadRound(harness.drain())).toBe(1);
    expect(harness.reads).toEqual([]);
  });

  it('still waits for an entry of the current term to commit', () => {
    const harness = new Harness({ config, log: [1], term: 1 });
    harness.becomeLeader('b');
    harness.core.requestRead(7, 'b');

    harness.drain();

    expect(harness.reads).toEqual([]);
  });
});
