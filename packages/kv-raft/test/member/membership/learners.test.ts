// Tests adding and promoting learners, and that a learner does not count toward quorum. Runs on a
// manual clock.
import type { NodeId } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import type { Member, MemberOutcome } from '../../../src/member/common/backend.js';
import { MemberMetrics } from '../../../src/member/common/member-metrics.js';
import { formatLevel } from '../../../src/disk/format-level.js';
import { Counter } from '../../support/counter-machine.js';
import { MemoryStorage } from '../../support/disk/memory-storage.js';
import { startCluster, waitUntilHealthy, runEventLoop } from '../../support/test-cluster.js';
import type { TestCluster, TestMember } from '../../support/test-cluster.js';

function startV3Cluster(ids: readonly string[], options = {}): TestCluster {
  return startCluster([...ids], { makeV3: () => new Counter(), ...options });
}

/** Adds a learner through `via`, and returns its ID. */
async function addLearner(
  cluster: TestCluster,
  via: TestMember,
  url = 'http://l9:2380',
): Promise<string> {
  const added = await cluster.waitFor(via.server.backend.addLearner([url]));
  if (!added.ok) throw new Error(JSON.stringify(added.refusal));
  return added.member.id;
}

function startEmptyMember(cluster: TestCluster, id: string): TestMember {
  const emptyHardState = { term: 0, vote: undefined, commit: 0 };
  return cluster.start(
    id,
    new MemoryStorage({ clusterId: 'c1', memberId: id }, [], emptyHardState),
  );
}

const findMember = (member: TestMember, id: string): Member | undefined =>
  member.server.backend.members().find((candidate) => candidate.id === id);

function learnerRejection(problem: string): MemberOutcome {
  return { ok: false, refusal: { kind: 'learner', problem } } as MemberOutcome;
}

describe('a learner', () => {
  it('catches up from a snapshot and is not needed for quorum', async () => {
    const cluster = startV3Cluster(['a1'], { snapshotCount: 5, keptEntries: 1 });
    const leader = await cluster.leader();
    await waitUntilHealthy(cluster, leader);
    const id = await addLearner(cluster, leader);
    for (let i = 0; i < 20; i += 1) await cluster.waitFor(cluster.write(leader, `k${i}`));

    const learner = startEmptyMember(cluster, id);
    await cluster.until('the learner to catch up', () => cluster.localValue(learner, 'k19'));
    await cluster.kill(id);
    const restarted = cluster.start('a1', await cluster.kill('a1'));
    const writeOutcome = await cluster.waitFor(cluster.write(restarted, 'without it'));

    expect(writeOutcome.ok).toBe(true);
    expect(findMember(restarted, id)).toMatchObject({
      isLearner: true,
      peerUrls: ['http://l9:2380'],
    });
    expect([learner, restarted].map(({ server }) => server.backend.isLearner)).toEqual([
      true,
      false,
    ]);
    expect(learner.server.backend.raftStatus()).toMatchObject({ learner: true });
    expect(restarted.server.backend.raftStatus()).not.toHaveProperty('learner');
  });

  it('starts serving clients after a restart even if there is no leader', async () => {
    const cluster = startV3Cluster(['a1']);
    const leader = await cluster.leader();
    await waitUntilHealthy(cluster, leader);
    const id = await addLearner(cluster, leader);
    const learner = startEmptyMember(cluster, id);
    await waitUntilHealthy(cluster, leader);
    // The learner receives the last entry, but does not learn that it is committed.
    cluster.network.shouldDrop = ({ kind }, _from, to) => kind === 'heartbeat' && to === id;
    await cluster.waitFor(cluster.write(leader, 'last'));
    const { commitIndex } = leader.server.backend.raft;
    await cluster.until('the last entry', () =>
      learner.storage.recover().entries.at(-1)?.index === commitIndex ? true : undefined,
    );
    const storage = await cluster.kill(id);
    await cluster.kill('a1');

    const { backend } = cluster.start(id, storage).server;

    expect(backend.caughtUp).toBe(false);
    await cluster.until('the learner to be caught up', () => (backend.caughtUp ? true : undefined));
  });

  it('can be promoted to a voter only after it has started and caught up', async () => {
    const metrics = new MemberMetrics();
    const cluster = startV3Cluster(['a1'], { metrics });
    const leader = await cluster.leader();
    await waitUntilHealthy(cluster, leader);
    const id = await addLearner(cluster, leader);
    const promote = (via: TestMember): Promise<MemberOutcome> =>
      cluster.waitFor(via.server.backend.promoteMember(id));
    const beforeStart = await promote(leader);
    const learner = startEmptyMember(cluster, id);
    await waitUntilHealthy(cluster, leader);

    // The learner forwards the request, and the leader validates it.
    const promoted = await promote(learner);
    const secondPromotion = await promote(leader);
    await cluster.kill(id);
    const writeOutcome = await cluster.waitFor(cluster.write(leader, 'no quorum'));

    expect(beforeStart).toEqual(learnerRejection('not-ready'));
    expect(promoted).toMatchObject({ ok: true, member: { id, name: `name-${id}` } });
    expect(promoted.ok && promoted.member.isLearner).toBe(undefined);
    expect(secondPromotion).toEqual(learnerRejection('votes-already'));
    expect(metrics.promotions.render()).toContain('etcd_server_learner_promote_successes 1');
    expect(writeOutcome.ok).toBe(false);
  });

  it('stays a learner when its URLs change, and can be removed', async () => {
    const cluster = startV3Cluster(['a1', 'b2', 'c3']);
    const leader = await cluster.leader();
    await waitUntilHealthy(cluster, leader);
    const id = await addLearner(cluster, leader);
    const learner = startEmptyMember(cluster, id);
    await waitUntilHealthy(cluster, leader);

    const moved = await cluster.waitFor(leader.server.backend.updateMember(id, ['http://m1:2380']));
    const removed = await cluster.waitFor(leader.server.backend.removeMember(id));
    await cluster.until('its removal', () => (learner.removed ? true : undefined));

    expect(moved).toMatchObject({
      ok: true,
      member: { isLearner: true, peerUrls: ['http://m1:2380'] },
    });
    expect(removed.ok).toBe(true);
    expect(leader.server.backend.members()).toHaveLength(3);
  });

  it('is never the target of a leadership transfer', async () => {
    const cluster = startV3Cluster(['a1']);
    const leader = await cluster.leader();
    await waitUntilHealthy(cluster, leader);
    const learner = startEmptyMember(cluster, await addLearner(cluster, leader));
    await waitUntilHealthy(cluster, leader);

    const { term } = leader.server.backend.raft;

    await cluster.waitFor(leader.server.handOver(1_000));
    await cluster.clock.advance(1_000);
    await runEventLoop();

    expect(leader.server.backend.raft).toMatchObject({ role: 'leader', term });
    expect(learner.server.backend.raft).toMatchObject({ role: 'follower', term });
  });

  it('cannot be added if there already is one, or if its peer URL is in use', async () => {
    const cluster = startV3Cluster(['a1']);
    const leader = await cluster.leader();
    await waitUntilHealthy(cluster, leader);
    await addLearner(cluster, leader);
    const add = (url: string): Promise<MemberOutcome> =>
      cluster.waitFor(leader.server.backend.addLearner([url]));

    expect(await add('http://m1:2380')).toEqual(learnerRejection('too-many'));
    expect(await add('http://a1:2380')).toEqual({
      ok: false,
      refusal: { kind: 'peer-url-exists' },
    });
    expect(await cluster.waitFor(leader.server.backend.promoteMember('123'))).toEqual({
      ok: false,
      refusal: { kind: 'not-found' },
    });
  });
});

