// Computes the effect of faults on a fake cluster: which nodes are up, which can reach each other,
// and which one leads. Does no I/O.
import type { ClusterStatus, Fault, FaultRecord, NodeStatus } from '@corral/cluster';
import { blockedLinks } from '@corral/check/faults';

type ClusterHealth = Pick<ClusterStatus, 'nodes' | 'leader' | 'state' | 'tolerates'>;

export function fakeNode(name: string, role: NodeStatus['role'], index: number): NodeStatus {
  const address = `10.77.1.${index + 11}`;
  const isCentral = role === 'central';
  return {
    name,
    role,
    address,
    hostname: name,
    state: 'running',
    clientUrls: [`http://${address}:2379`],
    peerUrls: isCentral ? [`http://${address}:2380`] : [],
    memberId: isCentral ? String(index + 1).padStart(16, 'a') : null,
    pid: 1_000 + index,
    container: null,
    root: null,
    raft: isCentral
      ? { role: index === 0 ? 'leader' : 'follower', term: 2, commit: 40, applied: 40 }
      : null,
    units: [{ name: 'etcd2.service', state: 'active' }],
    faults: [],
    dev: {},
  };
}

/**
 * Returns the cluster's health under `faults`. The leader stays as long as it can reach a majority.
 * Otherwise the first node that can reach a majority becomes the leader.
 */
export function applyFaults(
  previous: Pick<ClusterStatus, 'nodes' | 'leader'>,
  faults: readonly FaultRecord[],
): ClusterHealth {
  const nodes = previous.nodes.map((node) => withFaults(node, faults));
  const central = nodes.filter(({ role }) => role === 'central');
  const running = central.filter(({ state }) => state === 'running');
  const majority = Math.floor(central.length / 2) + 1;
  const reachablePeers = (member: NodeStatus) =>
    running.filter((other) => canReach(member, other, faults));
  const electable = running.filter((node) => reachablePeers(node).length >= majority);
  const leader = electable.find(({ name }) => name === previous.leader) ?? electable[0];
  const followers = leader === undefined ? [] : reachablePeers(leader);
  const terms = previous.nodes.map(({ raft }) => raft?.term ?? 0);
  const hasNewLeader = leader !== undefined && leader.name !== previous.leader;
  const term = Math.max(...terms) + (hasNewLeader ? 1 : 0);

  const getRaftStatus = (node: NodeStatus): NodeStatus['raft'] => {
    if (!running.includes(node)) return null;
    const role = node === leader ? 'leader' : followers.includes(node) ? 'follower' : 'candidate';
    return { role, term, commit: 40, applied: 40 };
  };
  const isHealthy =
    followers.length === central.length &&
    nodes.every(({ state, faults: labels }) => state === 'running' && labels.length === 0);
  return {
    nodes: nodes.map((node) => ({ ...node, raft: getRaftStatus(node) })),
    leader: leader?.name ?? null,
    state: leader === undefined ? 'no-quorum' : isHealthy ? 'healthy' : 'degraded',
    tolerates: Math.max(0, followers.length - majority),
  };
}

function canReach(member: NodeStatus, other: NodeStatus, faults: readonly FaultRecord[]): boolean {
  const names = [member.name, other.name];
  return !faults
    .flatMap(({ spec }) => blockedLinks(spec))
    .some(({ from, to }) => from !== to && names.includes(from) && names.includes(to));
}

function withFaults(node: NodeStatus, faults: readonly FaultRecord[]): NodeStatus {
  const stateByFault = { kill: 'killed', pause: 'paused', stop: 'stopped' } as const;
  const labels = faults.flatMap(({ spec }) => toFaultLabels(spec, node.name));
  const nodeFault = labels.find((label) => label in stateByFault) as
    | keyof typeof stateByFault
    | undefined;
  const hadNodeFault = node.faults.some((label) => label in stateByFault);
  const state =
    nodeFault !== undefined ? stateByFault[nodeFault] : hadNodeFault ? 'running' : node.state;
  return { ...node, state, faults: [...new Set(labels)] };
}

/** Returns the entries that a fault adds to a node's `faults` list, such as `kill` or `cut:n1>n2`. */
function toFaultLabels(spec: Fault, node: string): readonly string[] {
  if ('node' in spec) return spec.node === node ? [spec.kind] : [];
  if (!('links' in spec)) return [];
  return spec.links
    .filter(({ from, to }) => from === node || to === node)
    .map(({ from, to }) => `${spec.kind}:${from}>${to}`);
}
