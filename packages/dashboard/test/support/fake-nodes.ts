// Computes the effect of faults on a fake cluster: which nodes are up, which can reach each other,
// and which one leads. Pure.
import type { ClusterStatus, Fault, FaultRecord, NodeStatus } from '@corral/cluster';
import { blockedLinks } from '@corral/trials/faults';

type Verdict = Pick<ClusterStatus, 'nodes' | 'leader' | 'state' | 'tolerates'>;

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
 * The leader stays as long as it can reach a majority. Otherwise the first node that can reach a
 * majority takes over.
 */
export function settledNodes(
  before: Pick<ClusterStatus, 'nodes' | 'leader'>,
  faults: readonly FaultRecord[],
): Verdict {
  const nodes = before.nodes.map((node) => withFaults(node, faults));
  const central = nodes.filter(({ role }) => role === 'central');
  const up = central.filter(({ state }) => state === 'running');
  const majority = Math.floor(central.length / 2) + 1;
  const heardBy = (one: NodeStatus) => up.filter((other) => hears(one, other, faults));
  const able = up.filter((node) => heardBy(node).length >= majority);
  const leader = able.find(({ name }) => name === before.leader) ?? able[0];
  const followers = leader === undefined ? [] : heardBy(leader);
  const terms = before.nodes.map(({ raft }) => raft?.term ?? 0);
  const hasNew = leader !== undefined && leader.name !== before.leader;
  const term = Math.max(...terms) + (hasNew ? 1 : 0);

  const raftOf = (node: NodeStatus): NodeStatus['raft'] => {
    if (!up.includes(node)) return null;
    const role = node === leader ? 'leader' : followers.includes(node) ? 'follower' : 'candidate';
    return { role, term, commit: 40, applied: 40 };
  };
  const isWhole =
    followers.length === central.length &&
    nodes.every(({ state, faults: words }) => state === 'running' && words.length === 0);
  return {
    nodes: nodes.map((node) => ({ ...node, raft: raftOf(node) })),
    leader: leader?.name ?? null,
    state: leader === undefined ? 'no-quorum' : isWhole ? 'healthy' : 'degraded',
    tolerates: Math.max(0, followers.length - majority),
  };
}

function hears(one: NodeStatus, other: NodeStatus, faults: readonly FaultRecord[]): boolean {
  const pair = [one.name, other.name];
  return !faults
    .flatMap(({ spec }) => blockedLinks(spec))
    .some(({ from, to }) => from !== to && pair.includes(from) && pair.includes(to));
}

function withFaults(node: NodeStatus, faults: readonly FaultRecord[]): NodeStatus {
  const ends = { kill: 'killed', pause: 'paused', stop: 'stopped' } as const;
  const words = faults.flatMap(({ spec }) => wordsOf(spec, node.name));
  const end = words.find((word) => word in ends) as keyof typeof ends | undefined;
  const wasEnded = node.faults.some((word) => word in ends);
  const state = end !== undefined ? ends[end] : wasEnded ? 'running' : node.state;
  return { ...node, state, faults: [...new Set(words)] };
}

/** Returns the labels under which a node's status lists the fault. */
function wordsOf(spec: Fault, node: string): readonly string[] {
  if ('node' in spec) return spec.node === node ? [spec.kind] : [];
  if (!('links' in spec)) return [];
  return spec.links
    .filter(({ from, to }) => from === node || to === node)
    .map(({ from, to }) => `${spec.kind}:${from}>${to}`);
}
