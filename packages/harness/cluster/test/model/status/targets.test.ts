// Tests how node names and roles on the command line are resolved, and how a cluster is compared
// with a requested spec.
import { describe, expect, it } from 'vitest';
import { listDifferences } from '../../../src/model/planner/differences.js';
import { makePlan } from '../../../src/model/planner/plan.js';
import type { ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { stoppedStatus } from '../../../src/model/status/status.js';
import type { ClusterStatus, NodeStatus } from '../../../src/model/status/status.js';
import { nodeStatus } from '../../support/node-status.js';
import { testPlan } from '../../support/plan.js';
import { resolveTarget, resolveTargets } from '../../../src/model/status/targets.js';

const planInputs = { number: 7, discoveryPort: 4000, token: 't', createdAt: '' };
const spec: ClusterSpec = {
  name: 'demo',
  central: 3,
  workers: 2,
  cloudConfigs: {},
  ignoreUnknown: false,
};
const { plan } = makePlan(spec, planInputs);

function runningStatus(leader: string | null): ClusterStatus {
  const raft = { role: 'follower', term: 2, commit: 5, applied: 5 } as const;
  const nodes = stoppedStatus(plan).nodes.map((node): NodeStatus => ({
    ...node,
    state: 'running',
    raft: node.role === 'worker' ? null : raft,
  }));
  return {
    ...stoppedStatus(plan),
    state: leader === null ? 'no-quorum' : 'healthy',
    nodes,
    leader,
  };
}

describe('resolving a node target', () => {
  it.each([
    ['n2', 'n2'],
    ['leader', 'n1'],
    ['follower', 'n2'],
    ['worker', 'w1'],
    ['any', 'n1'],
    ['w2', 'w2'],
  ])('resolves the target `%s` to the node `%s`', (target, name) => {
    expect(resolveTarget(runningStatus('n1'), target).name).toBe(name);
  });

  it('prefers a follower without faults', () => {
    const status = runningStatus('n1');
    const withFaultsOn = (names: readonly string[]) =>
      status.nodes.map((node) => ({ ...node, faults: names.includes(node.name) ? ['cut'] : [] }));

    expect(resolveTarget({ ...status, nodes: withFaultsOn(['n2']) }, 'follower').name).toBe('n3');
    expect(resolveTarget({ ...status, nodes: withFaultsOn(['n2', 'n3']) }, 'follower').name).toBe(
      'n2',
    );
  });

  it('accepts a slow member as a follower if the leader is known', () => {
    const status = runningStatus('n1');
    const nodes = status.nodes.map((node) =>
      node.role === 'central' ? { ...node, raft: null, slowToAnswer: true as const } : node,
    );

    expect(resolveTarget({ ...status, nodes }, 'follower').name).toBe('n2');
    expect(() => resolveTarget({ ...status, nodes, leader: null }, 'follower')).toThrow(
      'There is currently no follower in "demo".',
    );
  });

  it('accepts a unique name prefix and rejects an ambiguous one', () => {
    const status = runningStatus('n1');
    const nodes = status.nodes.map((node) =>
      node.name === 'n3' ? { ...node, name: 'core-01' } : node,
    );

    expect(resolveTarget({ ...status, nodes }, 'core').name).toBe('core-01');
    expect(() => resolveTarget(status, 'n')).toThrow('No node "n" in "demo"');
    expect(() => resolveTarget(status, 'n1,n2')).toThrow('Specify a single node here.');
  });

  it('rejects a role that no node currently has', () => {
    expect(() => resolveTarget(runningStatus(null), 'leader')).toThrow(
      'There is currently no leader in "demo". Nodes: n1 n2 n3 w1 w2; roles: leader(none)',
    );
  });
});

describe('comparing a spec with a plan', () => {
  it('finds no differences for the original spec', () => {
    expect(listDifferences(spec, plan)).toEqual([]);
  });

  it('lists changed node counts and cloud-configs', () => {
    const worker = { file: 'mine.yaml', text: '#cloud-config\n' };

    expect(listDifferences({ ...spec, central: 5, cloudConfigs: { worker } }, plan)).toEqual([
      'central: 3 -> 5',
      'worker cloud-config: built-in worker.yaml -> mine.yaml',
    ]);
  });
});

describe('resolveTargets', () => {
  const raft = (role: 'leader' | 'follower') => ({
    raft: { role, term: 2, commit: 1, applied: 1 },
  });
  const resolve = (list: string, lastName = 'w1'): string => {
    const nodes = [
      nodeStatus('n1', raft('follower')),
      nodeStatus('n2', raft('leader')),
      nodeStatus('n3', raft('follower')),
      nodeStatus('n4', { removed: true, raft: null }),
      nodeStatus(lastName, { role: 'worker', raft: null }),
    ];
    const cluster = {
      ...stoppedStatus(testPlan()),
      state: 'healthy',
      leader: 'n2',
      nodes,
    } as const;
    return resolveTargets(cluster, list)
      .map(({ name }) => name)
      .join(' ');
  };

  it.each([
    ['n3,leader', 'n2 n3'],
    ['n2,leader', 'n2'],
    ['follower,n1', 'n1 n3'],
    ['follower,follower', 'n1 n3'],
    ['all', 'n1 n2 n3 w1'],
  ])('resolves %s to %s', (list, names) => {
    expect(resolve(list)).toBe(names);
  });

  it('prefers a node that is named "all"', () => {
    expect(resolve('all', 'all')).toBe('all');
  });

  it.each([
    ['n1,n9', 'No node "n9"'],
    ['n1,', 'is not a list of nodes'],
    ['worker,worker', 'more nodes with the role worker'],
  ])('rejects %s', (list, message) => {
    expect(() => resolve(list)).toThrow(message);
  });
});
