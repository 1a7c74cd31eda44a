import { expect, it } from 'vitest';
import type { NodeStatus } from '../../src/model/status/status.js';
import { LeaderTracker } from '../../src/testing/leader-tracker.js';

function leader(name: string, term: number): Pick<NodeStatus, 'name' | 'raft'> {
  return { name, raft: { role: 'leader', term } as NodeStatus['raft'] };
}

it('reports two leaders in one term, but not a deposed leader next to its successor', () => {
  const tracker = new LeaderTracker();

  tracker.record({ nodes: [leader('n1', 2)] });
  tracker.record({ nodes: [leader('n1', 2), leader('n2', 3)] });
  tracker.record({ nodes: [leader('n3', 3)] });

  expect(tracker.termsWithMultipleLeaders).toEqual(['term 3: n2 and n3']);
  expect(tracker.leaderTerms).toHaveLength(3);
});

it('reports a second leader that only its log shows', () => {
  const tracker = new LeaderTracker();
  const elected = (node: string, role: string, term: number) => ({
    node,
    text: JSON.stringify({ msg: 'leader elected', term, role }),
  });

  tracker.record({ nodes: [leader('n1', 2)] });
  tracker.recordLogs([elected('n1', 'leader', 2), elected('n2', 'follower', 2)]);
  expect(tracker.termsWithMultipleLeaders).toEqual([]);

  tracker.recordLogs([elected('n3', 'leader', 2)]);
  expect(tracker.termsWithMultipleLeaders).toEqual(['term 2: n1 and n3']);
});
