// A cluster's status, as `corral status -o json` prints it. Its shape is a public contract.
import type { PreservedDir } from '../runtime/application.js';
import type { Remedy } from '@corral/kit/page';
import { currentRole, isCentral, membersOf, votersOf } from '@corral/check/cluster-view';
import { formatLinkLabel, hasBlockingLabel, parseLinkLabel } from '@corral/check/fault-labels';
import type {
  ClusterPlan,
  InitialData,
  PublishedPort,
  RealEtcd,
  Role,
  Replacements,
} from '../plan/cluster-plan.js';
import type { UnitStatus } from './unit-status.js';

export { currentRole, isCentral, membersOf, votersOf };

/** Why a member cannot save writes, or soon will not be able to. */
export type DiskProblem = {
  /** `stalled`: a write has been pending for seconds. `failed`: the member exited on an I/O error. */
  readonly problem: 'full' | 'read-only' | 'stalled' | 'failed';
  /** The member's directory: on the host for a process node, and in the container otherwise. */
  readonly path: string;
  /** The mount point of the disk on the host. Omitted for a container node. */
  readonly mount?: string;
  /** The ID of the injected fault that causes the problem. The host's disk is then not involved. */
  readonly fault?: number;
  /** The command that heals `fault`. */
  readonly remedy?: Remedy;
};

/** Why a built-in service, such as fleet, or a mount does not work on a running node. */
export type NodeProblem = {
  /**
   * What has the problem: a unit such as `fleet.service`, or `mount PATH`. With `isUnchecked`, it may also be
   * the subject of the failed check, such as `units`.
   */
  readonly service: string;
  /** What is wrong with the service, for example "is stopped". */
  readonly cause: string;
  readonly remedy?: Remedy;
  /** Set for a documented limit of the runtime or of the chosen etcd. It leaves the cluster `healthy`. */
  readonly isLimit?: true;
  /** Set if a check failed or timed out, so that it is unknown whether `service` works. */
  readonly isUnchecked?: true;
  /** Set for a `--mount` whose source was replaced or removed on the host. */
  readonly mount?: { readonly source: string; readonly path: string };
};

/** Why a node's etcd cannot start. */
export type NodeDamage = {
  /** `data`: its files are corrupt or gone. `start`: another cause, such as a wrong drop-in. */
  readonly kind: 'data' | 'start';
  /** The reason, taken from etcd's log or from the state of its unit. */
  readonly cause: string;
  /** The path of the node's own cloud-config, which its replacement needs too. */
  readonly cloudConfig?: string;
  readonly hasUnknownKeys?: true;
  /**
   * Set if peer TLS was configured on the node by hand. A replacement from its cloud-config would lack those
   * settings.
   */
  readonly hasManualTls?: true;
};

/** A service of the user, from the cloud-config or from fleet. */
export type UserUnit = {
  readonly name: string;
  readonly state:
    | 'running'
    | 'completed'
    | 'starting'
    | 'restarting'
    | 'paused'
    | 'stopping'
    | 'stopped'
    | 'skipped'
    | 'failed';
  /** Automatic restarts since the unit was last started on request. Omitted if the node does not report them. */
  readonly restarts?: number;
  /**
   * What is wrong with the unit. `cut-off` means that a global fleet unit still runs on a worker that cannot
   * reach etcd. These problems never affect the cluster's `state`.
   */
  readonly problem?: 'failed' | 'restart-loop' | 'cut-off';
  /** Set for a running Compose service that has a health check. */
  readonly health?: 'starting' | 'healthy' | 'unhealthy';
};

