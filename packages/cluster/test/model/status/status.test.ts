import { describe, expect, it } from 'vitest';
import {
  committedOf,
  hasQuorum,
  haveApplied,
  isElecting,
  isSettled,
  judge,
  leaderOf,
  servingOf,
} from '../../../src/model/status/status.js';
import type { NodeStatus, OtherMember } from '../../../src/model/status/status.js';

type Brief = Pick<NodeStatus, 'name' | 'role' | 'state' | 'raft' | 'faults' | 'slowToAnswer'>;

/**
 * Builds a node status from a shorthand:
 * - `L2`, `F2`, `C2`: leader, follower or candidate in term 2.
 * - `l2`: a leader that did not respond, and is known only from its followers.
 * - `slow`: a running member that did not respond.
 * - `worker`: a running worker.
 * - Anything else is a node state, such as `killed` or `paused`.
 */
function node(name: string, word: string, faults: readonly string[] = []): Brief {
  const match = /^([LlFC])(\d+)$/.exec(word);
  const roles = { L: 'leader', l: 'leader', F: 'follower', C: 'candidate' };
  const role = match === null ? undefined : roles[match[1] as 'L'];
  const isSlow = word === 'slow' || word.startsWith('l');
  const runs = match !== null || word === 'worker' || isSlow;
  return {
    name,
    role: word === 'worker' ? 'worker' : 'central',
    state: runs ? 'running' : (word as NodeStatus['state']),
    ...(isSlow ? { slowToAnswer: true } : {}),
    raft:
      role === undefined
        ? null
        : { role: role as 'leader', term: Number(match?.[2]), commit: 1, applied: 1 },
    faults,
  };
}

const nodes = (...words: readonly string[]): Brief[] => words.map((word, i) => node(`n${i}`, word));

const learner = ({ raft, ...rest }: Brief): Brief => {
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
  ] as const)('rates %j as %s, tolerating %i more failures', (words, state, tolerates) => {
    expect(judge(nodes(...words))).toEqual({ state, tolerates });
  });

  it('does not count a fully partitioned member as merely slow', () => {
    const cut = ['cut:n1>n2', 'cut:n3>n1'];
    const list = (faults: readonly string[]): Brief[] => [
      node('n1', 'slow', faults),
      node('n2', 'slow', faults.slice(0, 1)),
      node('n3', 'killed', faults.slice(1)),
    ];

    expect([judge(list([])).state, judge(list(cut)).state]).toEqual(['degraded', 'no-quorum']);
  });

  it('is degraded while a fault is active', () => {
    const list = [node('n1', 'L2'), node('n2', 'F2', ['slow:n1>n2']), node('n3', 'F2')];

    expect(judge(list).state).toBe('degraded');
  });
});

describe('cluster health with a learner', () => {
  const following = learner(node('l', 'F2'));

  it('does not count the learner toward the quorum or fault tolerance', () => {
    expect(judge([...nodes('L2'), following])).toEqual({ state: 'healthy', tolerates: 0 });
    expect(judge([...nodes('L2', 'F2', 'F2'), following])).toEqual({
      state: 'healthy',
      tolerates: 1,
    });
    expect(judge([...nodes('L2', 'killed', 'killed'), following])).toMatchObject({
      state: 'no-quorum',
    });
    expect(hasQuorum([...nodes('L2', 'killed', 'killed'), following])).toBe(false);
  });

  it('is degraded if the learner does not follow the leader', () => {
    const lost = learner(node('l', 'C2'));

    expect(judge([...nodes('L2', 'F2', 'F2'), lost])).toEqual({ state: 'degraded', tolerates: 1 });
  });
});

describe('cluster health with a member outside the nodes', () => {
  const other = (word: string, more: Partial<OtherMember> = {}): OtherMember => {
    const { name, raft } = node('n4', word);
    return { id: 'd4', name, peerUrls: [], clientUrls: [], raft, ...more };
  };
  const whole = ['L2', 'F2', 'F2'] as const;

  it.each([
    [whole, other('killed'), 'degraded', 0],
    [whole, other('F2'), 'healthy', 1],
    [whole, other('killed', { learner: true }), 'healthy', 1],
    [['F2', 'F2', 'F2'], other('L2'), 'healthy', 1],
    [['killed', 'L3', 'F3'], other('killed'), 'no-quorum', 0],
    [['killed', 'L3', 'F3'], other('F3'), 'degraded', 0],
    [['stopped', 'stopped', 'stopped'], other('F3'), 'stopped', 0],
  ] as const)(
    'rates %j plus %j as %s, tolerating %i more failures',
    (words, more, state, tolerates) => {
      expect(judge(nodes(...words), [more])).toEqual({ state, tolerates });
    },
  );

  it('counts the member when deciding whether an election can finish', () => {
    const left = { nodes: nodes('killed', 'C3', 'C3') as unknown as NodeStatus[], leader: null };
    const led = { nodes: nodes('F2', 'F2', 'F2') as unknown as NodeStatus[], leader: null };
    const electing = { ...left, state: 'no-quorum' } as const;

    expect(isElecting({ ...electing, otherMembers: [other('killed')] })).toBe(false);
    expect(isElecting({ ...electing, otherMembers: [other('C3')] })).toBe(true);
    expect(isSettled({ ...left, otherMembers: [other('killed')] }, undefined)).toBe(true);
    expect(isSettled({ ...left, otherMembers: [other('C3')] }, undefined)).toBe(false);
    expect(isSettled({ ...led, otherMembers: [other('L2')] }, undefined)).toBe(true);
  });
});

