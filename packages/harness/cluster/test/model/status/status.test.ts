import { describe, expect, it } from 'vitest';
import {
  commitIndexOf,
  hasQuorum,
  haveMembersApplied,
  isElecting,
  isSettled,
  assessHealth,
  leaderOf,
  servingMembers,
} from '../../../src/model/status/status.js';
import type { NodeStatus, OtherMember } from '../../../src/model/status/status.js';

type NodeSummary = Pick<NodeStatus, 'name' | 'role' | 'state' | 'raft' | 'faults' | 'slowToAnswer'>;

/**
 * Builds a node status from a shorthand:
 * - `L2`, `F2`, `C2`: leader, follower or candidate in term 2.
 * - `l2`: a leader that did not respond, and is known only from its followers.
 * - `slow`: a running member that did not respond.
 * - `worker`: a running worker.
 * - Anything else is a node state, such as `killed` or `paused`.
 */
function createNode(name: string, shorthand: string, faults: readonly string[] = []): NodeSummary {
  const match = /^([LlFC])(\d+)$/.exec(shorthand);
  const roles = { L: 'leader', l: 'leader', F: 'follower', C: 'candidate' };
  const role = match === null ? undefined : roles[match[1] as 'L'];
  const isSlow = shorthand === 'slow' || shorthand.startsWith('l');
  const isRunning = match !== null || shorthand === 'worker' || isSlow;
  return {
    name,
    role: shorthand === 'worker' ? 'worker' : 'central',
    state: isRunning ? 'running' : (shorthand as NodeStatus['state']),
    ...(isSlow ? { slowToAnswer: true } : {}),
    raft:
      role === undefined
        ? null
        : { role: role as 'leader', term: Number(match?.[2]), commit: 1, applied: 1 },
    faults,
  };
}

const createNodes = (...shorthands: readonly string[]): NodeSummary[] =>
  shorthands.map((shorthand, i) => createNode(`n${i}`, shorthand));

const asLearner = ({ raft, ...rest }: NodeSummary): NodeSummary => {
  return { ...rest, raft: raft && { ...raft, learner: true } };
};

describe('cluster health', () => {
  it.each([
    [['L2', 'F2', 'F2', 'worker'], 'healthy', 1],
    [['L2', 'F2', 'F2', 'F2', 'F2'], 'healthy', 2],
    [['L2', 'F2', 'killed'], 'degraded', 0],
    [['L2', 'F2', 'C9'], 'degraded', 0],
    [['L2', 'F2', 'L1'], 'degraded', 0],
    [['L2', 'killed', 'paused'], 'no-quorum', 0],
    [['C2', 'C2', 'C2'], 'no-quorum', 0],
    [['F2', 'F2', 'killed'], 'no-quorum', 0],
    [['stopped', 'stopped', 'stopped'], 'stopped', 0],
    [['L1'], 'healthy', 0],
    [['L2', 'F2', 'slow'], 'degraded', 0],
    [['l2', 'F2', 'F2'], 'degraded', 1],
    [['slow', 'slow', 'slow', 'worker'], 'degraded', 0],
    [['slow', 'F2', 'killed'], 'degraded', 0],
    [['slow', 'C3', 'killed'], 'no-quorum', 0],
    [['slow', 'C3', 'C3'], 'no-quorum', 0],
    [['slow', 'killed', 'paused'], 'no-quorum', 0],
  ] as const)(
    'rates the nodes %j as `%s`, tolerating %i more failures',
    (shorthands, state, tolerates) => {
      expect(assessHealth(createNodes(...shorthands))).toEqual({ state, tolerates });
    },
  );

  it('does not count a fully partitioned member as merely slow', () => {
    const cutLabels = ['cut:n1>n2', 'cut:n3>n1'];
    const withFaults = (faults: readonly string[]): NodeSummary[] => [
      createNode('n1', 'slow', faults),
      createNode('n2', 'slow', faults.slice(0, 1)),
      createNode('n3', 'killed', faults.slice(1)),
    ];

    expect([assessHealth(withFaults([])).state, assessHealth(withFaults(cutLabels)).state]).toEqual(
      ['degraded', 'no-quorum'],
    );
  });

  it('is `degraded` while a fault is active', () => {
    const nodes = [
      createNode('n1', 'L2'),
      createNode('n2', 'F2', ['slow:n1>n2']),
      createNode('n3', 'F2'),
    ];

    expect(assessHealth(nodes).state).toBe('degraded');
  });
});

