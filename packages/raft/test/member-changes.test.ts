// Tests for adding, removing and re-adding members. Only the log determines membership, and no
// state survives from an earlier membership.
import { describe, expect, it } from 'vitest';
import type { Entry, MembershipChange, Message } from '../src/index.js';
import {
  Bench,
  accept,
  append,
  change,
  heartbeatReply,
  ofKind,
  settledLeader,
} from './support/bench.js';

function changeEntry(
  index: number,
  term: number,
  kind: MembershipChange['kind'],
  node: string,
): Entry {
  return { index, term, kind: 'membership', data: new Uint8Array(0), change: change(kind, node) };
}

/** Creates follower "a" of leader b in a three-voter cluster, with the given changes committed. */
function follower(...changes: readonly (readonly [MembershipChange['kind'], string])[]): Bench {
  const bench = new Bench({ term: 1 });
  const entries = changes.map(([kind, node], i) => changeEntry(i + 1, 1, kind, node));
  bench.step({ ...append('b', 1, [0, 0], [], entries.length), entries });
  return bench;
}

describe('membership changes', () => {
  it.each([
    ['addLearner', 'b'],
    ['update', 'b'],
  ] as const)('keeps a voter as a voter on %s %s', (kind, node) => {
    const { voters, learners } = follower([kind, node]).core.status();

    expect([voters, learners]).toEqual([['a', 'b', 'c'], []]);
  });

  it('accepts the next change as soon as the previous one is applied', () => {
    const bench = settledLeader();
    bench.proposeMembership('add', 'd');
    bench.acknowledge('b', 2);
    bench.acknowledge('c', 2);

    expect(bench.core.proposeMembership(change('add', 'e'))).toMatchObject({ ok: true });
  });

  it('does not block a new leader with a change that an earlier leader committed', () => {
    const bench = follower(['add', 'd']);
    bench.tick(20);
    bench.lead('b', 'c');
    for (const from of ['b', 'c']) bench.acknowledge(from, 2);

    expect(bench.core.proposeMembership(change('remove', 'd'))).toMatchObject({ ok: true });
  });

  it('keeps the replication progress of a promoted learner', () => {
    const bench = settledLeader();
    bench.proposeMembership('addLearner', 'd');
    for (const from of ['b', 'c']) bench.acknowledge(from, 2);
    bench.acknowledge('d', 2);

    bench.proposeMembership('add', 'd');
    for (const from of ['b', 'c']) bench.acknowledge(from, 3);

    expect(bench.core.status().progress.get('d')).toMatchObject({ match: 2, state: 'replicate' });
  });

  it('lets a single voter update itself but not remove itself', () => {
    const kinds = ['update', 'remove'] as const;
    const answers = kinds.map((kind) =>
      settledLeader({ voters: ['a'] }).core.proposeMembership(change(kind, 'a')),
    );

    expect(answers).toMatchObject([{ ok: true }, { reason: 'last-voter' }]);
  });

  it('rejects a change that would exceed maxUncommittedBytes', () => {
    // A change counts as its context plus 64 bytes. The preceding command counts as 16 + 10 bytes.
    const answers = [26 + 64, 26 + 63].map((maxUncommittedBytes) => {
      const { core } = settledLeader({ config: { maxUncommittedBytes } });
      core.propose(new Uint8Array(10));
      return core.proposeMembership(change('add', 'd'));
    });

    expect(answers).toMatchObject([{ ok: true }, { reason: 'too-much-uncommitted' }]);
  });
});

describe('a removed member', () => {
  const farewells = (sent: readonly Message[]): unknown =>
    ofKind(sent, 'heartbeat').map(({ to, commit }) => `${to} ${commit}`);

  it('is notified once it has the removal entry, with a commit index capped at its log', () => {
    const bench = settledLeader();
    bench.proposeMembership('remove', 'c');
    bench.propose();
    bench.acknowledge('b', 3);

    const tooEarly = bench.step(accept('c', 1, 1));
    const refused = bench.step({ ...accept('c', 1, 2), accepted: false } as Message);
    const told = bench.step(accept('c', 1, 2));

    expect([tooEarly, refused]).toEqual([[], []]);
    expect(farewells(told)).toEqual(['c 2']);
  });

  it('stops being the transfer target, while a transfer to another member continues', () => {
    const [gone, stays] = ['c', 'b'].map((target) => {
      const bench = settledLeader();
      bench.core.proposeMembership(change('remove', 'c'));
      bench.core.transferLeadership(target);
      bench.settle();
      bench.acknowledge(target === 'c' ? 'b' : 'c', 2);
      return bench.core.status().transferee;
    });

    expect([gone, stays]).toEqual([undefined, 'b']);
  });

  it('can lead again after it is re-added', () => {
    const bench = follower(['remove', 'a'], ['add', 'a']);
    bench.tick(20);
    bench.lead('b', 'c');

    expect(bench.core.propose(new Uint8Array(1))).toMatchObject({ ok: true });
  });
});

describe('a removed leader', () => {
  it('steps down only after a majority confirms the removal round, not an earlier read round', () => {
    const bench = settledLeader();
    bench.core.requestRead(1);
    const [{ readRound } = { readRound: 0 }] = ofKind(bench.settle(), 'heartbeat');
    bench.proposeMembership('remove', 'a');
    const sent = bench.acknowledge('b', 2);

    for (const from of ['b', 'c']) bench.step(heartbeatReply(from, 1, readRound));
    const early = bench.core.role;
    for (const from of ['b', 'c']) bench.step(heartbeatReply(from, 1, readRound + 1));

    expect(sent.filter(({ to }) => to === 'a')).toEqual([]);
    expect([early, bench.core.role, bench.core.term]).toEqual(['leader', 'follower', 1]);
  });

  it('steps down in the same term if no follower replies', () => {
    const bench = settledLeader({ config: { checkQuorum: false } });
    bench.proposeMembership('remove', 'a');
    bench.acknowledge('b', 2);

    bench.tick(10);

    expect([bench.core.role, bench.core.term]).toEqual(['follower', 1]);
  });

  it('announces its removal again after being re-added and removed a second time', () => {
    const bench = settledLeader();
    bench.proposeMembership('remove', 'a');
    bench.acknowledge('b', 2);
    bench.tick(5);
    for (const from of ['b', 'c']) bench.step(heartbeatReply(from, 1, 1));
    const entries = [changeEntry(3, 2, 'add', 'a')];
    bench.step({ ...append('b', 2, [2, 1], [], 3), entries });
    bench.tick(20);
    bench.lead('b', 'c');
    const { lastIndex, term } = bench.core.status();
    bench.acknowledge('b', lastIndex);
    bench.proposeMembership('remove', 'a');

    const [{ readRound } = { readRound: 0 }] = ofKind(
      bench.acknowledge('b', lastIndex + 1),
      'heartbeat',
    ).filter((message) => message.readRound > 0);
    bench.tick(9);
    const early = bench.core.role;
    for (const from of ['b', 'c']) bench.step(heartbeatReply(from, term, readRound));

    expect(readRound).toBeGreaterThan(1);
    expect([early, bench.core.role]).toEqual(['leader', 'follower']);
  });
});
