// Relates etcd's member list to the cluster's nodes. The two differ once a user has added or removed
// members with etcdctl. Does no I/O.
import type { ClusterPlan, NodePlan } from '../plan/cluster-plan.js';
import type { Member, StoreAdapter } from '../store-adapters/store-adapter.js';
import { isCentral } from './status.js';
import type { NodeStatus, OtherMember } from './status.js';

export type ListedMember = Omit<OtherMember, 'raft'>;

type NodeMembership = Pick<NodeStatus, 'learner' | 'removed' | 'unstarted'> & {
  readonly id?: string;
  /**
   * Set if the node's data belongs to a different etcd cluster than the member list does, for example after
   * another node was restored from a backup. The node does not count as a member. Unlike a removed member, it
   * can still start, and its etcd cluster may come back.
   */
  readonly isForeign?: true;
};

/**
 * etcd's member list, matched to the cluster's nodes. It is saved in the cluster's directory, because the next
 * start must know which nodes can no longer join.
 */
export type Membership = {
  /** The membership of each node, by node name. A node that has never appeared in the member list has no entry. */
  readonly nodes: Readonly<Record<string, NodeMembership>>;
  /** The members that do not run on a node of the cluster. */
  readonly others: readonly ListedMember[];
};

export const unknownMembership: Membership = { nodes: {}, others: [] };

type CentralNode = Pick<NodeStatus, 'memberId' | 'peerUrls' | 'raft'> & {
  readonly plan: NodePlan;
};

/**
 * Finds each node's member in `list`. A node counts as removed only if it had a member before,
 * because a member that advertises a custom host name cannot be recognized until it has responded.
 */
export function matchMembers(
  previous: Membership,
  list: readonly ListedMember[],
  nodes: readonly CentralNode[],
  store: Pick<StoreAdapter, 'getPeerUrl'>,
): Membership {
  // Treat a list without any of the known members as the list of another etcd cluster. A node that is missing
  // from such a list is not marked as removed.
  const knownIds = listMemberIds(previous);
  const isOtherCluster = knownIds.length > 0 && !list.some(({ id }) => knownIds.includes(id));
  const entries = nodes.flatMap((node): [string, NodeMembership][] => {
    const { plan, memberId, peerUrls, raft } = node;
    const before = previous.nodes[plan.name];
    const listed = list.find(({ id }) => id === memberId);
    const leadsOtherCluster =
      listed === undefined &&
      raft?.role === 'leader' &&
      memberId !== before?.id &&
      !before?.removed;
    if (leadsOtherCluster) return [[plan.name, { isForeign: true }]];
    const ownUrls = [store.getPeerUrl(plan), ...peerUrls];
    const member =
      listed ??
      list.find(({ id }) => id === before?.id) ??
      list.find((candidate) => candidate.peerUrls.some((url) => ownUrls.includes(url))) ??
      (before === undefined || isOtherCluster ? findMemberOfNode(plan, list, store) : undefined);
    if (member !== undefined) {
      const { id, name, learner } = member;
      // An empty name alone does not prove that a member never started. A founding member also has no name
      // until the cluster first has a quorum, but it responds to status requests.
      const isUnstarted = name === '' && raft === null;
      return [
        [plan.name, { id, ...(learner && { learner }), ...(isUnstarted && { unstarted: true }) }],
      ];
    }
    if (before === undefined) return [];
    return [
      [plan.name, isOtherCluster || before.isForeign ? { isForeign: true } : { removed: true }],
    ];
  });
  const others = list.filter(({ id }) => !entries.some(([, entry]) => entry.id === id));
  return { nodes: Object.fromEntries(entries), others };
}

export function listMemberIds({ nodes, others }: Membership): readonly string[] {
  return [...Object.values(nodes), ...others].flatMap(({ id }) => id ?? []);
}

/**
 * Finds the member that runs on `node`. A cloud-config may change the peer port, so the node's address is
 * enough for a match. But a member that was added by hand may have that address too, so an exact peer URL is
 * preferred, and then a member that has started.
 */
export function findMemberOfNode<T extends Pick<Member, 'name' | 'peerUrls'>>(
  node: NodePlan,
  members: readonly T[],
  store: Pick<StoreAdapter, 'getPeerUrl'>,
): T | undefined {
  const hasOwnAddress = node.barePorts === undefined;
  const atAddress = members.filter(
    ({ peerUrls }) => hasOwnAddress && peerUrls.some((url) => url.includes(`//${node.address}:`)),
  );
  return (
    members.find(({ peerUrls }) => peerUrls.includes(store.getPeerUrl(node))) ??
    atAddress.find(({ name }) => name !== '') ??
    atAddress[0]
  );
}

/**
 * Adds the facts from the member list to a node's status. For a removed member, drops the status that the
 * member reports itself, since it may not have learned of its removal yet.
 */
export function withMembership(node: NodeStatus, { nodes }: Membership): NodeStatus {
  if (!isCentral(node)) return node;
  const { id = null, removed, isForeign, learner, unstarted } = nodes[node.name] ?? {};
  if (removed !== true && isForeign !== true)
    return {
      ...node,
      memberId: node.memberId ?? id,
      ...(learner && { learner }),
      ...(unstarted && { unstarted }),
    };
  const {
    slowToAnswer: _slow,
    unreachable: _why,
    waitsForQuorum: _waits,
    disk: _disk,
    damage: _damage,
    ...rest
  } = node;
  return { ...rest, raft: null, removed: true };
}

export function withoutRemovedNodes(plan: ClusterPlan, { nodes }: Membership): ClusterPlan {
  const isListed = ({ name }: NodePlan): boolean =>
    nodes[name]?.removed !== true && nodes[name]?.isForeign !== true;
  return { ...plan, nodes: plan.nodes.filter(isListed) };
}
