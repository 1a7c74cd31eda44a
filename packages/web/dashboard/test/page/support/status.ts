// Builds a cluster status like the daemon's, for tests of the code that displays it.
import type { ClusterStatus, NodeStatus } from '@corral/cluster';

/** Returns a healthy status in which n1 is the leader in term 7. */
export function createStatus(counts: {
  readonly central: number;
  readonly workers?: number;
}): ClusterStatus {
  const { central, workers = 0 } = counts;
  const nodes = [
    ...Array.from({ length: central }, (_, i) => createNode(`n${i + 1}`, 'central')),
    ...Array.from({ length: workers }, (_, i) => createNode(`w${i + 1}`, 'worker')),
  ];
  return {
    schema: 1,
    name: 'demo',
    runtime: 'process',
    state: 'healthy',
    leader: 'n1',
    tolerates: Math.floor((central - 1) / 2),
    discovery: null,
    nodes,
    timings: { total: 0, steps: [] },
  };
}

function createNode(name: string, role: NodeStatus['role']): NodeStatus {
  const raftRole = name === 'n1' ? 'leader' : 'follower';
  return {
    name,
    role,
    state: 'running',
    address: '',
    clientUrls: [],
    peerUrls: [],
    memberId: null,
    pid: 1,
    container: null,
    hostname: name,
    root: null,
    units: [],
    faults: [],
    dev: {},
    raft: role === 'central' ? { role: raftRole, term: 7, commit: 1_234, applied: 1_234 } : null,
  };
}
