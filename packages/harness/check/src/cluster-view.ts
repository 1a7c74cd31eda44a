// The parts of a cluster's status that this package needs. Its functions are generic, so a caller
// that passes a more detailed status type gets that type back. Browser pages import this file too,
// so it must not depend on Node.

export type NodeView = {
  readonly name: string;
  readonly role: 'central' | 'worker';
  /**
   * The role that the node has now, if that differs from the `role` that it was created with. See
   * `currentRole`.
   */
  readonly observedRole?: 'central' | 'worker' | undefined;
  readonly state: string;
  readonly clientUrls: readonly string[];
  /** The member's Raft state, or null while it is unknown. */
  readonly raft: {
    readonly role: string;
    readonly term: number;
    readonly applied: number;
    /** Set if the member receives the log but does not vote. */
    readonly learner?: true;
  } | null;
  /** Set if the member did not respond to the status request in time. */
  readonly slowToAnswer?: true;
  /** Set if the node's member was removed from the member list. */
  readonly removed?: true;
  /** Set if the node's member is a learner, even while it is down. */
  readonly learner?: true;
  /** Set if the member's disk cannot take writes. */
  readonly disk?: { readonly problem: string };
  /** Why the member cannot be queried, although it is running. */
  readonly unreachable?: string;
  /** The node's services that do not work. */
  readonly problems?: readonly {
    readonly service: string;
    readonly cause: string;
    readonly isLimit?: true;
  }[];
  readonly faults: readonly string[];
};

export type ClusterView = {
  readonly state: 'healthy' | 'degraded' | 'no-quorum' | 'stopped';
  readonly leader: string | null;
  readonly nodes: readonly NodeView[];
  /** Set if the members run a real etcd. */
  readonly etcd?: { readonly version: string };
  /** Active alarms of the v3 API. */
  readonly alarms?: readonly { readonly alarm: string }[];
  /** The etcd members that run outside the cluster's nodes. `raft` is null while the member does not respond. */
  readonly otherMembers?: readonly {
    readonly learner?: true;
    readonly raft: { readonly role: string } | null;
  }[];
};

type RoleFields<Role = NodeView['role']> = {
  readonly role: Role;
  readonly observedRole?: Role | undefined;
};
type VoterFields = RoleFields &
  Pick<NodeView, 'removed' | 'learner'> & {
    readonly raft: Pick<NonNullable<NodeView['raft']>, 'role' | 'learner'> | null;
  };

/**
 * Returns `central` for a node that runs an etcd member, and `worker` for any other. `role` only says what the node
 * was created as, and an operator can turn a proxy into a member or back.
 */
export function currentRole<Role>({ role, observedRole }: RoleFields<Role>): Role {
  return observedRole ?? role;
}

/** Whether the node runs an etcd member, or did when it last ran. The member may have been removed. */
export function isCentral(node: RoleFields<string>): boolean {
  return currentRole(node) === 'central';
}

/** Returns the central nodes whose member has not been removed. */
export function membersOf<N extends RoleFields & Pick<NodeView, 'removed'>>(
  nodes: readonly N[],
): readonly N[] {
  return nodes.filter((node) => isCentral(node) && node.removed !== true);
}

/** Returns the nodes of the voting members: all central nodes except those known to be removed or learners. */
export function votersOf<N extends VoterFields>(nodes: readonly N[]): readonly N[] {
  return membersOf(nodes).filter(({ raft, learner }) => (raft?.learner ?? learner) !== true);
}
