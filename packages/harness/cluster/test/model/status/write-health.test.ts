// Tests the states in which every member responds, but writes fail or the node list is misleading.
import { describe, expect, it } from 'vitest';
import {
  assessHealth,
  hasConnectedLeader,
  stoppedStatus,
} from '../../../src/model/status/status.js';
import type { ClusterStatus, NodeStatus } from '../../../src/model/status/status.js';
import { resolveTarget } from '../../../src/model/status/targets.js';
import { describeVerdict } from '../../../src/model/status/verdict.js';
import { nodeStatus } from '../../support/node-status.js';
import { testPlan } from '../../support/plan.js';

/** n1 is the leader, and the other nodes follow it. */
function createStatus(...overrides: readonly Partial<NodeStatus>[]): ClusterStatus {
  const nodes = overrides.map((override, i) => {
    const raft = { role: i === 0 ? 'leader' : 'follower', term: 3, commit: 1, applied: 1 } as const;
    return nodeStatus(`n${i + 1}`, { raft, ...override });
  });
  return { ...stoppedStatus(testPlan()), ...assessHealth(nodes), leader: 'n1', nodes };
}

function headline(status: ClusterStatus): string {
  const { title, words } = describeVerdict({ status, faults: [], wallTime: 0 });
  return `${title} ${words}`;
}

describe('a disk problem', () => {
  const full = { disk: { problem: 'full', path: '/data/x', mount: '/data' } } as const;

  it('on one member uses up the tolerance', () => {
    const status = createStatus({}, { disk: { problem: 'stalled', path: '/data/x' } }, {});

    expect(status).toMatchObject({ state: 'degraded', tolerates: 0 });
    expect(headline(status)).toBe(
      'DEGRADED the disk of n2 is stalled · 2 of 3 central nodes · one more failure loses quorum',
    );
  });

  it('on a majority means that writes fail', () => {
    expect(headline(createStatus({}, full, full))).toBe(
      'DEGRADED the disk of n2 n3 is full · writes fail, or are about to',
    );
  });
});

it('does not trust a leader that its followers cannot respond to', () => {
  const [fromN2, fromN3] = ['cut:n2>n1', 'cut:n3>n1'];
  const status = createStatus(
    { faults: [fromN2, fromN3] },
    { faults: [fromN2] },
    { faults: [fromN3] },
  );

  expect(status.tolerates).toBe(0);
  expect(hasConnectedLeader(status)).toBe(false);
  expect(headline(status)).toContain('the leader cannot reach a majority');
});

describe('a node that does not vote', () => {
  it.each<Partial<NodeStatus>>([
    { removed: true, raft: null, state: 'killed' },
    { learner: true, raft: null, state: 'killed' },
  ])('is not needed for a majority: %o', (override) => {
    expect(createStatus({}, override, override).state).not.toBe('no-quorum');
  });

  it('is never the target "follower"', () => {
    const raft = { role: 'follower', term: 3, commit: 1, applied: 1, learner: true } as const;

    expect(resolveTarget(createStatus({}, { raft }, {}), 'follower').name).toBe('n3');
  });

  it('is never the target "any" once it was removed', () => {
    expect(resolveTarget(createStatus({ removed: true, raft: null }, {}), 'any').name).toBe('n2');
  });
});