export type NodeStatus = {
  readonly name: string;
  /** The role with which the node was created. */
  readonly role: Role;
  /** Set if the node now acts in the other role: a worker that runs a member, or a central node that runs a proxy. */
  readonly observedRole?: Role | undefined;
  readonly state: 'running' | 'killed' | 'paused' | 'stopped';
  readonly address: string;
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  /**
   * The client proxy's URL for each of `clientUrls`, in the same order. Link faults on `client`
   * break connections to these URLs. Omitted if there are none, or if the daemon is too old to
   * report them.
   */
  readonly doorUrls?: readonly string[];
  /** The ID of the node's etcd member. While the member is down, this is its last known ID. */
  readonly memberId: string | null;
  readonly pid: number | null;
  readonly container: string | null;
  readonly hostname: string;
  /** The Compose service whose container runs on this node, and its unit. */
  readonly service?: { readonly name: string; readonly unit: string };
  readonly root: string | null;
  /** The Raft status that the member reports, or null if it did not report one. */
  readonly raft: {
    readonly role: 'leader' | 'follower' | 'candidate';
    readonly term: number;
    readonly commit: number;
    readonly applied: number;
    /** Set only for a member that replicates the log but does not vote. */
    readonly learner?: true;
  } | null;
  /**
   * Set if the member did not respond within a second. On a busy host it may still be healthy.
   * `raft` is then null, unless other members report this one as their leader.
   */
  readonly slowToAnswer?: true;
  /**
   * Why Corral cannot query a member that is running, such as "requires a client certificate". Its health is unknown,
   * so `slowToAnswer` is set too.
   */
  readonly unreachable?: string;
  /**
   * Set if the member has had no quorum since it started. Like etcd, it blocks client requests
   * until it has one.
   */
  readonly waitsForQuorum?: true;
  /**
   * Set if the node's member was removed from the member list, for example with etcdctl. The node
   * then counts neither toward the quorum nor as missing, and its `raft` is null.
   */
  readonly removed?: true;
  /**
   * Set if the member list shows the node's member as a learner. Unlike `raft.learner`, this field is also set
   * while the member is down.
   */
  readonly learner?: true;
  /** Set if the node's member was added to the member list, but has never started. */
  readonly unstarted?: true;
  /** Omitted unless the member's disk is known to have a problem. */
  readonly disk?: DiskProblem;
  /**
   * The problems of the node's services and mounts. Omitted if there are none. A status that was requested
   * with `units: false` lists only the problems that are cheap to find.
   */
  readonly problems?: readonly NodeProblem[];
  /**
   * The services that have not been confirmed to work, because they still have time to recover from a boot or
   * a fault, or because their check needs credentials. They leave the cluster `healthy`. Omitted if there are
   * none.
   */
  readonly unconfirmed?: readonly Pick<NodeProblem, 'service' | 'cause'>[];
  /** Set if the node's etcd cannot start. The node itself stays up if it can, so that it can be repaired. */
  readonly damage?: NodeDamage;
  readonly units: readonly UnitStatus[];
  /**
   * The user's own services. Omitted if there are none, if the node is not running, or if the daemon is too
   * old to report them.
   */
  readonly userUnits?: readonly UserUnit[];
  /** Warnings about the cloud-config from the node's last start. Omitted if there are none. */
  readonly warnings?: readonly string[];
  readonly faults: readonly string[];
  /** The hash of each program that runs code from a working tree (`corral dev`), by program name. */
  readonly dev: Readonly<Record<string, string>>;
  /**
   * The hash (12 hex digits) of the installed code that the member last started with, which changes
   * when Corral is rebuilt. For a container, it identifies the image. Omitted for a real etcd on a
   * process node, or if the daemon is too old to report it.
   */
  readonly code?: string;
  /** Set if Corral has been rebuilt since this process node booted. A quick status omits it. */
  readonly predatesBuild?: true;
};

/** An etcd member that was added by hand, and does not run on a node of the cluster. */
export type OtherMember = {
  readonly id: string;
  /** Empty until the member has started for the first time. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  /** Set only for a member that does not vote. */
  readonly learner?: true;
  /** The Raft status that the member reports. Null while it does not respond, in which case it counts as down. */
  readonly raft: Pick<NonNullable<NodeStatus['raft']>, 'role' | 'term'> | null;
};

/** A v3 alarm. While it is active, all members reject v3 writes. */
export type Alarm = {
  /** etcd's name for the alarm: NOSPACE or CORRUPT. */
  readonly alarm: string;
  readonly memberId: string;
  /** The node of the member that raised the alarm. Null if the member is on no node, or does not respond. */
  readonly node: string | null;
};

type PublishedPortStatus = PublishedPort & {
  /** Why the port is not served although its node is up. */
  readonly problem?: string;
};

export type StepTiming = { readonly name: string; readonly ms: number };

