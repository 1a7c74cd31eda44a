// Tests learners on a manual clock: adding them, promoting them, and that they never count toward
// quorum before that.
import type { NodeId } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import type { Member, MemberOutcome } from '../../src/member/backend.js';
import { MemberMetrics } from '../../src/member/member-metrics.js';
import { entryLevel } from '../../src/disk/entry-level.js';
import { Counter } from '../support/counter.js';
import { MemoryStorage } from '../support/memory-storage.js';
import { cluster, takesChanges, turns } from '../support/test-cluster.js';
import type { TestCluster, TestMember } from '../support/test-cluster.js';

function withV3(ids: readonly string[], options = {}): TestCluster {
  return cluster([...ids], { makeV3: () => new Counter(), ...options });
}

/** Adds a learner through `via`, and returns its ID. */
async function addLearner(
  all: TestCluster,
  via: TestMember,
  url = 'http://l9:2380',
): Promise<string> {
  const added = await all.outcome(via.server.backend.addLearner([url]));
  if (!added.ok) throw new Error(JSON.stringify(added.refusal));
  return added.member.id;
}

function startAnew(all: TestCluster, id: string): TestMember {
  const nothing = { term: 0, vote: undefined, commit: 0 };
  return all.start(id, new MemoryStorage({ clusterId: 'c1', memberId: id }, [], nothing));
}

const know = (member: TestMember, id: string): Member | undefined =>
  member.server.backend.members().find((one) => one.id === id);

function refusedFor(problem: string): MemberOutcome {
  return { ok: false, refusal: { kind: 'learner', problem } } as MemberOutcome;
}

describe('a learner', () => {
  it('receives all writes, also by snapshot, and is not needed for quorum', async () => {
    const one = withV3(['a1'], { snapshotCount: 5, keptEntries: 1 });
    const first = await one.leader();
    await takesChanges(one, first);
    const id = await addLearner(one, first);
    for (let i = 0; i < 20; i += 1) await one.outcome(one.write(first, `k${i}`));

    const learner = startAnew(one, id);
    await one.until('the learner to catch up', () => one.value(learner, 'k19'));
    await one.kill(id);
    const alone = one.start('a1', await one.kill('a1'));
    const written = await one.outcome(one.write(alone, 'without it'));

    expect(written.ok).toBe(true);
    expect(know(alone, id)).toMatchObject({ isLearner: true, peerUrls: ['http://l9:2380'] });
    expect([learner, alone].map(({ server }) => server.backend.isLearner)).toEqual([true, false]);
    expect(learner.server.backend.raftStatus()).toMatchObject({ learner: true });
    expect(alone.server.backend.raftStatus()).not.toHaveProperty('learner');
  });

  it('serves clients after a restart without a leader', async () => {
    const one = withV3(['a1']);
    const first = await one.leader();
    await takesChanges(one, first);
    const id = await addLearner(one, first);
    const learner = startAnew(one, id);
    await takesChanges(one, first);
    // The learner receives the last entry, but does not learn that it is committed.
    one.network.drops = ({ kind }, _from, to) => kind === 'heartbeat' && to === id;
    await one.outcome(one.write(first, 'last'));
    const { commitIndex } = first.server.backend.raft;
    await one.until('the last entry', () =>
      learner.storage.recover().entries.at(-1)?.index === commitIndex ? true : undefined,
    );
    const storage = await one.kill(id);
    await one.kill('a1');

    const { backend } = one.start(id, storage).server;

    expect(backend.caughtUp).toBe(false);
    await one.until('the learner to be caught up', () => (backend.caughtUp ? true : undefined));
  });

  it('can be promoted once it has started and caught up, and then counts toward quorum', async () => {
    const metrics = new MemberMetrics();
    const one = withV3(['a1'], { metrics });
    const first = await one.leader();
    await takesChanges(one, first);
    const id = await addLearner(one, first);
    const promote = (via: TestMember): Promise<MemberOutcome> =>
      one.outcome(via.server.backend.promoteMember(id));
    const early = await promote(first);
    const learner = startAnew(one, id);
    await takesChanges(one, first);

    // The learner forwards the request, and the leader validates it.
    const promoted = await promote(learner);
    const again = await promote(first);
    await one.kill(id);
    const written = await one.outcome(one.write(first, 'no quorum'));

    expect(early).toEqual(refusedFor('not-ready'));
    expect(promoted).toMatchObject({ ok: true, member: { id, name: `name-${id}` } });
    expect(promoted.ok && promoted.member.isLearner).toBe(undefined);
    expect(again).toEqual(refusedFor('votes-already'));
    expect(metrics.promotions.render()).toContain('etcd_server_learner_promote_successes 1');
    expect(written.ok).toBe(false);
  });

  it('stays a learner when its URLs change, and can be removed', async () => {
    const three = withV3(['a1', 'b2', 'c3']);
    const leader = await three.leader();
    await takesChanges(three, leader);
    const id = await addLearner(three, leader);
    const learner = startAnew(three, id);
    await takesChanges(three, leader);

    const moved = await three.outcome(leader.server.backend.updateMember(id, ['http://m1:2380']));
    const removed = await three.outcome(leader.server.backend.removeMember(id));
    await three.until('its removal', () => (learner.removed ? true : undefined));

    expect(moved).toMatchObject({
      ok: true,
      member: { isLearner: true, peerUrls: ['http://m1:2380'] },
    });
    expect(removed.ok).toBe(true);
    expect(leader.server.backend.members()).toHaveLength(3);
  });

  it('is never the target of a leadership transfer', async () => {
    const one = withV3(['a1']);
    const first = await one.leader();
    await takesChanges(one, first);
    const learner = startAnew(one, await addLearner(one, first));
    await takesChanges(one, first);

    const { term } = first.server.backend.raft;

    await one.outcome(first.server.handOver(1_000));
    await one.clock.advance(1_000);
    await turns();

    expect(first.server.backend.raft).toMatchObject({ role: 'leader', term });
    expect(learner.server.backend.raft).toMatchObject({ role: 'follower', term });
  });

  it('is limited to one at a time, and needs a unique peer URL', async () => {
    const one = withV3(['a1']);
    const first = await one.leader();
    await takesChanges(one, first);
    await addLearner(one, first);
    const add = (url: string): Promise<MemberOutcome> =>
      one.outcome(first.server.backend.addLearner([url]));

    expect(await add('http://m1:2380')).toEqual(refusedFor('too-many'));
    expect(await add('http://a1:2380')).toEqual({
      ok: false,
      refusal: { kind: 'peer-url-exists' },
    });
    expect(await one.outcome(first.server.backend.promoteMember('123'))).toEqual({
      ok: false,
      refusal: { kind: 'not-found' },
    });
  });
});

