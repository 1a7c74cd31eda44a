// Tracks etcd's member list, and queries the members that do not run on a node of the cluster. The last known
// list is used as long as no member can provide a newer one.
import { notObserved } from '@corral/kit';
import type { Clock, MissingObservation } from '@corral/kit';
import type { NodePlan } from '../plan/cluster-plan.js';
import type { Member, RaftStatus, StoreAdapter } from '../store-adapters/store-adapter.js';
import { readMembership, writeMembership } from './membership-file.js';
import { listMemberIds, matchMembers, unknownMembership } from './membership.js';
import type { ListedMember, Membership } from './membership.js';
import { hasQuorum, servingMembers } from './status.js';
import type { NodeStatus, OtherMember } from './status.js';

type MemberQueries = Pick<
  StoreAdapter,
  'listMembers' | 'listLearners' | 'getRaftStatus' | 'getPeerUrl'
>;
type QueriedNode = Pick<
  NodeStatus,
  'clientUrls' | 'peerUrls' | 'memberId' | 'raft' | 'slowToAnswer' | 'waitsForQuorum'
> & { readonly plan: NodePlan };
/** A member from which the member list may be read, whether or not it runs on a node. */
type MemberListSource = Pick<
  NodeStatus,
  'role' | 'state' | 'memberId' | 'raft' | 'slowToAnswer' | 'waitsForQuorum' | 'removed' | 'learner'
> & { readonly url: string | undefined };

/**
 * Why the member list could not be read. `isPermanent` means that a retry would not help, for example because
 * the list needs a password.
 */
export type MissingMemberList = MissingObservation & { readonly isPermanent?: boolean };

type RefreshOptions = {
  /** Skips the request if the member that provided the last list has applied nothing since. */
  readonly allowCached?: boolean;
  readonly onMissingList?: (missing: MissingMemberList) => void;
};

/** The timeout for reading the member list, which is the same as for a node's status request. */
const listTimeoutMs = 1_000;

export class MembershipTracker {
  readonly #clock: Clock;
  readonly #store: MemberQueries;
  readonly #file: string | undefined;
  #current: Membership;
  #savedJson: string;
  /** The applied index of the member that provided the current list. */
  #listIndex = 0;
  #lastRead: { readonly version: string; readonly list: readonly ListedMember[] } | undefined;

  /** `file` is the path at which the member list is saved. Without it, the list is kept only in memory. */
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

  /** Whether the node's member was removed, or belongs to another cluster. */
  isUnlisted(node: string): boolean {
    return this.isRemoved(node) || this.#current.nodes[node]?.isForeign === true;
  }

  /** Records a removal that the node's member has reported itself. */
  markRemoved(node: string): void {
    this.#set({ ...this.#current, nodes: { ...this.#current.nodes, [node]: { removed: true } } });
  }

  /**
   * Drops what is known about the node's member. Call this when a node is deleted, because a new node may get
   * its name.
   */
  forget(node: string): void {
    const { [node]: _forgotten, ...nodes } = this.#current.nodes;
    this.#set({ ...this.#current, nodes });
  }