export type ClusterStatus = {
  readonly schema: 1;
  readonly name: string;
  readonly runtime: 'process' | 'docker';
  /**
   * The cluster's overall health. `degraded` also covers an active alarm, a problem of a disk or a service,
   * and the case where Corral cannot tell whether there is a quorum or a problem. `healthy` and `no-quorum`
   * are only reported when certain.
   */
  readonly state: 'healthy' | 'degraded' | 'no-quorum' | 'stopped';
  /**
   * Set if the status was requested with `units: false`. `state` then ignores the services of container nodes,
   * and the workers' proxies.
   */
  readonly isQuick?: true;
  /** Set for a stopped cluster that was kept after its first boot failed, and has not booted since. */
  readonly hasNeverBooted?: true;
  /** How many more central nodes can safely fail without losing quorum. */
  readonly tolerates: number;
  readonly leader: string | null;
  readonly discovery: {
    readonly url: string;
    readonly token: string;
    readonly size: number;
  } | null;
  readonly nodes: readonly NodeStatus[];
  /** Members that do not run on a node. They also count toward the majority. Omitted if there are none. */
  readonly otherMembers?: readonly OtherMember[];
  /** Omitted if there are no alarms. */
  readonly alarms?: readonly Alarm[];
  readonly timings: { readonly total: number; readonly steps: readonly StepTiming[] };
  /** The etcd binary from the host that the members run. Omitted if they run Corral's etcd. */
  readonly etcd?: RealEtcd;
  /** The paths of the programs from `--replace`, by component. Omitted if there are none. */
  readonly replace?: Replacements;
  /** The data that was imported with `--from`. Omitted if the cluster started empty. */
  readonly data?: InitialData;
  /** Ports on localhost that forward to a live member (`--port`). Omitted if there are none. */
  readonly ports?: readonly number[];
  /** The nodes' ports that are offered on localhost (`--publish`). Omitted if there are none. */
  readonly publishedPorts?: readonly PublishedPortStatus[];
  /** Set if the members serve the v3 API. */
  readonly v3?: true;
  /** Set if the cluster uses quick failover, which hides most of a leader failure from clients. */
  readonly failover?: 'quick';
  /**
   * Notes for the user. They name the features that the host cannot provide to any node, each with a remedy.
   * For a stopped cluster, they say why its daemon exited, unless a command stopped it. Omitted if there are
   * none.
   */
  readonly notes?: readonly string[];
  /** What a reset has left on the disks. Only set in the result of a reset, and omitted if there is nothing. */
  readonly spared?: readonly PreservedDir[];
};

/** The fields that determine whether a node counts toward a quorum. */
type QuorumFields = Pick<
  NodeStatus,
  'role' | 'observedRole' | 'state' | 'waitsForQuorum' | 'removed' | 'learner'
> & {
  readonly raft: Pick<NonNullable<NodeStatus['raft']>, 'role' | 'term' | 'learner'> | null;
};
type HealthFields = QuorumFields &
  Pick<NodeStatus, 'name' | 'faults' | 'slowToAnswer' | 'disk' | 'problems' | 'damage'>;

/** Returns the current leader. If two nodes claim to be the leader, the one with the lower term is stale. */
export function leaderOf<N extends Pick<QuorumFields, 'state' | 'raft'>>(
  nodes: readonly N[],
): N | undefined {
  const leaders = nodes.filter((node) => node.state === 'running' && node.raft?.role === 'leader');
  return leaders.sort((a, b) => (b.raft?.term ?? 0) - (a.raft?.term ?? 0))[0];
}

/** Returns the cluster's nodes, followed by the voting members that do not run on a node. */
export function withExternalVoters<N extends HealthFields>(status: {
  readonly nodes: readonly N[];
  readonly otherMembers?: readonly OtherMember[];
}): readonly (N | HealthFields)[] {
  const externalVoters = (status.otherMembers ?? []).filter(({ learner }) => learner !== true);
  return [
    ...status.nodes,
    ...externalVoters.map(({ id, name, raft }): HealthFields => {
      const state = raft === null ? 'stopped' : 'running';
      return { name: name === '' ? id : name, role: 'central', state, raft, faults: [] };
    }),
  ];
}

/** Returns the leader and the central nodes that follow it. The list is empty if there is no leader. */
export function servingMembers<N extends QuorumFields>(nodes: readonly N[]): readonly N[] {
  const term = leaderOf(nodes)?.raft?.term;
  return nodes
    .filter(isCentral)
    .filter(
      ({ state, raft, waitsForQuorum }) =>
        state === 'running' &&
        waitsForQuorum !== true &&
        raft !== null &&
        raft.term === term &&
        raft.role !== 'candidate',
    );
}

/**
 * Returns the voters that can save and acknowledge a write: those that are connected to the leader
 * and whose disk and etcd work.
 */
export function writableVoters<N extends HealthFields>(nodes: readonly N[]): readonly N[] {
  return connectedVoters(nodes).filter(
    ({ disk, problems = [] }) =>
      disk === undefined && !problems.some(({ service }) => service === 'etcd2.service'),
  );
}

/**
 * Whether there is a leader that can reach a majority. A leader that has lost its majority reports
 * itself as the leader until it notices, which with the defaults of etcd 2.3 may be never.
 */
export function hasConnectedLeader(status: Pick<ClusterStatus, 'nodes' | 'otherMembers'>): boolean {
  const members = withExternalVoters(status);
  return connectedVoters(members).length >= majorityOf(votersOf(members));
}

