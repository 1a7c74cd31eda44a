// The status of a cluster as `corral status -o json` prints it. The shape is a contract.
import { blockingKinds } from '@corral/trials/faults';
import type { ClusterPlan, InitialData, RealEtcd, Role } from '../plan/cluster-plan.js';
import type { UnitStatus } from './unit-status.js';

export type NodeStatus = {
  readonly name: string;
  readonly role: Role;
  readonly state: 'running' | 'killed' | 'paused' | 'stopped';
  readonly address: string;
  readonly clientUrls: readonly string[];
  readonly peerUrls: readonly string[];
  /**
   * Lead to the same store as `clientUrls`, in the same order, and faults of `client` break them. Left out where there
   * are none, and by the keeper of an older version.
   */
  readonly doorUrls?: readonly string[];
  readonly memberId: string | null;
  readonly pid: number | null;
  readonly container: string | null;
  readonly hostname: string;
  readonly root: string | null;
  /** The member's own view; null while it says nothing. */
  readonly raft: {
    readonly role: 'leader' | 'follower' | 'candidate';
    readonly term: number;
    readonly commit: number;
    readonly applied: number;
    /** It gets the log and does not vote. Left out of all others. */
    readonly learner?: true;
  } | null;
  /**
   * Its store was asked and gave no answer within a second: on a busy machine it may be well all the same.
   * `raft` is null then, but for a leader whose followers say that it leads. Left out where it is not so.
   */
  readonly slowToAnswer?: true;
  /** Its store has had no quorum since it started, and holds the requests of clients until then, as etcd does. */
  readonly waitsForQuorum?: true;
  readonly units: readonly UnitStatus[];
  /** What its last start has to say of its cloud-config; absent where there is nothing. */
  readonly warnings?: readonly string[];
  readonly faults: readonly string[];
  /** Programs that run code from a working tree (`corral dev`), each with the hash of that code. */
  readonly dev: Readonly<Record<string, string>>;
  /**
   * The installed code with which its store has started last, 12 hex digits: another one after a build of Corral. For a
   * container it is that of its image. Left out for real etcds and by the keeper of an older version.
   */
  readonly code?: string;
};

/** A member of the store that runs on no node of the cluster: somebody has added it by hand. */
export type OtherMember = {
  readonly id: string;
  /** '' before its first start. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
  /** It does not vote. Left out of all others. */
  readonly learner?: true;
  /** Its own view; null while it gives no answer, and then it counts as lost. */
  readonly raft: Pick<NonNullable<NodeStatus['raft']>, 'role' | 'term'> | null;
};

/** An alarm of the v3 API. While it is active, all members refuse v3 writes. */
export type Alarm = {
  /** etcd's name for it: NOSPACE or CORRUPT. */
  readonly alarm: string;
  /** Of the member that raised it. */
  readonly memberId: string;
  /** That member's node; null where it is none, or does not respond. */
  readonly node: string | null;
};

export type StepTiming = { readonly name: string; readonly ms: number };

export type ClusterStatus = {
  readonly schema: 1;
  readonly name: string;
  readonly runtime: 'process' | 'docker';
  /**
   * `healthy` and `no-quorum` are claimed only where they were seen; where members are slow to answer and
   * a quorum is possible it is `degraded`, and so it is during an alarm.
   */
  readonly state: 'healthy' | 'degraded' | 'no-quorum' | 'stopped';
  /** That many central nodes can be lost for certain. */
  readonly tolerates: number;
  readonly leader: string | null;
  readonly discovery: {
    readonly url: string;
    readonly token: string;
    readonly size: number;
  } | null;
  readonly nodes: readonly NodeStatus[];
  /** They count for the majority, too; left out where there are none. */
  readonly otherMembers?: readonly OtherMember[];
  /** Left out where there are none. */
  readonly alarms?: readonly Alarm[];
  readonly timings: { readonly total: number; readonly steps: readonly StepTiming[] };
  /** The machine's own etcd, where the members run that; left out where they run our store. */
  readonly etcd?: RealEtcd;
  /** The data with which it began (`--from`); left out where it began without any. */
  readonly data?: InitialData;
  /** Ports of localhost that lead to a living member (`--port`); left out where there are none. */
  readonly ports?: readonly number[];
  /** The members serve the v3 API; left out where they do not. */
  readonly v3?: true;
  /** Clients see little of a lost leader; left out where they see what those of etcd see. */
  readonly failover?: 'quick';
  /** What this machine does not give to any node, with the cure; left out where there is nothing. */
  readonly notes?: readonly string[];
};