describe('a cluster with a member on an older version', () => {
  it('rejects new learners on all members until the old member is upgraded', async () => {
    const oldMembers = new Set<NodeId>(['c3']);
    const cluster = startCluster(['a1', 'b2', 'c3'], {
      makeV3: (id) => (oldMembers.has(id) ? undefined : new Counter()),
    });
    await waitUntilHealthy(cluster, await cluster.leader());
    const add = (member: TestMember): Promise<MemberOutcome> =>
      cluster.waitFor(member.server.backend.addLearner(['http://l9:2380']));
    const message =
      'learners can be added once all members support them; not yet supported by: name-c3';
    const rejection = { kind: 'failed', failure: 'E_V3_MEMBERS', message };

    for (const member of cluster.members.values()) {
      expect(await add(member)).toEqual({ ok: false, refusal: rejection });
    }

    oldMembers.clear();
    const upgraded = cluster.start('c3', await cluster.kill('c3'));
    await cluster.leader();
    await cluster.until('the upgraded member to publish', () => {
      const lines = cluster.log.lines.filter(({ message }) => message.includes('{Name:name-c3 '));
      return lines[1];
    });
    await waitUntilHealthy(cluster, upgraded);
    expect(await add(upgraded)).toMatchObject({ ok: true, member: { isLearner: true } });
    expect(upgraded.server.backend.members().filter(({ isLearner }) => isLearner)).toHaveLength(1);
  });

  it('accepts a learner once the old member reconnects with learner support', async () => {
    const cluster = startCluster(['a1', 'b2', 'c3'], {
      makeV3: (id) => (id === 'c3' ? undefined : new Counter()),
    });
    const leader = await cluster.leader();
    await waitUntilHealthy(cluster, leader);

    leader.server.onPeerUp('c3', formatLevel.learners);

    const added = leader.server.backend.addLearner(['http://l9:2380']);
    expect(await cluster.waitFor(added)).toMatchObject({ ok: true });
  });
});
