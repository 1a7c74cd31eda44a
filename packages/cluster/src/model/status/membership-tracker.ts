// Follows etcd's member list, and queries the members that run on no node. The last known list stays
// in force while no member can provide a newer one.
import type { Clock } from '@corral/kit';
import type { NodePlan } from '../plan/cluster-plan.js';
import type { Member, StoreAdapter } from '../store-adapters/store-adapter.js';
import { readMembership, writeMembership } from './membership-file.js';
import { matchMembers, unknownMembership } from './membership.js';
import type { ListedMember, Membership } from './membership.js';
import type { NodeStatus, OtherMember } from './status.js';

type MemberQueries = Pick<
  StoreAdapter,
  'listMembers' | 'listLearners' | 'getRaftStatus' | 'getPeerUrl'
>;
type QueriedNode = Pick<
  NodeStatus,
  'clientUrls' | 'peerUrls' | 'memberId' | 'raft' | 'slowToAnswer' | 'waitsForQuorum'
> & { readonly plan: NodePlan };

/** The same timeout as for a node's status request. */
const listTimeoutMs = 1_000;

export class MembershipTracker {
  readonly #clock: Clock;
  readonly #store: MemberQueries;
  readonly #file: string | undefined;
  #current: Membership;
  #savedJson: string;
  /** The applied index of the node that provided the current list. */
  #listIndex = 0;

  /** Without the path `file`, the list is kept only in memory. */
  constructor(clock: Clock, store: MemberQueries, file?: string) {
    this.#clock = clock;
    this.#store = store;
    this.#file = file;
    this.#current = file === undefined ? unknownMembership : readMembership(file);
    this.#savedJson = JSON.stringify(this.#current);
  }

  get current(): Membership {
    return this.#current;
  }

  isRemoved(node: string): boolean {
    return this.#current.nodes[node]?.removed === true;
  }

  /** Records a removal that the node's member has reported itself. */
  markRemoved(node: string): void {
    this.#set({ ...this.#current, nodes: { ...this.#current.nodes, [node]: { removed: true } } });
  }

  /** Call this when a node is deleted, because a new node may get its name. */
  forget(node: string): void {
    const { [node]: _forgotten, ...nodes } = this.#current.nodes;
    this.#set({ ...this.#current, nodes });
  }

  /** Reads the member list again, and returns the members that run on none of the central `nodes`. */
  async refresh(nodes: readonly QueriedNode[]): Promise<readonly OtherMember[]> {
    const source = this.#findMostUpToDate(nodes);
    const url = source?.clientUrls[0] ?? (await this.#findRespondingExternal());
    const list = url === undefined ? undefined : await this.#readList(url, nodes);
    if (list !== undefined) {
      this.#listIndex = source?.raft?.applied ?? this.#listIndex;
      this.#set(matchMembers(this.#current, list, nodes, this.#store));
    }
    return Promise.all(
      this.#current.others.map(async (member) => ({
        ...member,
        raft: await this.#queryExternal(member),
      })),
    );
  }

  /**
   * The node with the highest applied index has the most recent list. A node without a leader may
   * have been cut off for long, so its list must not replace a newer one.
   */
  #findMostUpToDate(nodes: readonly QueriedNode[]): QueriedNode | undefined {
    const candidates = nodes.filter(
      ({ plan, raft, slowToAnswer, waitsForQuorum }) =>
        raft !== null &&
        !slowToAnswer &&
        !waitsForQuorum &&
        (raft.applied >= this.#listIndex ||
          (raft.role !== 'candidate' && !this.isRemoved(plan.name))),
    );
    return candidates.sort((a, b) => (b.raft?.applied ?? 0) - (a.raft?.applied ?? 0))[0];
  }

  async #findRespondingExternal(): Promise<string | undefined> {
    const voters = this.#current.others.filter(({ learner }) => learner !== true);
    const responses = await Promise.all(voters.map((member) => this.#queryExternal(member)));
    const index = responses.findIndex((raft) => raft !== null && raft.role !== 'candidate');
    const member = voters[index];
    return member === undefined ? undefined : chooseClientUrl(member);
  }

  async #readList(
    url: string,
    nodes: readonly QueriedNode[],
  ): Promise<readonly ListedMember[] | undefined> {
    const list = await this.#store.listMembers(url, listTimeoutMs);
    if (list?.kind !== 'done') return undefined;
    // Usually every member has already reported that it votes, which saves a request.
    const areAllVoters = list.value.every(({ id }) =>
      nodes.some(({ memberId, raft }) => memberId === id && raft !== null && !raft.learner),
    );
    const learners = areAllVoters ? [] : await this.#store.listLearners(url, listTimeoutMs);
    if (learners === undefined) return undefined;
    return list.value.map((member) =>
      learners.includes(member.id) ? { ...member, learner: true } : member,
    );
  }

  /**
   * Ignores a response with a different member ID, because an advertised address such as localhost
   * may lead to another server from this host.
   */
  async #queryExternal(member: Member): Promise<OtherMember['raft']> {
    const url = chooseClientUrl(member);
    if (url === undefined) return null;
    const response = await this.#store.getRaftStatus(url, this.#clock).catch(() => 'none' as const);
    if (typeof response === 'string' || response.memberId !== member.id) return null;
    return { role: response.role, term: response.term };
  }

  #set(membership: Membership): void {
    this.#current = membership;
    const json = JSON.stringify(membership);
    if (this.#file === undefined || json === this.#savedJson) return;
    try {
      writeMembership(this.#file, membership);
      this.#savedJson = json;
    } catch {
      // The status must also work on a full disk. The next refresh retries the write.
    }
  }
}

function chooseClientUrl({ clientUrls }: Member): string | undefined {
  return clientUrls.find((url) => url.startsWith('http://')) ?? clientUrls[0];
}
