// Tests that v3 commands and learners are rejected until every member supports them.
import { RecordingLog } from '@corral/kit/testing';
import type { Entry, NodeId } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { Applier } from '../../src/member/applier.js';
import { FeatureGate } from '../../src/member/feature-gate.js';
import { publishCommand } from '../../src/member/members.js';
import { entryLevel, startWithV3 } from '../../src/disk/entry-level.js';
import { encodeRequest } from '../../src/disk/request-codec.js';
import type { Request } from '../../src/disk/request-codec.js';
import { nobody } from '../support/applying.js';
import { Counter, add } from '../support/counter.js';
import { memberEntry } from '../support/entries.js';
import { cluster, takesChanges } from '../support/test-cluster.js';
import type { TestCluster, TestMember } from '../support/test-cluster.js';

/** Starts a cluster in which the members in `oldMembers` act as releases without the v3 API. */
function mixed(old: Set<NodeId>, options = {}): TestCluster {
  const makeV3 = (id: NodeId): Counter | undefined => (old.has(id) ? undefined : new Counter());
  return cluster(['a1', 'b2', 'c3'], { makeV3, ...options });
}

const write = (member: TestMember): Promise<unknown> => member.server.backend.writeV3(add(1));

function refused(names: string): unknown {
  const message = `the v3 API begins when all members serve it; not yet: ${names}`;
  return { ok: false, failure: 'E_V3_MEMBERS', message };
}

describe('the first v3 command', () => {
  it('is rejected by every member while one runs an older version', async () => {
    const old = new Set(['c3']);
    const all = mixed(old);
    await takesChanges(all, await all.leader());

    for (const member of all.members.values()) {
      expect(await all.outcome(write(member))).toEqual(refused('name-c3'));
    }

    old.clear();
    all.start('c3', await all.kill('c3'));
    await all.until('the upgraded member to publish', () => {
      const lines = all.log.lines.filter(({ message }) => message.includes('{Name:name-c3 '));
      return lines[1];
    });
    const [follower] = await all.followers();
    expect(await all.outcome(write(follower))).toEqual({ ok: true, answer: 1 });
  });

  it('is accepted while a member is down, if that member published its level earlier', async () => {
    const all = mixed(new Set());
    await takesChanges(all, await all.leader());
    const [away, other] = await all.followers();
    await all.kill(away.id);
    const id = (await all.leader([away.id])).id;
    all.start(id, await all.kill(id));
    const again = all.member(other.id);

    const outcome = await all.outcome(write(again));

    expect(outcome).toEqual({ ok: true, answer: 1 });
  });

  it('does not wait for a member that has never started', async () => {
    const all = mixed(new Set());
    await all.kill('c3');
    const leader = await all.leader();
    await all.outcome(all.write(leader, 'a'));

    expect(leader.server.backend.members().map(({ name }) => name)).toContain('');
    expect(await all.outcome(write(leader))).toEqual({ ok: true, answer: 1 });
  });

  it('does not wait for a newly added member that has not started', async () => {
    const all = mixed(new Set());
    const leader = await all.leader();
    await takesChanges(all, leader);
    const added = await all.outcome(leader.server.backend.addMember(['http://d4:2380']));

    expect(added).toMatchObject({ ok: true });
    expect(await all.outcome(write(leader))).toEqual({ ok: true, answer: 1 });
  });
});

