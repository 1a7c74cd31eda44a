// Asks the members of a store for the status of a cluster, each once and with a time limit: those of its nodes, and
// those that run on no node, which a list of members tells.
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

/** One that is not asked, or is no member. */
export const noView: MemberView = { raft: null, memberId: null };

type AskedStore = Pick<StoreAdapter, 'members' | 'learners' | 'raft' | 'peerUrlOf'>;
type Asked = Pick<
  NodeStatus,
  'clientUrls' | 'memberId' | 'raft' | 'slowToAnswer' | 'waitsForQuorum'
>;

/** As long as a node has for its answer. */
const listLimitMs = 1_000;

export class MemberViews {
  readonly #clock: Clock;
  readonly #store: AskedStore;
  /** By node: the last that it said. */
  readonly #last = new Map<string, RaftAnswer>();
  /** Ids that nodes have said to be theirs: one that is down now may have an address of its own choice. */
  readonly #own = new Set<string>();

  constructor(clock: Clock, store: AskedStore) {
    this.#clock = clock;
    this.#store = store;
  }

  /**
   * By node; `urls` likewise. A member without an answer in time is called slow, not gone; that it leads is then taken
   * from those who follow it.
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

  /** Members that run on no node of the cluster. None while no node answers: nobody tells then. */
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

  /** Another server may listen at an address that only means something elsewhere, such as localhost. */
  async #askOther({ id, clientUrls }: Member): Promise<OtherMember['raft']> {
    const url = clientUrls.find((one) => one.startsWith('http://')) ?? clientUrls[0];
    if (url === undefined) return null;
    const answer = await this.#store.raft(url, this.#clock).catch(() => 'none' as const);
    if (typeof answer === 'string' || answer.memberId !== id) return null;
    return { role: answer.role, term: answer.term };
  }
}

/** As the member knows them that has applied the most: one that is cut off remembers alarms that are over. */
export function alarmsIn(views: ReadonlyMap<string, MemberView>): readonly Alarm[] {
  const [newest] = [...views.values()]
    .filter(({ raft, slowToAnswer }) => raft !== null && slowToAnswer !== true)
    .sort((a, b) => (b.raft?.applied ?? 0) - (a.raft?.applied ?? 0));
  return (newest?.alarms ?? []).map(({ alarm, memberId }) => {
    const [node = null] = [...views].find(([, view]) => view.memberId === memberId) ?? [];
    return { alarm, memberId, node };
  });
}

/** Followers hear their leader many times a second; what it had applied once it still has. */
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

/** Whether a member is known by the address of this node. */
export function isMemberOf(
  node: NodePlan,
  { peerUrls }: Pick<Member, 'peerUrls'>,
  store: Pick<StoreAdapter, 'peerUrlOf'>,
): boolean {
  return peerUrls.some(
    (url) => url === store.peerUrlOf(node) || url.includes(`//${node.address}:`),
  );
}

/** The node that has applied the most has the newest list. */
function newestOf(nodes: readonly Asked[]): Asked | undefined {
  const answering = nodes.filter(
    ({ raft, slowToAnswer, waitsForQuorum }) => raft !== null && !slowToAnswer && !waitsForQuorum,
  );
  return answering.sort((a, b) => (b.raft?.applied ?? 0) - (a.raft?.applied ?? 0))[0];
}
