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

describe('the verdict', () => {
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
  ] as const)('%j is %s and can lose %i', (words, state, tolerates) => {
    expect(judge(nodes(...words))).toEqual({ state, tolerates });
  });

  it('counts nobody as slow who is cut off from all others', () => {
    const cut = ['cut:n1>n2', 'cut:n3>n1'];
    const list = (faults: readonly string[]): Brief[] => [
      node('n1', 'slow', faults),
      node('n2', 'slow', faults.slice(0, 1)),
      node('n3', 'killed', faults.slice(1)),
    ];

    expect([judge(list([])).state, judge(list(cut)).state]).toEqual(['degraded', 'no-quorum']);
  });

  it('is not healthy while a fault is in force', () => {
    const list = [node('n1', 'L2'), node('n2', 'F2', ['slow:n1>n2']), node('n3', 'F2')];

    expect(judge(list).state).toBe('degraded');
  });
});

describe('a learner', () => {
  const following = learner(node('l', 'F2'));

  it('is no voter: it bears no loss, and hides none', () => {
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

  it('has to follow in a cluster that is healthy', () => {
    const lost = learner(node('l', 'C2'));

    expect(judge([...nodes('L2', 'F2', 'F2'), lost])).toEqual({ state: 'degraded', tolerates: 1 });
  });
});

describe('a member that is no node', () => {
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
    'votes as well: %j and %j are %s and can lose %i',
    (words, more, state, tolerates) => {
      expect(judge(nodes(...words), [more])).toEqual({ state, tolerates });
    },
  );

  it('counts when a leader is waited for', () => {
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

describe('what is committed', () => {
  const at = (name: string, word: string, applied: number, faults: string[] = []): Brief => {
    const made = node(name, word, faults);
    return { ...made, raft: made.raft && { ...made.raft, commit: applied, applied } };
  };

  it('has to be with all who follow and are not hampered', () => {
    const [leader, follower] = [at('n1', 'L2', 9), at('n2', 'F2', 9)];

    expect(committedOf([leader, follower, at('n3', 'C9', 40)])).toBe(9);
    expect(haveApplied([leader, follower, at('n3', 'F2', 8)], 9)).toBe(false);
    expect(haveApplied([leader, follower, at('n3', 'F2', 8, ['cut:n1>n3'])], 9)).toBe(true);
    expect(haveApplied([leader, follower, at('n3', 'killed', 0)], 9)).toBe(true);
  });
});

describe('who leads and who serves', () => {
  it('is the leader of the highest term; an older one does not know yet', () => {
    expect(leaderOf(nodes('L2', 'L3', 'F3'))?.name).toBe('n1');
    expect(leaderOf(nodes('F3', 'F3'))).toBeUndefined();
  });

  it('counts those who follow in the same term', () => {
    expect(servingOf(nodes('L3', 'F3', 'L2', 'C3', 'paused')).map(({ name }) => name)).toEqual([
      'n0',
      'n1',
    ]);
  });
});

describe('a cluster has settled', () => {
  const settled = (list: readonly Brief[], lost?: string): boolean =>
    isSettled(
      { nodes: list as unknown as NodeStatus[], leader: leaderOf(list)?.name ?? null },
      lost,
    );

  it('when somebody else leads and the others follow', () => {
    expect(settled(nodes('killed', 'L3', 'F3'), 'n0')).toBe(true);
    expect(settled(nodes('killed', 'C3', 'C3'), 'n0')).toBe(false);
    expect(settled(nodes('killed', 'L3', 'F2'), 'n0')).toBe(false);
  });

  it('not while the lost leader is taken for one', () => {
    expect(settled(nodes('L2', 'F2', 'F2'), 'n0')).toBe(false);
    expect(settled(nodes('L2', 'F2', 'F2'))).toBe(true);
  });

  it('when too few are left for a leader', () => {
    expect(settled(nodes('killed', 'killed', 'C3'), 'n0')).toBe(true);
  });

  it('when those who do not hear the leader have noticed, and the others follow', () => {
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

  it('with whatever a slow or one-way link makes of a node', () => {
    const slow = [node('n0', 'L2'), node('n1', 'C2', ['slow:n0>n1']), node('n2', 'F2')];
    const unheard = [node('n0', 'L2'), node('n1', 'F2', ['cut:n1>n0']), node('n2', 'F2')];

    expect([settled(slow), settled(unheard)]).toEqual([true, true]);
  });

  it('without those that are cut off', () => {
    const list = [node('n0', 'L2', ['cut:n0>n1']), node('n1', 'L3'), node('n2', 'F3')];

    expect(settled(list, 'n0')).toBe(true);
  });
});

describe('an election is under way', () => {
  it.each([
    [['C3', 'F2', 'F2'], 'no-quorum', true],
    [['C3', 'C3', 'killed'], 'no-quorum', true],
    [['C3', 'running', 'killed'], 'no-quorum', true],
    [['slow', 'F2', 'F2'], 'degraded', true],
    [['l2', 'F2', 'slow'], 'degraded', false],
    [['C3', 'killed', 'killed'], 'no-quorum', false],
    [['C3', 'paused', 'killed', 'worker'], 'no-quorum', false],
    [['L2', 'F2', 'F2'], 'healthy', false],
  ] as const)('%j of a cluster that is %s: %s', (words, state, expected) => {
    expect(isElecting({ nodes: nodes(...words), state })).toBe(expected);
  });
});
