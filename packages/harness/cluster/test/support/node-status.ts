// Builds a `NodeStatus`. By default it is a running central node without a leader.
import type { NodeStatus } from '../../src/model/status/status.js';

export function nodeStatus(name: string, overrides: Partial<NodeStatus> = {}): NodeStatus {
  return {
    name,
    role: 'central',
    state: 'running',
    address: '127.7.0.1',
    clientUrls: [],
    peerUrls: [],
    memberId: null,
    pid: 1,
    container: null,
    hostname: name,
    root: null,
    raft: { role: 'candidate', term: 3, commit: 1, applied: 1 },
    units: [],
    faults: [],
    dev: {},
    ...overrides,
  };
}
