// Tests that v3 commands and learners are rejected until every member supports them.
import { RecordingLog } from '@corral/kit/testing';
import type { Entry, NodeId } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { Applier } from '../../../src/member/state/applier.js';
import { FeatureGate } from '../../../src/member/membership/feature-gate.js';
import { publishCommand } from '../../../src/member/state/members.js';
import { formatLevel, v3Requirement } from '../../../src/disk/format-level.js';
import { encodeRequest } from '../../../src/disk/request-codec.js';
import type { Request } from '../../../src/disk/request-codec.js';
import { noopListener } from '../../support/applier-helpers.js';
import { Counter, addCommand } from '../../support/counter-machine.js';
import { memberEntry } from '../../support/disk/entries.js';
import { startCluster, waitUntilHealthy } from '../../support/test-cluster.js';
import type { TestCluster, TestMember } from '../../support/test-cluster.js';

/** Starts a cluster in which the members in `oldMembers` act as releases without the v3 API. */
function startMixedCluster(oldMembers: Set<NodeId>, options = {}): TestCluster {
  const makeV3 = (id: NodeId): Counter | undefined =>
    oldMembers.has(id) ? undefined : new Counter();
  return startCluster(['a1', 'b2', 'c3'], { makeV3, ...options });
}

const write = (member: TestMember): Promise<unknown> =>
  member.server.backend.writeV3(addCommand(1));

function rejectedOutcome(names: string): unknown {
  const message = `the v3 API begins when all members serve it; not yet: ${names}`;
  return { ok: false, failure: 'E_V3_MEMBERS', message };
}

describe('the first v3 command', () => {
  it('is rejected on all members until the last outdated member is upgraded', async () => {
    const oldMembers = new Set(['c3']);
    const cluster = startMixedCluster(oldMembers);
    await waitUntilHealthy(cluster, await cluster.leader());

    for (const member of cluster.members.values()) {
      expect(await cluster.waitFor(write(member))).toEqual(rejectedOutcome('name-c3'));
    }

    oldMembers.clear();
    cluster.start('c3', await cluster.kill('c3'));
    await cluster.until('the upgraded member to publish', () => {
      const lines = cluster.log.lines.filter(({ message }) => message.includes('{Name:name-c3 '));
      return lines[1];
    });
    const [follower] = await cluster.followers();
    expect(await cluster.waitFor(write(follower))).toEqual({ ok: true, answer: 1 });
  });

  it('is accepted while a member is down, if that member published its v3 support earlier', async () => {
    const cluster = startMixedCluster(new Set());
    await waitUntilHealthy(cluster, await cluster.leader());
    const [downMember, other] = await cluster.followers();
    await cluster.kill(downMember.id);
    const leaderId = (await cluster.leader([downMember.id])).id;
    cluster.start(leaderId, await cluster.kill(leaderId));
    const requester = cluster.member(other.id);

    const outcome = await cluster.waitFor(write(requester));

    expect(outcome).toEqual({ ok: true, answer: 1 });
  });

  it('does not wait for a member that has never started', async () => {
    const cluster = startMixedCluster(new Set());
    await cluster.kill('c3');
    const leader = await cluster.leader();
    await cluster.waitFor(cluster.write(leader, 'a'));

    expect(leader.server.backend.members().map(({ name }) => name)).toContain('');
    expect(await cluster.waitFor(write(leader))).toEqual({ ok: true, answer: 1 });
  });

  it('does not wait for a newly added member that has not started', async () => {
    const cluster = startMixedCluster(new Set());
    const leader = await cluster.leader();
    await waitUntilHealthy(cluster, leader);
    const added = await cluster.waitFor(leader.server.backend.addMember(['http://d4:2380']));

    expect(added).toMatchObject({ ok: true });
    expect(await cluster.waitFor(write(leader))).toEqual({ ok: true, answer: 1 });
  });
});