/**
 * Whether faults block the worker's links to the leader and to all voters that are connected to the leader. If
 * no leader has a majority, the links to all voters must be blocked.
 */
export function isWorkerCutOff(
  worker: NodeStatus,
  status: Pick<ClusterStatus, 'nodes' | 'otherMembers'>,
): boolean {
  const members = withExternalVoters(status);
  const voters = hasConnectedLeader(status) ? connectedVoters(members) : votersOf(members);
  return voters.every((voter) => isBlocked(worker, voter));
}

/** Returns the leader, and the voters that follow it over links that no fault blocks. */
function connectedVoters<N extends HealthFields>(nodes: readonly N[]): readonly N[] {
  const leader = leaderOf(nodes);
  if (leader === undefined) return [];
  return votersOf(servingMembers(nodes)).filter(
    (node) => node === leader || !isBlocked(node, leader),
  );
}

/** Returns the highest commit index among the leader and its followers. */
export function commitIndexOf(
  nodes: readonly Pick<NodeStatus, 'role' | 'observedRole' | 'state' | 'raft'>[],
): number {
  return Math.max(0, ...servingMembers(nodes).map(({ raft }) => raft?.commit ?? 0));
}

/** Whether the leader and its followers have applied the log up to `index`. Nodes with a fault are exempt. */
export function haveMembersApplied(
  nodes: readonly Pick<NodeStatus, 'role' | 'observedRole' | 'state' | 'raft' | 'faults'>[],
  index: number,
): boolean {
  return servingMembers(nodes).every(
    ({ raft, faults }) => faults.length > 0 || (raft?.applied ?? 0) >= index,
  );
}

/**
 * Computes the cluster's state, and how many more failures it tolerates. A member that is merely slow to
 * respond counts as neither healthy nor down.
 */
export function assessHealth(
  clusterNodes: readonly HealthFields[],
  otherMembers: readonly OtherMember[] = [],
  alarms: readonly Alarm[] = [],
): Pick<ClusterStatus, 'state' | 'tolerates'> {
  const remainingNodes = clusterNodes.filter(({ removed }) => removed !== true);
  const nodes = withExternalVoters({ nodes: remainingNodes, otherMembers });
  const central = votersOf(nodes);
  const majority = majorityOf(central);
  const serving = votersOf(servingMembers(nodes)).length;
  if (clusterNodes.every((node) => node.state === 'stopped'))
    return { state: 'stopped', tolerates: 0 };
  if (serving < majority) {
    const mayHaveQuorum = countPossibleQuorum(central) >= majority;
    return { state: mayHaveQuorum ? 'degraded' : 'no-quorum', tolerates: 0 };
  }
  const writable = writableVoters(nodes).length;
  const areAllHealthy = nodes.every(
    ({ state, raft, faults, disk, slowToAnswer = false }) =>
      state === 'running' &&
      raft?.role !== 'candidate' &&
      faults.length === 0 &&
      !slowToAnswer &&
      disk === undefined,
  );
  const hasProblems =
    alarms.length > 0 || clusterNodes.some((node) => hasProblem(node) || node.damage !== undefined);
  return {
    state: areAllHealthy && serving === central.length && !hasProblems ? 'healthy' : 'degraded',
    tolerates: Math.max(0, writable - majority),
  };
}

/** Whether the node has a problem other than a documented limitation (`isLimit`). */
export function hasProblem({ problems = [] }: Pick<NodeStatus, 'problems'>): boolean {
  return problems.some(({ isLimit }) => isLimit !== true);
}

/** Whether the node has problems, and each of them only says that something could not be checked. */
export function isUnchecked({ problems = [] }: Pick<NodeStatus, 'problems'>): boolean {
  const failures = problems.filter(({ isLimit }) => isLimit !== true);
  return failures.length > 0 && failures.every((problem) => problem.isUnchecked === true);
}

/** Returns the status as it would be if all services worked, for operations that cannot repair them. */
export function withoutProblems(status: ClusterStatus): ClusterStatus {
  const nodes = status.nodes.map(({ problems: _problems, ...node }) => node);
  return { ...status, nodes, ...assessHealth(nodes, status.otherMembers, status.alarms) };
}

/**
 * Whether a majority of the voters report that they lead or follow the same leader, so that writes
 * are possible.
 */
export function hasQuorum(nodes: readonly QuorumFields[]): boolean {
  return votersOf(servingMembers(nodes)).length >= majorityOf(votersOf(nodes));
}

function majorityOf(central: readonly unknown[]): number {
  return Math.floor(central.length / 2) + 1;
}

