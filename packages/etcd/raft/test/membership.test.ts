// Tests for adding, removing and re-adding members. Only the log determines membership, and a
// re-added member must not inherit stale state.
import { describe, expect, it } from 'vitest';
import type { Entry, MembershipChange, Message } from '../src/index.js';
import {
  Harness,
  appendAck,
  append,
  membershipChange,
  heartbeatReply,
  filterByKind,
  createStableLeader,
} from './support/harness.js';

function changeEntry(
  index: number,
  term: number,
  kind: MembershipChange['kind'],
  node: string,
): Entry {
  return {
    index,
    term,
    kind: 'membership',
    data: new Uint8Array(0),
    change: membershipChange(kind, node),
  };
}

/** Creates follower "a" of leader b in a three-voter cluster, with the given changes committed. */
function createFollower(
  ...changes: readonly (readonly [MembershipChange['kind'], string])[]
): Harness {
  const harness = new Harness({ term: 1 });
  const entries = changes.map(([kind, node], i) => changeEntry(i + 1, 1, kind, node));
  harness.step({ ...append('b', 1, [0, 0], [], entries.length), entries });
  return harness;
}

describe('membership changes', () => {
  it.each([
    ['addLearner', 'b'],
    ['update', 'b'],
  ] as const)('does not demote a voter on the change %s %s', (kind, node) => {
    const { voters, learners } = createFollower([kind, node]).core.status();

    expect([voters, learners]).toEqual([['a', 'b', 'c'], []]);
  });

  it('accepts the next change as soon as the previous one is applied', () => {
    const harness = createStableLeader();
    harness.proposeMembership('add', 'd');
    harness.acknowledge('b', 2);
    harness.acknowledge('c', 2);

    expect(harness.core.proposeMembership(membershipChange('add', 'e'))).toMatchObject({
      ok: true,
    });
  });

  it('lets a new leader propose a change after one that its predecessor committed', () => {
    const harness = createFollower(['add', 'd']);
    harness.tick(20);
    harness.becomeLeader('b', 'c');
    for (const from of ['b', 'c']) harness.acknowledge(from, 2);

    expect(harness.core.proposeMembership(membershipChange('remove', 'd'))).toMatchObject({
      ok: true,
    });
  });

  it('keeps the replication progress of a promoted learner', () => {
    const harness = createStableLeader();
    harness.proposeMembership('addLearner', 'd');
    for (const from of ['b', 'c']) harness.acknowledge(from, 2);
    harness.acknowledge('d', 2);

    harness.proposeMembership('add', 'd');
    for (const from of ['b', 'c']) harness.acknowledge(from, 3);

    expect(harness.core.status().progress.get('d')).toMatchObject({ match: 2, state: 'replicate' });
  });

  it('lets a single voter update itself but not remove itself', () => {
    const kinds = ['update', 'remove'] as const;
    const results = kinds.map((kind) =>
      createStableLeader({ voters: ['a'] }).core.proposeMembership(membershipChange(kind, 'a')),
    );

    expect(results).toMatchObject([{ ok: true }, { reason: 'last-voter' }]);
  });

  it('rejects a change that would exceed maxUncommittedBytes', () => {
    // A change counts as its context plus 64 bytes. The preceding command counts as 16 + 10 bytes.
    const results = [26 + 64, 26 + 63].map((maxUncommittedBytes) => {
      const { core } = createStableLeader({ config: { maxUncommittedBytes } });
      core.propose(new Uint8Array(10));
      return core.proposeMembership(membershipChange('add', 'd'));
    });

    expect(results).toMatchObject([{ ok: true }, { reason: 'too-much-uncommitted' }]);
  });
});

describe('a removed member', () => {
  const heartbeatCommits = (sent: readonly Message[]): unknown =>
    filterByKind(sent, 'heartbeat').map(({ to, commit }) => `${to} ${commit}`);

  it('is notified of its removal only after it has acknowledged that entry', () => {
    const harness = createStableLeader();
    harness.proposeMembership('remove', 'c');
    harness.propose();
    harness.acknowledge('b', 3);

    const afterEarlierAck = harness.step(appendAck('c', 1, 1));
    const afterRejection = harness.step({ ...appendAck('c', 1, 2), accepted: false } as Message);
    const afterAck = harness.step(appendAck('c', 1, 2));

    expect([afterEarlierAck, afterRejection]).toEqual([[], []]);
    expect(heartbeatCommits(afterAck)).toEqual(['c 2']);
  });

  it('cancels a leadership transfer only if it was the target', () => {
    const [removedTarget, remainingTarget] = ['c', 'b'].map((target) => {
      const harness = createStableLeader();
      harness.core.proposeMembership(membershipChange('remove', 'c'));
      harness.core.transferLeadership(target);
      harness.drain();
      harness.acknowledge(target === 'c' ? 'b' : 'c', 2);
      return harness.core.status().transferee;
    });

    expect([removedTarget, remainingTarget]).toEqual([undefined, 'b']);
  });

  it('can lead again after it is re-added', () => {
    const harness = createFollower(['remove', 'a'], ['add', 'a']);
    harness.tick(20);
    harness.becomeLeader('b', 'c');

    expect(harness.core.propose(new Uint8Array(1))).toMatchObject({ ok: true });
  });
});

describe('a removed leader', () => {
  it('does not step down on replies to heartbeats that were sent before its removal', () => {
    const harness = createStableLeader();
    harness.core.requestRead(1);
    const [{ readRound } = { readRound: 0 }] = filterByKind(harness.drain(), 'heartbeat');
    harness.proposeMembership('remove', 'a');
    const sent = harness.acknowledge('b', 2);

    for (const from of ['b', 'c']) harness.step(heartbeatReply(from, 1, readRound));
    const roleBefore = harness.core.role;
    for (const from of ['b', 'c']) harness.step(heartbeatReply(from, 1, readRound + 1));

    expect(sent.filter(({ to }) => to === 'a')).toEqual([]);
    expect([roleBefore, harness.core.role, harness.core.term]).toEqual(['leader', 'follower', 1]);
  });

  it('steps down in the same term if no follower replies', () => {
    const harness = createStableLeader({ config: { checkQuorum: false } });
    harness.proposeMembership('remove', 'a');
    harness.acknowledge('b', 2);

    harness.tick(10);

    expect([harness.core.role, harness.core.term]).toEqual(['follower', 1]);
  });

  it('announces its removal again after being re-added and removed a second time', () => {
    const harness = createStableLeader();
    harness.proposeMembership('remove', 'a');
    harness.acknowledge('b', 2);
    harness.tick(5);
    for (const from of ['b', 'c']) harness.step(heartbeatReply(from, 1, 1));
    const entries = [changeEntry(3, 2, 'add', 'a')];
    harness.step({ ...append('b', 2, [2, 1], [], 3), entries });
    harness.tick(20);
    harness.becomeLeader('b', 'c');
    const { lastIndex, term } = harness.core.status();
    harness.acknowledge('b', lastIndex);
    harness.proposeMembership('remove', 'a');

    const [{ readRound } = { readRound: 0 }] = filterByKind(
      harness.acknowledge('b', lastIndex + 1),
      'heartbeat',
    ).filter((message) => message.readRound > 0);
    harness.tick(9);
    const roleBefore = harness.core.role;
    for (const from of ['b', 'c']) harness.step(heartbeatReply(from, term, readRound));

    expect(readRound).toBeGreaterThan(1);
    expect([roleBefore, harness.core.role]).toEqual(['leader', 'follower']);
  });
});