/** The facts that decide over a majority. */
type Stance = Pick<NodeStatus, 'role' | 'state' | 'waitsForQuorum'> & {
  readonly raft: Pick<NonNullable<NodeStatus['raft']>, 'role' | 'term' | 'learner'> | null;
};
type Judged = Stance & Pick<NodeStatus, 'name' | 'faults' | 'slowToAnswer'>;

/** Who leads: of two that say so the one with the higher term, since the other does not know yet. */
export function leaderOf<N extends Pick<Stance, 'state' | 'raft'>>(
  nodes: readonly N[],
): N | undefined {
  const leaders = nodes.filter((node) => node.state === 'running' && node.raft?.role === 'leader');
  return leaders.sort((a, b) => (b.raft?.term ?? 0) - (a.raft?.term ?? 0))[0];
}

/** The central nodes that count for a majority: all that are not known to be learners. */
export function votersOf<N extends Pick<Stance, 'role' | 'raft'>>(
  nodes: readonly N[],
): readonly N[] {
  return nodes.filter(({ role, raft }) => role === 'central' && raft?.learner !== true);
}

/** All that may count for a majority: the nodes, and the voters that are none. */
export function withOthers<N extends Judged>(status: {
  readonly nodes: readonly N[];
  readonly otherMembers?: readonly OtherMember[];
}): readonly (N | Judged)[] {
  const others = (status.otherMembers ?? []).filter(({ learner }) => learner !== true);
  return [
    ...status.nodes,
    ...others.map(({ id, name, raft }): Judged => {
      const state = raft === null ? 'stopped' : 'running';
      return { name: name === '' ? id : name, role: 'central', state, raft, faults: [] };
    }),
  ];
}

/** The central nodes that follow the leader, and itself; none without a leader. */
export function servingOf<N extends Stance>(nodes: readonly N[]): readonly N[] {
  const term = leaderOf(nodes)?.raft?.term;
  return nodes.filter(
    ({ role, state, raft, waitsForQuorum }) =>
      role === 'central' &&
      state === 'running' &&
      waitsForQuorum !== true &&
      raft !== null &&
      raft.term === term &&
      raft.role !== 'candidate',
  );
}

/** The newest entry that a node with a leader knows to be committed. */
export function committedOf(nodes: readonly Pick<NodeStatus, 'role' | 'state' | 'raft'>[]): number {
  return Math.max(0, ...servingOf(nodes).map(({ raft }) => raft?.commit ?? 0));
}

/** Whether central nodes with a leader have applied the entries up to `index`; who is hampered need not. */
export function haveApplied(
  nodes: readonly Pick<NodeStatus, 'role' | 'state' | 'raft' | 'faults'>[],
  index: number,
): boolean {
  return servingOf(nodes).every(
    ({ raft, faults }) => faults.length > 0 || (raft?.applied ?? 0) >= index,
  );
}

/** The verdict over a cluster's members: who is only slow to answer is neither well nor lost. */
export function judge(
  own: readonly Judged[],
  otherMembers: readonly OtherMember[] = [],
  alarms: readonly Alarm[] = [],
): Pick<ClusterStatus, 'state' | 'tolerates'> {
  const nodes = withOthers({ nodes: own, otherMembers });
  const central = votersOf(nodes);
  const majority = majorityOf(central);
  const serving = votersOf(servingOf(nodes)).length;
  if (own.every((node) => node.state === 'stopped')) return { state: 'stopped', tolerates: 0 };
  if (serving < majority) {
    const isPossible = mayServe(central) >= majority;
    return { state: isPossible ? 'degraded' : 'no-quorum', tolerates: 0 };
  }
  const isWhole = nodes.every(
    ({ state, raft, faults, slowToAnswer = false }) =>
      state === 'running' && raft?.role !== 'candidate' && faults.length === 0 && !slowToAnswer,
  );
  return {
    state: isWhole && serving === central.length && alarms.length === 0 ? 'healthy' : 'degraded',
    tolerates: serving - majority,
  };
}