/**
 * Returns how many members could form a quorum, assuming that those that timed out are healthy.
 * Returns 0 if none timed out.
 */
function countPossibleQuorum(central: readonly HealthFields[]): number {
  const timedOut = central.filter(
    (node) => node.slowToAnswer === true && node.raft === null && !isCutOff(node, central),
  );
  if (timedOut.length === 0) return 0;
  // Count the followers in the latest term even without a visible leader, since the leader may be
  // among the members that timed out.
  const terms = central.flatMap(({ state, raft }) =>
    state === 'running' && raft !== null && raft.role !== 'candidate' ? [raft.term] : [],
  );
  const term = Math.max(...terms);
  return timedOut.length + terms.filter((otherTerm) => otherTerm === term).length;
}

/** Whether every link between this node and the other central nodes is blocked. */
function isCutOff(node: HealthFields, central: readonly HealthFields[]): boolean {
  const others = central.filter(({ name }) => name !== node.name);
  return others.length > 0 && others.every((other) => isBlocked(node, other));
}

/** Whether a fault blocks the link between two nodes in at least one direction. */
function isBlocked({ name, faults }: HealthFields, other: HealthFields): boolean {
  return faults.includes('no-leader') || hasBlockingLabel(faults, name, other.name);
}

/**
 * Whether the cluster has no election pending. True if too few nodes are running to elect a leader.
 * Otherwise it requires that:
 * - a node other than `lostLeader` is the leader
 * - the nodes that are connected to the leader follow it
 * - the nodes that are cut off from the leader have noticed
 */
export function isSettled(
  status: Pick<ClusterStatus, 'nodes' | 'leader' | 'otherMembers'>,
  lostLeader: string | undefined,
): boolean {
  const members = withExternalVoters(status);
  const central = votersOf(members);
  const majority = majorityOf(central);
  const alive = central.filter((node) => node.state === 'running');
  if (alive.length < majority) return true;
  // During a `no-leader` fault, wait for the isolated leader to notice and step down.
  if (central.some(({ faults }) => faults.includes('no-leader'))) {
    return leaderOf(members) === undefined;
  }
  const leader = status.leader ?? leaderOf(members.slice(status.nodes.length))?.name;
  if (leader === undefined || leader === lostLeader) return false;
  const serving = new Set(servingMembers(members).map((node) => node.name));
  return alive.every((node) => {
    const { name } = node;
    if (node.faults.includes(formatLinkLabel('cut', { from: leader, to: name })))
      return !serving.has(name);
    // Accept either outcome for a node with another fault, such as a slow link, because it may or
    // may not be able to follow the leader.
    const isImpaired = node.faults
      .map(parseLinkLabel)
      .some((link) => link?.kind !== 'cut' || link.to === leader);
    return isImpaired || serving.has(name);
  });
}

/**
 * Whether an election is likely in progress: there is no known leader, but a majority of the voters
 * are running. An unresponsive member counts as running, since it may only be slow.
 */
export function isElecting(status: {
  readonly nodes: readonly HealthFields[];
  readonly otherMembers?: readonly OtherMember[];
  readonly state: ClusterStatus['state'];
}): boolean {
  const { state } = status;
  const nodes = withExternalVoters(status);
  const central = votersOf(nodes);
  const running = central.filter((node) => node.state === 'running');
  const lacksLeader = state === 'no-quorum' || leaderOf(nodes) === undefined;
  return lacksLeader && running.length > central.length / 2;
}

export function stoppedStatus(plan: ClusterPlan): ClusterStatus {
  const nodes = plan.nodes.map((node): NodeStatus => ({
    name: node.name,
    role: node.role,
    ...(node.observedRole && { observedRole: node.observedRole }),
    state: 'stopped',
    address: node.address,
    clientUrls: [],
    peerUrls: [],
    memberId: null,
    pid: null,
    container: null,
    hostname: node.hostname,
    ...describeService(node),
    root: null,
    raft: null,
    units: [],
    faults: [],
    dev: {},
  }));
  return {
    schema: 1,
    name: plan.name,
    runtime: plan.runtime,
    ...assessHealth(nodes),
    leader: null,
    discovery: null,
    nodes,
    timings: { total: 0, steps: [] },
    ...(plan.etcd === undefined ? {} : { etcd: plan.etcd }),
    ...(plan.replace && { replace: plan.replace }),
  };
}

export function describeService({
  compose,
}: ClusterPlan['nodes'][number]): Pick<NodeStatus, 'service'> {
  return compose === undefined ? {} : { service: { name: compose.service, unit: compose.unit } };
}