describe('FeatureGate', () => {
  const { v2, v3, learners } = formatLevel;

  /** Creates the gate of a1, in a cluster with b2 and c3. All entries are in term 1. */
  function createGate(level: number = learners) {
    const applier = new Applier(noopListener, { v3: new Counter() });
    const log = new RecordingLog();
    const levels: number[] = [];
    const raftState = { term: 1, index: 0 };
    const gate = new FeatureGate({
      self: 'a1',
      level,
      applier,
      term: () => raftState.term,
      logger: log,
      onLevel: (reachedLevel) => levels.push(reachedLevel),
    });
    const apply = (entry: Pick<Entry, 'kind' | 'data' | 'change'>): void => {
      raftState.index += 1;
      applier.apply({ ...entry, index: raftState.index, term: 1 });
    };
    const publish = (id: NodeId, publishedLevel: number): void => {
      const capabilities = { level: publishedLevel, version: '3.5.0' };
      const command = publishCommand({ id, name: `name-${id}`, clientUrls: [], capabilities });
      apply(requestEntry(raftState.index + 1, command));
    };
    for (const id of ['a1', 'b2', 'c3']) apply(memberEntry(0, id));
    return { gate, applier, log, levels, position: raftState, apply, publish };
  }

  function requestEntry(sequence: number, payload: Request): Entry {
    const data = encodeRequest({ session: 7, sequence, low: 1 }, payload);
    return { index: sequence, term: 1, kind: 'command', data, change: undefined };
  }

  const v3Entry = requestEntry(90, { kind: 'v3', ...addCommand(1) });
  const learnerEntry: Entry = {
    ...memberEntry(91, 'd4'),
    change: { kind: 'addLearner', node: 'd4', context: memberEntry(91, 'd4').change!.context },
  };
  const v3Prefix = 'the v3 API begins when all members serve it; not yet: ';
  const learnersPrefix =
    'learners can be added once all members support them; not yet supported by: ';

  it('blocks v3 and learners on a new leader until it has applied an entry of its term', () => {
    const { gate, position: raftState } = createGate();
    raftState.term = 2;
    const names = 'b2 (has not started), c3 (has not started)';
    expect([gate.checkClusterSupport(), gate.checkClusterSupport(learners)]).toEqual([
      v3Prefix + names,
      learnersPrefix + names,
    ]);

    raftState.term = 1;

    expect([gate.checkClusterSupport(), gate.checkClusterSupport(learners)]).toEqual([
      undefined,
      undefined,
    ]);
  });

  it("trusts the feature level from a peer's handshake over the one that it published", () => {
    const { gate, publish } = createGate();
    const checkSupport = (): unknown => [gate.supports('b2'), gate.supports('b2', learners)];
    const support = [checkSupport()];
    publish('b2', learners);
    support.push(checkSupport());
    gate.onPeerUp('b2', v3);
    support.push(checkSupport());
    const [v3Reason, learnersReason] = [
      gate.checkClusterSupport(),
      gate.checkClusterSupport(learners),
    ];
    gate.onPeerUp('b2', v2);
    support.push(checkSupport());
    gate.onPeerDown('b2');
    support.push(checkSupport());

    const [neither, both] = [
      [false, false],
      [true, true],
    ];
    expect(support).toEqual([neither, both, [true, false], neither, both]);
    expect([v3Reason, learnersReason]).toEqual([undefined, `${learnersPrefix}name-b2`]);
  });

  it('blocks v3 while a v2-only member is connected, even if it has not published yet', () => {
    const { gate } = createGate();
    gate.onPeerUp('c3', v2);

    expect(gate.checkClusterSupport()).toBe(`${v3Prefix}c3 (has not started)`);
  });

  it('blocks v3 if the local member supports only v2', () => {
    const { gate, publish } = createGate(v2);
    publish('a1', learners);

    expect([gate.supports('a1'), gate.checkClusterSupport()]).toEqual([
      false,
      `${v3Prefix}name-a1`,
    ]);
  });

  it("formats rejections with the member's name, and isRejection matches only those for v3", () => {
    const { gate, publish } = createGate();
    publish('b2', v2);

    const reasons = [gate.formatRejection('b2'), gate.formatRejection('f6', learners)];

    expect(reasons).toEqual([`${v3Prefix}name-b2`, `${learnersPrefix}f6`]);
    expect(reasons.map((reason) => FeatureGate.isRejection(reason))).toEqual([true, false]);
  });

  const v3Message = `the cluster contains v3 data: members need ${v3Requirement} from now on`;
  const learnersMessage = `the cluster has learners: members need ${v3Requirement} from now on`;
  it.each([
    ['v2 entries', [memberEntry(9, 'd4')], [], [], []],
    ['a v3 command', [v3Entry], [], [v3], [v3Message]],
    ['applied v3 data', [], [v3Entry], [v3], [v3Message]],
    ['a learner', [learnerEntry], [], [learners], [learnersMessage]],
    ['an applied learner', [], [learnerEntry], [learners], [learnersMessage]],
    ['a learner after v3 data', [learnerEntry], [v3Entry], [learners], [learnersMessage]],
  ])(
    'permanently enables the features needed by %s',
    (_label, entries, applied, reachedLevels, messages) => {
      const { gate, log, levels, apply, publish } = createGate();
      publish('b2', v2);
      for (const entry of applied) apply(entry);

      gate.scanEntries(entries);
      gate.scanEntries([]);
      gate.scanEntries(entries);

      expect(levels).toEqual(reachedLevels);
      expect(log.lines.map(({ message }) => message)).toEqual(messages);
      const [level = v2] = reachedLevels;
      expect(gate.checkClusterSupport()).toBe(level >= v3 ? undefined : `${v3Prefix}name-b2`);
      expect(gate.checkClusterSupport(learners)).toBe(
        level >= learners ? undefined : `${learnersPrefix}name-b2`,
      );
    },
  );

  it('raises the required level for a v3 entry, and again for a learner', () => {
    const { gate, levels } = createGate();

    for (const entry of [v3Entry, learnerEntry, v3Entry]) gate.scanEntries([entry]);

    expect(levels).toEqual([v3, learners]);
  });
});

describe('the cluster version', () => {
  it('rises once all members have published a higher version', async () => {
    const oldMembers = new Set(['c3']);
    const cluster = startMixedCluster(oldMembers, { version: '3.5.21' });
    const leader = await cluster.leader();
    await waitUntilHealthy(cluster, leader);
    const version = (): string | undefined => leader.server.backend.versions.cluster;
    expect(await cluster.until('a version', version)).toBe('2.3.0');

    oldMembers.clear();
    cluster.start('c3', await cluster.kill('c3'));

    await cluster.until('3.5', () => (version() === '3.5.0' ? true : undefined));
  });
});
