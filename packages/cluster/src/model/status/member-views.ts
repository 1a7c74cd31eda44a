// Queries each etcd member once, with a timeout, to build the cluster's status. This covers the
// members on the cluster's nodes, and external members that only appear in the member list.
import type { Clock } from '@corral/kit';
import type { Member, RaftAnswer, RaisedAlarm, StoreAdapter } from '../ask-stores/store-adapter.js';
import type { NodePlan } from '../plan/cluster-plan.js';
import type { Alarm, NodeStatus, OtherMember } from './status.js';

export type MemberView = Pick<
  NodeStatus,
  'raft' | 'memberId' | 'slowToAnswer' | 'waitsForQuorum'
> & {
  readonly alarms?: readonly RaisedAlarm[];
};

/** The view of a node that was not queried, or is not a member. */
export const noView: MemberView = { raft: null, memberId: null };

type AskedStore = Pick<StoreAdapter, 'members' | 'learners' | 'raft' | 'peerUrlOf'>;
type Asked = Pick<
  NodeStatus,
  'clientUrls' | 'memberId' | 'raft' | 'slowToAnswer' | 'waitsForQuorum'
>;

/** The same timeout as for a node's status request. */
const listLimitMs = 1_000;

export class MemberViews {
  readonly #clock: Clock;
  readonly #store: AskedStore;
  /** The last status that each member reported, by node name. */
  readonly #last = new Map<string, RaftAnswer>();
  /**
   * The member IDs that nodes have reported. They identify a node that is down now, whose peer URL
   * may not match its address.
   */
  readonly #own = new Set<string>();

  constructor(clock: Clock, store: AskedStore) {
    this.#clock = clock;
    this.#store = store;
  }

  /**
   * Queries the members at `urls`. Both maps are keyed by node name. A member that times out is
   * marked as slow, not as down, and its followers' responses show whether it is the leader.
   */
  async ask(urls: ReadonlyMap<string, string>): Promise<ReadonlyMap<string, MemberView>> {
    const said = await Promise.all(
      [...urls].map(
        async ([node, url]) => [node, await this.#store.raft(url, this.#clock)] as const,
      ),
    );
    const answers = said.flatMap(([, answer]) => (typeof answer === 'string' ? [] : [answer]));
    return new Map(
      said.map(([node, answer]): [string, MemberView] => {
        if (answer === 'none') return [node, noView];
        const last = this.#last.get(node);
        if (answer === 'late') return [node, viewOfSlow(last, answers)];
        this.#last.set(node, answer);
        const { memberId, role, term, commit, applied, learner, waitsForQuorum, alarms } = answer;
        const more = learner === true ? { learner } : {};
        return [
          node,
          {
            memberId,
            raft: { role, term, commit, applied, ...more },
            ...(waitsForQuorum && { waitsForQuorum }),
            ...(alarms && { alarms }),
          },
        ];
      }),
    );
  }

  /** Returns the members that do not run on a node of this cluster. The list is empty while no node responds. */
  async findOthers(
    plans: readonly NodePlan[],
    nodes: readonly Asked[],
  ): Promise<readonly OtherMember[]> {
    for (const { memberId } of nodes) if (memberId !== null) this.#own.add(memberId);
    const url = newestOf(nodes)?.clientUrls[0];
    if (url === undefined) return [];
    const list = await this.#store.members(url, listLimitMs);
    if (list?.kind !== 'done') return [];
    const others = list.value.filter(
      (member) =>
        !this.#own.has(member.id) && !plans.some((plan) => isMemberOf(plan, member, this.#store)),
    );
    if (others.length === 0) return [];
    const [learners, answers] = await Promise.all([
      this.#store.learners(url, listLimitMs),
      Promise.all(others.map((member) => this.#askOther(member))),
    ]);
    return others.map((member, i) => ({
      ...member,
      ...(learners.includes(member.id) ? { learner: true } : {}),
      raft: answers[i] ?? null,
    }));
  }

  /**
   * Checks the ID in the response, because an address such as localhost may lead to a different
   * server from here.
   */
  async #askOther({ id, clientUrls }: Member): Promise<OtherMember['raft']> {
    const url = clientUrls.find((one) => one.startsWith('http://')) ?? clientUrls[0];
    if (url === undefined) return null;
    const answer = await this.#store.raft(url, this.#clock).catch(() => 'none' as const);
    if (typeof answer === 'string' || answer.memberId !== id) return null;
    return { role: answer.role, term: answer.term };
  }
}

/**
 * Returns the alarms according to the member with the highest applied index. A partitioned member
 * may still report alarms that have been cleared.
 */
export function alarmsIn(views: ReadonlyMap<string, MemberView>): readonly Alarm[] {
  const [newest] = [...views.values()]
    .filter(({ raft, slowToAnswer }) => raft !== null && slowToAnswer !== true)
    .sort((a, b) => (b.raft?.applied ?? 0) - (a.raft?.applied ?? 0));
  return (newest?.alarms ?? []).map(({ alarm, memberId }) => {
    const [node = null] = [...views].find(([, view]) => view.memberId === memberId) ?? [];
    return { alarm, memberId, node };
  });
}

/**
 * A slow member is taken to be the leader if others follow it, because followers get heartbeats
 * many times a second. Its last applied index is still valid as a lower bound.
 */
function viewOfSlow(last: RaftAnswer | undefined, answers: readonly RaftAnswer[]): MemberView {
  const memberId = last?.memberId ?? null;
  const followers = answers.filter(
    ({ role, leaderId }) => role === 'follower' && leaderId === memberId,
  );
  if (last === undefined || followers.length === 0) {
    return { memberId, raft: null, slowToAnswer: true };
  }
  const term = Math.max(...followers.map((one) => one.term));
  const commit = Math.max(last.commit, ...followers.map((one) => one.commit));
  return {
    memberId,
    raft: { role: 'leader', term, commit, applied: last.applied },
    slowToAnswer: true,
  };
}

/** Whether one of the member's peer URLs refers to this node. */
export function isMemberOf(
  node: NodePlan,
  { peerUrls }: Pick<Member, 'peerUrls'>,
  store: Pick<StoreAdapter, 'peerUrlOf'>,
): boolean {
  return peerUrls.some(
    (url) => url === store.peerUrlOf(node) || url.includes(`//${node.address}:`),
  );
}

/** The responsive node with the highest applied index has the most recent member list. */
function newestOf(nodes: readonly Asked[]): Asked | undefined {
  const answering = nodes.filter(
    ({ raft, slowToAnswer, waitsForQuorum }) => raft !== null && !slowToAnswer && !waitsForQuorum,
  );
  return answering.sort((a, b) => (b.raft?.applied ?? 0) - (a.raft?.applied ?? 0))[0];
}