describe('a cluster with a member on an older version', () => {
  it('rejects learners on every member until that member is upgraded', async () => {
    const old = new Set<NodeId>(['c3']);
    const all = cluster(['a1', 'b2', 'c3'], {
      makeV3: (id) => (old.has(id) ? undefined : new Counter()),
    });
    await takesChanges(all, await all.leader());
    const add = (member: TestMember): Promise<MemberOutcome> =>
      all.outcome(member.server.backend.addLearner(['http://l9:2380']));
    const message =
      'learners can be added once all members support them; not yet supported by: name-c3';
    const refusal = { kind: 'failed', failure: 'E_V3_MEMBERS', message };

    for (const member of all.members.values()) {
      expect(await add(member)).toEqual({ ok: false, refusal });
    }

    old.clear();
    const newer = all.start('c3', await all.kill('c3'));
    await all.leader();
    await all.until('the upgraded member to publish', () => {
      const lines = all.log.lines.filter(({ message }) => message.includes('{Name:name-c3 '));
      return lines[1];
    });
    await takesChanges(all, newer);
    expect(await add(newer)).toMatchObject({ ok: true, member: { isLearner: true } });
    expect(newer.server.backend.members().filter(({ isLearner }) => isLearner)).toHaveLength(1);
  });

  it('accepts a learner as soon as that member reports support on connecting', async () => {
    const all = cluster(['a1', 'b2', 'c3'], {
      makeV3: (id) => (id === 'c3' ? undefined : new Counter()),
    });
    const leader = await all.leader();
    await takesChanges(all, leader);

    leader.server.onPeerUp('c3', entryLevel.learners);

    const added = leader.server.backend.addLearner(['http://l9:2380']);
    expect(await all.outcome(added)).toMatchObject({ ok: true });
  });
});