  /**
   * Reads the member list again, and returns the members that run on none of the central `nodes`. If
   * the list cannot be read, calls `onMissingList`, and uses the last known list.
   */
  async refresh(
    nodes: readonly QueriedNode[],
    { allowCached = false, onMissingList }: RefreshOptions = {},
  ): Promise<readonly OtherMember[]> {
    const missing = await this.#updateList(nodes, allowCached);
    if (missing !== undefined) onMissingList?.(missing);
    return Promise.all(
      this.#current.others.map(async (member) => {
        const raft = await this.#queryExternal(member);
        return { ...member, raft: raft && { role: raft.role, term: raft.term } };
      }),
    );
  }

  async #updateList(
    nodes: readonly QueriedNode[],
    allowCached: boolean,
  ): Promise<MissingMemberList | undefined> {
    const indexBefore = this.#listIndex;
    const source = await this.#findSource(nodes);
    if (source?.url === undefined) return notObserved('no member has a current list');
    const index = appliedIndexOf(source);
    const version = [source.memberId, source.raft?.term, index].join();
    // An index of 0 means that the member does not report one.
    const cached = allowCached && index > 0 ? this.#lastRead : undefined;
    const list =
      cached?.version === version ? cached.list : await this.#readList(source.url, nodes);
    if ('reason' in list) return list;
    this.#lastRead = { version, list };
    // Discard this list if a concurrent refresh has stored a newer one in the meantime.
    const isOutdated = this.#listIndex !== indexBefore && index < this.#listIndex;
    if (isOutdated) return undefined;
    this.#listIndex = index;
    this.#set(matchMembers(this.#current, list, nodes, this.#store));
    return undefined;
  }

  /**
   * Chooses the member from which to read the member list. The member with the highest applied index has the
   * most recent list. A member whose index is below `#listIndex` may be cut off, even if it reports itself as
   * the leader. Such a member is only trusted as part of a quorum, which means that the index has really gone
   * back, as it does after a restore.
   */
  async #findSource(nodes: readonly QueriedNode[]): Promise<MemberListSource | undefined> {
    const knownIds = listMemberIds(this.#current);
    const isKnown = ({ memberId }: MemberListSource): boolean => knownIds.includes(memberId ?? '');
    const isUpToDate = (source: MemberListSource): boolean =>
      appliedIndexOf(source) >= this.#listIndex;
    const nodeSources = nodes.map(({ plan, clientUrls: [url], ...view }): MemberListSource => ({
      ...view,
      ...this.#current.nodes[plan.name],
      role: 'central',
      state: 'running',
      url,
    }));
    // Prefer members that are in the last known list. Any other member may belong to a different etcd cluster,
    // whose indexes are not comparable.
    const upToDateNode = findNewest(nodeSources.filter(isKnown).filter(isUpToDate));
    if (upToDateNode !== undefined) return upToDateNode;
    const externals = await this.#queryExternalVoters();
    const members = [...nodeSources.filter(({ removed }) => removed !== true), ...externals];
    const quorum = hasQuorum(members) ? servingMembers(members) : [];
    const mayBeUp = (source: MemberListSource): boolean =>
      source.raft !== null || source.slowToAnswer === true;
    // If all known members are down, accept a different etcd cluster on the nodes as their successor. This
    // happens after a restore from a backup.
    const successors = members.filter(isKnown).some(mayBeUp)
      ? []
      : nodeSources.filter(({ raft }) => knownIds.length === 0 || raft?.role === 'leader');
    return findNewest([...externals.filter(isUpToDate), ...quorum, ...successors]);
  }

  #queryExternalVoters(): Promise<readonly MemberListSource[]> {
    const voters = this.#current.others.filter(({ learner }) => learner !== true);
    return Promise.all(
      voters.map(async (member): Promise<MemberListSource> => {
        const raft = await this.#queryExternal(member);
        const url = chooseClientUrl(member);
        return {
          role: 'central',
          state: 'running',
          memberId: member.id,
          raft,
          url,
          ...(raft?.waitsForQuorum && { waitsForQuorum: true }),
        };
      }),
    );
  }

  async #readList(
    url: string,
    nodes: readonly QueriedNode[],
  ): Promise<readonly ListedMember[] | MissingMemberList> {
    const noResponse = notObserved(`no response within ${listTimeoutMs / 1000} s`);
    const list = await this.#store.listMembers(url, listTimeoutMs);
    if (list === undefined) return noResponse;
    if (list.kind === 'refused') return { ...notObserved(list.reason), isPermanent: list.isFinal };
    // Skip the request for the learners if every member has already reported that it votes, as is usual.
    const areAllVoters = list.value.every(({ id }) =>
      nodes.some(({ memberId, raft }) => memberId === id && raft !== null && !raft.learner),
    );
    const learners = areAllVoters ? [] : await this.#store.listLearners(url, listTimeoutMs);
    if (learners === undefined) return noResponse;
    return list.value.map((member) =>
      learners.includes(member.id) ? { ...member, learner: true } : member,
    );
  }

  /**
   * Queries the Raft status of a member that does not run on a node. Ignores a response with a different
   * member ID, because an advertised address such as localhost may lead to another server from this host.
   */
  async #queryExternal(member: Member): Promise<RaftStatus | null> {
    const url = chooseClientUrl(member);
    if (url === undefined) return null;
    const response = await this.#store.getRaftStatus(url, this.#clock).catch(() => 'none' as const);
    return typeof response === 'string' || response.memberId !== member.id ? null : response;
  }

  #set(membership: Membership): void {
    this.#current = membership;
    const json = JSON.stringify(membership);
    if (this.#file === undefined || json === this.#savedJson) return;
    try {
      writeMembership(this.#file, membership);
      this.#savedJson = json;
    } catch {
      // Ignore the error, because the status must also work on a full disk. The next refresh retries the write.
    }
  }
}

/** Returns the member with the highest applied index, skipping members that would not respond in time. */
function findNewest(sources: readonly MemberListSource[]): MemberListSource | undefined {
  return sources
    .filter(
      ({ raft, slowToAnswer, waitsForQuorum }) => raft !== null && !slowToAnswer && !waitsForQuorum,
    )
    .sort((a, b) => appliedIndexOf(b) - appliedIndexOf(a))[0];
}

function appliedIndexOf({ raft }: MemberListSource): number {
  return raft?.applied ?? 0;
}

function chooseClientUrl({ clientUrls }: Member): string | undefined {
  return clientUrls.find((url) => url.startsWith('http://')) ?? clientUrls[0];
}