describe('the commit index', () => {
  const at = (name: string, word: string, applied: number, faults: string[] = []): Brief => {
    const made = node(name, word, faults);
    return { ...made, raft: made.raft && { ...made.raft, commit: applied, applied } };
  };

  it('must be applied by every running follower without a fault', () => {
    const [leader, follower] = [at('n1', 'L2', 9), at('n2', 'F2', 9)];

    expect(committedOf([leader, follower, at('n3', 'C9', 40)])).toBe(9);
    expect(haveApplied([leader, follower, at('n3', 'F2', 8)], 9)).toBe(false);
    expect(haveApplied([leader, follower, at('n3', 'F2', 8, ['cut:n1>n3'])], 9)).toBe(true);
    expect(haveApplied([leader, follower, at('n3', 'killed', 0)], 9)).toBe(true);
  });
});

describe('finding the leader and the serving members', () => {
  it('picks the leader with the highest term', () => {
    expect(leaderOf(nodes('L2', 'L3', 'F3'))?.name).toBe('n1');
    expect(leaderOf(nodes('F3', 'F3'))).toBeUndefined();
  });

  it('counts only the leader and followers of the current term as serving', () => {
    expect(servingOf(nodes('L3', 'F3', 'L2', 'C3', 'paused')).map(({ name }) => name)).toEqual([
      'n0',
      'n1',
    ]);
  });
});

describe('whether a cluster has settled', () => {
  const settled = (list: readonly Brief[], lost?: string): boolean =>
    isSettled(
      { nodes: list as unknown as NodeStatus[], leader: leaderOf(list)?.name ?? null },
      lost,
    );

  it('is true once a new leader is elected and the others follow it', () => {
    expect(settled(nodes('killed', 'L3', 'F3'), 'n0')).toBe(true);
    expect(settled(nodes('killed', 'C3', 'C3'), 'n0')).toBe(false);
    expect(settled(nodes('killed', 'L3', 'F2'), 'n0')).toBe(false);
  });

  it('is false while the lost leader still appears to lead', () => {
    expect(settled(nodes('L2', 'F2', 'F2'), 'n0')).toBe(false);
    expect(settled(nodes('L2', 'F2', 'F2'))).toBe(true);
  });

  it('is true when too few members remain to elect a leader', () => {
    expect(settled(nodes('killed', 'killed', 'C3'), 'n0')).toBe(true);
  });

  it('waits for partitioned members to lose the leader, and the others to follow', () => {
    const cut = ['cut:n0>n1', 'cut:n1>n0', 'cut:n0>n2', 'cut:n2>n0'];
    const list = (first: string, second = 'F2'): Brief[] => [
      node('n0', first, cut),
      node('n1', 'L2', cut.slice(0, 2)),
      node('n2', second, cut.slice(2)),
    ];
    const away = (word: string): Brief[] => [
      node('n0', 'L2', ['cut:n0>n1']),
      node('n1', word, ['cut:n0>n1']),
      node('n2', 'F2'),
    ];

    expect(settled(away('F2'))).toBe(false);
    expect(settled(away('C2'))).toBe(true);
    expect(settled(list('C2'))).toBe(true);
    expect(settled(list('C2', 'C2'))).toBe(false);
  });

  it('accepts any role for a member behind a slow or one-way link', () => {
    const slow = [node('n0', 'L2'), node('n1', 'C2', ['slow:n0>n1']), node('n2', 'F2')];
    const unheard = [node('n0', 'L2'), node('n1', 'F2', ['cut:n1>n0']), node('n2', 'F2')];

    expect([settled(slow), settled(unheard)]).toEqual([true, true]);
  });

  it('ignores a stale leader that is partitioned', () => {
    const list = [node('n0', 'L2', ['cut:n0>n1']), node('n1', 'L3'), node('n2', 'F3')];

    expect(settled(list, 'n0')).toBe(true);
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
  ] as const)('for %j in a %s cluster is %s', (words, state, expected) => {
    expect(isElecting({ nodes: nodes(...words), state })).toBe(expected);
  });
});