describe('cluster health with a learner', () => {
  const followingLearner = asLearner(createNode('l', 'F2'));

  it('does not count the learner toward the quorum or fault tolerance', () => {
    expect(assessHealth([...createNodes('L2'), followingLearner])).toEqual({
      state: 'healthy',
      tolerates: 0,
    });
    expect(assessHealth([...createNodes('L2', 'F2', 'F2'), followingLearner])).toEqual({
      state: 'healthy',
      tolerates: 1,
    });
    expect(
      assessHealth([...createNodes('L2', 'killed', 'killed'), followingLearner]),
    ).toMatchObject({
      state: 'no-quorum',
    });
    expect(hasQuorum([...createNodes('L2', 'killed', 'killed'), followingLearner])).toBe(false);
  });

  it('is `degraded` if the learner does not follow the leader', () => {
    const campaigningLearner = asLearner(createNode('l', 'C2'));

    expect(assessHealth([...createNodes('L2', 'F2', 'F2'), campaigningLearner])).toEqual({
      state: 'degraded',
      tolerates: 1,
    });
  });
});

describe('cluster health with an external member', () => {
  const externalMember = (shorthand: string, overrides: Partial<OtherMember> = {}): OtherMember => {
    const { name, raft } = createNode('n4', shorthand);
    return { id: 'd4', name, peerUrls: [], clientUrls: [], raft, ...overrides };
  };
  const healthyNodes = ['L2', 'F2', 'F2'] as const;

  it.each([
    [healthyNodes, externalMember('killed'), 'degraded', 0],
    [healthyNodes, externalMember('F2'), 'healthy', 1],
    [healthyNodes, externalMember('killed', { learner: true }), 'healthy', 1],
    [['F2', 'F2', 'F2'], externalMember('L2'), 'healthy', 1],
    [['killed', 'L3', 'F3'], externalMember('killed'), 'no-quorum', 0],
    [['killed', 'L3', 'F3'], externalMember('F3'), 'degraded', 0],
    [['stopped', 'stopped', 'stopped'], externalMember('F3'), 'stopped', 0],
  ] as const)(
    'rates the nodes %j with the external member %j as `%s`, tolerating %i more failures',
    (shorthands, member, state, tolerates) => {
      expect(assessHealth(createNodes(...shorthands), [member])).toEqual({ state, tolerates });
    },
  );

  it('counts the external member when deciding whether an election can finish', () => {
    const leaderless = {
      nodes: createNodes('killed', 'C3', 'C3') as unknown as NodeStatus[],
      leader: null,
    };
    const followersOnly = {
      nodes: createNodes('F2', 'F2', 'F2') as unknown as NodeStatus[],
      leader: null,
    };
    const electing = { ...leaderless, state: 'no-quorum' } as const;

    expect(isElecting({ ...electing, otherMembers: [externalMember('killed')] })).toBe(false);
    expect(isElecting({ ...electing, otherMembers: [externalMember('C3')] })).toBe(true);
    expect(isSettled({ ...leaderless, otherMembers: [externalMember('killed')] }, undefined)).toBe(
      true,
    );
    expect(isSettled({ ...leaderless, otherMembers: [externalMember('C3')] }, undefined)).toBe(
      false,
    );
    expect(isSettled({ ...followersOnly, otherMembers: [externalMember('L2')] }, undefined)).toBe(
      true,
    );
  });
});

describe('the commit index', () => {
  const nodeAtIndex = (
    name: string,
    shorthand: string,
    applied: number,
    faults: string[] = [],
  ): NodeSummary => {
    const summary = createNode(name, shorthand, faults);
    return { ...summary, raft: summary.raft && { ...summary.raft, commit: applied, applied } };
  };

  it('counts as applied once every running, fault-free follower has reached it', () => {
    const [leader, follower] = [nodeAtIndex('n1', 'L2', 9), nodeAtIndex('n2', 'F2', 9)];

    expect(commitIndexOf([leader, follower, nodeAtIndex('n3', 'C9', 40)])).toBe(9);
    expect(haveMembersApplied([leader, follower, nodeAtIndex('n3', 'F2', 8)], 9)).toBe(false);
    expect(
      haveMembersApplied([leader, follower, nodeAtIndex('n3', 'F2', 8, ['cut:n1>n3'])], 9),
    ).toBe(true);
    expect(haveMembersApplied([leader, follower, nodeAtIndex('n3', 'killed', 0)], 9)).toBe(true);
  });
});