describe('FeatureGate', () => {
  const { v2, v3, learners } = entryLevel;

  /** Creates the gate of a1, in a cluster with b2 and c3. All entries are in term 1. */
  function gateOf(level: number = learners) {
    const applier = new Applier(nobody, { v3: new Counter() });
    const log = new RecordingLog();
    const levels: number[] = [];
    const at = { term: 1, index: 0 };
    const gate = new FeatureGate({
      self: 'a1',
      level,
      applier,
      term: () => at.term,
      logger: log,
      onLevel: (reached) => levels.push(reached),
    });
    const apply = (entry: Pick<Entry, 'kind' | 'data' | 'change'>): void => {
      at.index += 1;
      applier.apply({ ...entry, index: at.index, term: 1 });
    };
    const publish = (id: NodeId, published: number): void => {
      const understands = { level: published, version: '3.5.0' };
      const command = publishCommand({ id, name: `name-${id}`, clientUrls: [], understands });
      apply(request(at.index + 1, command));
    };
    for (const id of ['a1', 'b2', 'c3']) apply(memberEntry(0, id));
    return { gate, applier, log, levels, at, apply, publish };
  }

  function request(sequence: number, what: Request): Entry {
    const data = encodeRequest({ session: 7, sequence, low: 1 }, what);
    return { index: sequence, term: 1, kind: 'command', data, change: undefined };
  }

  const v3Entry = request(90, { kind: 'v3', ...add(1) });
  const learnerEntry: Entry = {
    ...memberEntry(91, 'd4'),
    change: { kind: 'addLearner', node: 'd4', context: memberEntry(91, 'd4').change!.context },
  };
  const noV3 = 'the v3 API begins when all members serve it; not yet: ';
  const noLearners = 'learners can be added once all members support them; not yet supported by: ';

  it('stays closed on a new leader until it has applied an entry of its term', () => {
    const { gate, at } = gateOf();
    at.term = 2;
    const names = 'b2 (has not started), c3 (has not started)';
    expect([gate.whyNot(), gate.whyNot(learners)]).toEqual([noV3 + names, noLearners + names]);

    at.term = 1;

    expect([gate.whyNot(), gate.whyNot(learners)]).toEqual([undefined, undefined]);
  });

  it('prefers the level reported on a connection to the published level', () => {
    const { gate, publish } = gateOf();
    const served = (): unknown => [gate.serves('b2'), gate.serves('b2', learners)];
    const seen = [served()];
    publish('b2', learners);
    seen.push(served());
    gate.connected('b2', v3);
    seen.push(served());
    const [whyNot, whyNoLearners] = [gate.whyNot(), gate.whyNot(learners)];
    gate.connected('b2', v2);
    seen.push(served());
    gate.disconnected('b2');
    seen.push(served());

    const [none, all] = [
      [false, false],
      [true, true],
    ];
    expect(seen).toEqual([none, all, [true, false], none, all]);
    expect([whyNot, whyNoLearners]).toEqual([undefined, `${noLearners}name-b2`]);
  });

  it('waits for a connected v2-only member that has not published yet', () => {
    const { gate } = gateOf();
    gate.connected('c3', v2);

    expect(gate.whyNot()).toBe(`${noV3}c3 (has not started)`);
  });

  it('stays closed if the local member supports only v2', () => {
    const { gate, publish } = gateOf(v2);
    publish('a1', learners);

    expect([gate.serves('a1'), gate.whyNot()]).toEqual([false, `${noV3}name-a1`]);
  });

  it('names the unsupported member in a rejection, and recognizes only v3 rejections', () => {
    const { gate, publish } = gateOf();
    publish('b2', v2);

    const reasons = [gate.refusalOf('b2'), gate.refusalOf('f6', learners)];

    expect(reasons).toEqual([`${noV3}name-b2`, `${noLearners}f6`]);
    expect(reasons.map((reason) => FeatureGate.isRefusal(reason))).toEqual([true, false]);
  });

  const tellsV3 = `the cluster contains v3 data: members need ${startWithV3} from now on`;
  const tellsLearners = `the cluster has learners: members need ${startWithV3} from now on`;
  it.each([
    ['v2 entries', [memberEntry(9, 'd4')], [], [], []],
    ['a v3 command', [v3Entry], [], [v3], [tellsV3]],
    ['applied v3 data', [], [v3Entry], [v3], [tellsV3]],
    ['a learner', [learnerEntry], [], [learners], [tellsLearners]],
    ['an applied learner', [], [learnerEntry], [learners], [tellsLearners]],
    ['a learner after v3 data', [learnerEntry], [v3Entry], [learners], [tellsLearners]],
  ])('opens permanently up to the level of %s', (_what, entries, applied, reached, told) => {
    const { gate, log, levels, apply, publish } = gateOf();
    publish('b2', v2);
    for (const entry of applied) apply(entry);

    gate.look(entries);
    gate.look([]);
    gate.look(entries);

    expect(levels).toEqual(reached);
    expect(log.lines.map(({ message }) => message)).toEqual(told);
    const [level = v2] = reached;
    expect(gate.whyNot()).toBe(level >= v3 ? undefined : `${noV3}name-b2`);
    expect(gate.whyNot(learners)).toBe(level >= learners ? undefined : `${noLearners}name-b2`);
  });

  it('opens for v3 first and for learners later', () => {
    const { gate, levels } = gateOf();

    for (const entry of [v3Entry, learnerEntry, v3Entry]) gate.look([entry]);

    expect(levels).toEqual([v3, learners]);
  });
});

describe('the cluster version', () => {
  it('rises once all members have published a higher version', async () => {
    const old = new Set(['c3']);
    const all = mixed(old, { version: '3.5.21' });
    const leader = await all.leader();
    await takesChanges(all, leader);
    const version = (): string | undefined => leader.server.backend.versions.cluster;
    expect(await all.until('a version', version)).toBe('2.3.0');

    old.clear();
    all.start('c3', await all.kill('c3'));

    await all.until('3.5', () => (version() === '3.5.0' ? true : undefined));
  });
});