/** Enough central nodes say that they follow one leader: writes are possible. */
export function hasQuorum(nodes: readonly Stance[]): boolean {
  return votersOf(servingOf(nodes)).length >= majorityOf(votersOf(nodes));
}

function majorityOf(central: readonly unknown[]): number {
  return Math.floor(central.length / 2) + 1;
}

/** How many central nodes may be a quorum with those that did not answer in time. */
function mayServe(central: readonly Judged[]): number {
  const silent = central.filter(
    (node) => node.slowToAnswer === true && node.raft === null && !isCutOff(node, central),
  );
  if (silent.length === 0) return 0;
  // Their leader may be one of the silent.
  const following = central.flatMap(({ state, raft }) =>
    state === 'running' && raft !== null && raft.role !== 'candidate' ? [raft.term] : [],
  );
  const term = Math.max(...following);
  return silent.length + following.filter((one) => one === term).length;
}

/** Every link between it and another central node is cut in one direction at least. */
function isCutOff({ name, faults }: Judged, central: readonly Judged[]): boolean {
  if (faults.includes('no-leader')) return true;
  const others = central.filter((node) => node.name !== name);
  return (
    others.length > 0 &&
    others.every((other) =>
      blockingKinds.some((kind) =>
        [`${kind}:${name}>${other.name}`, `${kind}:${other.name}>${name}`].some((word) =>
          faults.includes(word),
        ),
      ),
    )
  );
}

/**
 * No election is under way: some running central node leads, `lost` is not taken for the leader, the
 * others that reach it follow it, and those that do not hear it any more have noticed; or too few are
 * left for a leader.
 */
export function isSettled(
  status: Pick<ClusterStatus, 'nodes' | 'leader' | 'otherMembers'>,
  lost: string | undefined,
): boolean {
  const members = withOthers(status);
  const central = votersOf(members);
  const majority = majorityOf(central);
  const alive = central.filter((node) => node.state === 'running');
  if (alive.length < majority) return true;
  // A leader that is cut off leads until it has noticed.
  if (central.some(({ faults }) => faults.includes('no-leader'))) {
    return leaderOf(members) === undefined;
  }
  const leader = status.leader ?? leaderOf(members.slice(status.nodes.length))?.name;
  if (leader === undefined || leader === lost) return false;
  const serving = new Set(servingOf(members).map((node) => node.name));
  return alive.every((node) => {
    const { name } = node;
    if (node.faults.includes(`cut:${leader}>${name}`)) return !serving.has(name);
    // What is slowed, refused or not heard may follow, or not.
    const hampered = node.faults.some(
      (fault) => !fault.startsWith('cut:') || fault.endsWith(`>${leader}`),
    );
    return hampered || serving.has(name);
  });
}

/** Nobody is known to lead, and a majority runs that can change that; who is silent may only be slow. */
export function isElecting(status: {
  readonly nodes: readonly Judged[];
  readonly otherMembers?: readonly OtherMember[];
  readonly state: ClusterStatus['state'];
}): boolean {
  const { state } = status;
  const nodes = withOthers(status);
  const central = votersOf(nodes);
  const running = central.filter((node) => node.state === 'running');
  const isOpen = state === 'no-quorum' || leaderOf(nodes) === undefined;
  return isOpen && running.length > central.length / 2;
}

/** What is known of a cluster that has no keeper: its plan. */
export function stoppedStatus(plan: ClusterPlan): ClusterStatus {
  const nodes = plan.nodes.map((node): NodeStatus => ({
    name: node.name,
    role: node.role,
    state: 'stopped',
    address: node.address,
    clientUrls: [],
    peerUrls: [],
    memberId: null,
    pid: null,
    container: null,
    hostname: node.hostname,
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
    ...judge(nodes),
    leader: null,
    discovery: null,
    nodes,
    timings: { total: 0, steps: [] },
    ...(plan.etcd === undefined ? {} : { etcd: plan.etcd }),
  };
}
