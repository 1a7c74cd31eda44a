// Queries each etcd member once, with a timeout, to build the cluster's status. This covers the
// members on the cluster's nodes, and external members that only appear in the member list.
import type { Clock } from '@corral/kit';
import type {
  Member,
  RaftStatus,
  RaisedAlarm,
  StoreAdapter,
} from '../store-adapters/store-adapter.js';
import type { NodePlan } from '../plan/cluster-plan.js';
import type { Alarm, NodeStatus, OtherMember } from './status.js';

export type MemberView = Pick<
  NodeStatus,
  'raft' | 'memberId' | 'slowToAnswer' | 'waitsForQuorum'
> & {
  readonly alarms?: readonly RaisedAlarm[];
};

/** The view of a node that was not queried, or is not a member. */
export const emptyView: MemberView = { raft: null, memberId: null };

type MemberQueries = Pick<
  StoreAdapter,
  'listMembers' | 'listLearners' | 'getRaftStatus' | 'getPeerUrl'
>;
type QueriedNode = Pick<
  NodeStatus,
  'clientUrls' | 'memberId' | 'raft' | 'slowToAnswer' | 'waitsForQuorum'
>;

/** The same timeout as for a node's status request. */
const listTimeoutMs = 1_000;

export class MemberPoller {
  readonly #clock: Clock;
  readonly #store: MemberQueries;
  /** The last status that each member reported, by node name. */
  readonly #lastStatus = new Map<string, RaftStatus>();
  /**
   * The member IDs that nodes have reported so far. They keep a stopped node's member from being
   * mistaken for an external one if its peer URL differs from the node's address.
   */
  readonly #nodeMemberIds = new Set<string>();

  constructor(clock: Clock, store: MemberQueries) {
    this.#clock = clock;
    this.#store = store;
  }

  /**
   * Both maps are keyed by node name. A member that times out is marked as slow, not as down. It is
   * still reported as the leader if other members follow it.
   */
  async query(urls: ReadonlyMap<string, string>): Promise<ReadonlyMap<string, MemberView>> {
    const results = await Promise.all(
      [...urls].map(
        async ([node, url]) => [node, await this.#store.getRaftStatus(url, this.#clock)] as const,
      ),
    );
    const responses = results.flatMap(([, response]) =>
      typeof response === 'string' ? [] : [response],
    );
    return new Map(
      results.map(([node, response]): [string, MemberView] => {
        if (response === 'none') return [node, emptyView];
        const last = this.#lastStatus.get(node);
        if (response === 'late') return [node, inferSlowMemberView(last, responses)];
        this.#lastStatus.set(node, response);
        const { memberId, role, term, commit, applied, learner, waitsForQuorum, alarms } = response;
        const learnerField = learner === true ? { learner } : {};
        return [
          node,
          {
            memberId,
            raft: { role, term, commit, applied, ...learnerField },
            ...(waitsForQuorum && { waitsForQuorum }),
            ...(alarms && { alarms }),
          },
        ];
      }),
    );
  }

  /** Returns the members that do not run on a node of this cluster. The list is empty while no node responds. */
  async findExternalMembers(
    plans: readonly NodePlan[],
    nodes: readonly QueriedNode[],
  ): Promise<readonly OtherMember[]> {
    for (const { memberId } of nodes) if (memberId !== null) this.#nodeMemberIds.add(memberId);
    const url = findMostUpToDate(nodes)?.clientUrls[0];
    if (url === undefined) return [];
    const list = await this.#store.listMembers(url, listTimeoutMs);
    if (list?.kind !== 'done') return [];
    const externalMembers = list.value.filter(
      (member) =>
        !this.#nodeMemberIds.has(member.id) &&
        !plans.some((plan) => isMemberOfNode(plan, member, this.#store)),
    );
    if (externalMembers.length === 0) return [];
    const [learners, responses] = await Promise.all([
      this.#store.listLearners(url, listTimeoutMs),
      Promise.all(externalMembers.map((member) => this.#queryExternal(member))),
    ]);
    return externalMembers.map((member, i) => ({
      ...member,
      ...(learners.includes(member.id) ? { learner: true } : {}),
      raft: responses[i] ?? null,
    }));
  }

  /**
   * Ignores a response with a different member ID, because an advertised address such as localhost
   * may lead to another server from this host.
   */
  async #queryExternal({ id, clientUrls }: Member): Promise<OtherMember['raft']> {
    const url = clientUrls.find((candidate) => candidate.startsWith('http://')) ?? clientUrls[0];
    if (url === undefined) return null;
    const response = await this.#store.getRaftStatus(url, this.#clock).catch(() => 'none' as const);
    if (typeof response === 'string' || response.memberId !== id) return null;
    return { role: response.role, term: response.term };
  }
}

/**
 * Returns the alarms according to the member with the highest applied index. A partitioned member
 * may still report alarms that have been cleared.
 */
export function collectAlarms(views: ReadonlyMap<string, MemberView>): readonly Alarm[] {
  const [newest] = [...views.values()]
    .filter(({ raft, slowToAnswer }) => raft !== null && slowToAnswer !== true)
    .sort((a, b) => (b.raft?.applied ?? 0) - (a.raft?.applied ?? 0));
  return (newest?.alarms ?? []).map(({ alarm, memberId }) => {
    const [node = null] = [...views].find(([, view]) => view.memberId === memberId) ?? [];
    return { alarm, memberId, node };
  });
}

/**
 * A member that did not respond in time counts as the leader if others follow it, since that takes
 * frequent heartbeats. Its last known applied index is kept as a lower bound.
 */
function inferSlowMemberView(
  last: RaftStatus | undefined,
  responses: readonly RaftStatus[],
): MemberView {
  const memberId = last?.memberId ?? null;
  const followers = responses.filter(
    ({ role, leaderId }) => role === 'follower' && leaderId === memberId,
  );
  if (last === undefined || followers.length === 0) {
    return { memberId, raft: null, slowToAnswer: true };
  }
  const term = Math.max(...followers.map((follower) => follower.term));
  const commit = Math.max(last.commit, ...followers.map((follower) => follower.commit));
  return {
    memberId,
    raft: { role: 'leader', term, commit, applied: last.applied },
    slowToAnswer: true,
  };
}

export function isMemberOfNode(
  node: NodePlan,
  { peerUrls }: Pick<Member, 'peerUrls'>,
  store: Pick<StoreAdapter, 'getPeerUrl'>,
): boolean {
  return peerUrls.some(
    (url) => url === store.getPeerUrl(node) || url.includes(`//${node.address}:`),
  );
}

/** The node with the highest applied index has the most recent member list. */
function findMostUpToDate(nodes: readonly QueriedNode[]): QueriedNode | undefined {
  const responsive = nodes.filter(
    ({ raft, slowToAnswer, waitsForQuorum }) => raft !== null && !slowToAnswer && !waitsForQuorum,
  );
  return responsive.sort((a, b) => (b.raft?.applied ?? 0) - (a.raft?.applied ?? 0))[0];
}