describe('finding the leader and the serving members', () => {
  it('picks the leader with the highest term', () => {
    expect(leaderOf(createNodes('L2', 'L3', 'F3'))?.name).toBe('n1');
    expect(leaderOf(createNodes('F3', 'F3'))).toBeUndefined();
  });

  it('counts only the leader and followers of the current term as serving', () => {
    expect(
      servingMembers(createNodes('L3', 'F3', 'L2', 'C3', 'paused')).map(({ name }) => name),
    ).toEqual(['n0', 'n1']);
  });
});

describe('whether a cluster has settled', () => {
  const checkSettled = (nodes: readonly NodeSummary[], lostLeader?: string): boolean =>
    isSettled(
      { nodes: nodes as unknown as NodeStatus[], leader: leaderOf(nodes)?.name ?? null },
      lostLeader,
    );

  it('is true once a new leader is elected and the others follow it', () => {
    expect(checkSettled(createNodes('killed', 'L3', 'F3'), 'n0')).toBe(true);
    expect(checkSettled(createNodes('killed', 'C3', 'C3'), 'n0')).toBe(false);
    expect(checkSettled(createNodes('killed', 'L3', 'F2'), 'n0')).toBe(false);
  });

  it('is false while the lost leader is still reported as the leader', () => {
    expect(checkSettled(createNodes('L2', 'F2', 'F2'), 'n0')).toBe(false);
    expect(checkSettled(createNodes('L2', 'F2', 'F2'))).toBe(true);
  });

  it('is true when too few members remain to elect a leader', () => {
    expect(checkSettled(createNodes('killed', 'killed', 'C3'), 'n0')).toBe(true);
  });

  it('is true only once cut-off members have lost the leader and all others follow it', () => {
    const cutLabels = ['cut:n0>n1', 'cut:n1>n0', 'cut:n0>n2', 'cut:n2>n0'];
    const withN0Isolated = (n0State: string, n2State = 'F2'): NodeSummary[] => [
      createNode('n0', n0State, cutLabels),
      createNode('n1', 'L2', cutLabels.slice(0, 2)),
      createNode('n2', n2State, cutLabels.slice(2)),
    ];
    const withFollowerCutOff = (shorthand: string): NodeSummary[] => [
      createNode('n0', 'L2', ['cut:n0>n1']),
      createNode('n1', shorthand, ['cut:n0>n1']),
      createNode('n2', 'F2'),
    ];

    expect(checkSettled(withFollowerCutOff('F2'))).toBe(false);
    expect(checkSettled(withFollowerCutOff('C2'))).toBe(true);
    expect(checkSettled(withN0Isolated('C2'))).toBe(true);
    expect(checkSettled(withN0Isolated('C2', 'C2'))).toBe(false);
  });

  it('is true whatever the role of a member behind a slow link or a one-way cut', () => {
    const slowLink = [
      createNode('n0', 'L2'),
      createNode('n1', 'C2', ['slow:n0>n1']),
      createNode('n2', 'F2'),
    ];
    const oneWayCut = [
      createNode('n0', 'L2'),
      createNode('n1', 'F2', ['cut:n1>n0']),
      createNode('n2', 'F2'),
    ];

    expect([checkSettled(slowLink), checkSettled(oneWayCut)]).toEqual([true, true]);
  });

  it('ignores a stale leader that is partitioned', () => {
    const nodes = [
      createNode('n0', 'L2', ['cut:n0>n1']),
      createNode('n1', 'L3'),
      createNode('n2', 'F3'),
    ];

    expect(checkSettled(nodes, 'n0')).toBe(true);
  });
});

describe('whether an election is in progress', () => {
  it.each([
    [['C3', 'F2', 'F2'], 'no-quorum', true],
    [['C3', 'C3', 'killed'], 'no-quorum', true],
    [['C3', 'running', 'killed'], 'no-quorum', true],
    [['slow', 'F2', 'F2'], 'degraded', true],
    [['l2', 'F2', 'slow'], 'degraded', false],
    [['C3', 'killed', 'killed'], 'no-quorum', false],
    [['C3', 'paused', 'killed', 'worker'], 'no-quorum', false],
    [['L2', 'F2', 'F2'], 'healthy', false],
  ] as const)(
    'for the nodes %j and the cluster state `%s`, returns %s',
    (shorthands, state, expected) => {
      expect(isElecting({ nodes: createNodes(...shorthands), state })).toBe(expected);
    },
  );
});
