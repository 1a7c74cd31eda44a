// Explains why central nodes are missing from the quorum, and which command brings each one back.
// Used in the status output and in errors about membership changes. Pure, so it also runs in a
// browser.
import { joinRemedies, shellQuote } from '@corral/kit/page';
import type { NameFlag, Remedy } from '@corral/kit/page';
import { blockedLinks, takesDown } from '@corral/check/faults';
import type { FaultRecord } from '@corral/check/faults';
import type { NodePlan, Role } from '../plan/cluster-plan.js';
import { explainDamage } from './damage.js';
import { unreachableRemedy } from './problems.js';
import { currentRole, hasQuorum, votersOf, withExternalVoters } from './status.js';
import type { ClusterStatus, NodeStatus } from './status.js';

type MissingNode = {
  readonly node: string;
  /** Why the node is missing, such as "killed 12 s ago by fault #2". */
  readonly why: string;
  /** A single command that recovers or diagnoses the node. */
  readonly remedy: Remedy;
};

export type QuorumView = {
  readonly status: Pick<ClusterStatus, 'name' | 'nodes' | 'leader' | 'otherMembers' | 'etcd'>;
  readonly faults: readonly FaultRecord[];
  /** Milliseconds since the epoch. */
  readonly wallTime: number;
};

/** A copy of the constant in store-unit.ts, which needs Node.js and cannot be imported in a browser. */
const storeUnit: string = 'etcd2.service';
/** If more heal commands than this are needed, `heal --all` is suggested instead. */
const healCommandsMax = 2;

/**
 * Splits the central nodes into `reachable` and `missing` ones, with an explanation for each missing node. The
 * reachable nodes are the leader's side of any partition, or the largest side if there is no leader. `missing`
 * also lists the unresponsive voters that run on no node. `slow` lists the missing nodes that may be healthy,
 * because they are only slow or unreachable.
 */
export function explainMissing(view: QuorumView): {
  readonly reachable: readonly string[];
  readonly missing: readonly MissingNode[];
  readonly slow: readonly string[];
} {
  const central = votersOf(view.status.nodes);
  const group = findMainPartition(view, central);
  const reachable = group.filter(({ raft }) => raft !== null).map(({ name }) => name);
  const slow = group.filter(({ raft }) => raft === null).map(({ name }) => name);
  const missing = central
    .filter(({ name }) => !reachable.includes(name))
    .map((node) => ({
      node: node.name,
      ...(slow.includes(node.name)
        ? explainUnresponsiveNode(node, view)
        : explainNode(node, reachable, view)),
    }));
  return { reachable, missing: [...missing, ...explainExternalVoters(view)], slow };
}

export function countReachable(view: QuorumView): {
  /** A summary such as "2 of 3 central nodes reachable (n1 n3)". */
  readonly words: string;
  /** Whether the reachable voters form a majority. */
  readonly isEnough: boolean;
  /** Whether the reachable voters and the slow nodes together would form a majority. */
  readonly isEnoughWithSlow: boolean;
} {
  const { reachable, slow } = explainMissing(view);
  const nodeCount = view.status.nodes.length;
  const externalVoters = votersOf(
    withExternalVoters(view.status)
      .slice(nodeCount)
      .filter(({ raft }) => raft !== null),
  );
  const reachableNames = [...reachable, ...externalVoters.map(({ name }) => name)];
  const { total, noun } = countVoters(view.status);
  const names = reachableNames.length === 0 ? '' : ` (${reachableNames.join(' ')})`;
  return {
    words: `${reachableNames.length} of ${total} ${noun} reachable${names}`,
    isEnough: reachableNames.length > total / 2,
    isEnoughWithSlow: reachableNames.length + slow.length > total / 2,
  };
}

export function countVoters(status: Pick<ClusterStatus, 'nodes' | 'otherMembers'>): {
  readonly total: number;
  readonly noun: 'central nodes' | 'voting members';
} {
  const total = votersOf(withExternalVoters(status)).length;
  const areAllCentral = total === votersOf(status.nodes).length;
  return { total, noun: areAllCentral ? 'central nodes' : 'voting members' };
}

/** Like `explainMissing`, but also includes workers and learners that are not running. */
export function explainAbsent(view: QuorumView): readonly MissingNode[] {
  const { reachable, missing } = explainMissing(view);
  const voters = votersOf(view.status.nodes);
  const nonVoters = view.status.nodes
    .filter((node) => !voters.includes(node) && node.removed !== true)
    .filter(({ state, damage }) => state !== 'running' || damage !== undefined)
    .map((node) => ({ node: node.name, ...explainNode(node, reachable, view) }));
  return [...missing, ...nonVoters];
}

/**
 * Combines all heal and start commands into one command line, because recovering a single node may
 * not be enough. Diagnostic commands follow it.
 */
export function recoveryRemedies(
  missing: readonly MissingNode[],
  cluster: string,
): readonly Remedy[] {
  const remedies = [...new Set(missing.map(({ remedy }) => remedy))];
  const heals = remedies.filter((remedy) => remedy.startsWith('corral fault heal'));
  const starts = remedies.filter((remedy) => remedy.startsWith('corral node start'));
  const rest = remedies.filter((remedy) => !heals.includes(remedy) && !starts.includes(remedy));
  const healCommands: readonly Remedy[] =
    heals.length > healCommandsMax ? [`corral fault heal --all${nameFlag(cluster)}`] : heals;
  const line = joinRemedies([...healCommands, ...starts]);
  return healCommands.length + starts.length === 0 ? rest : [line, ...rest];
}

/** Formats the time since a timestamp, such as "12 s", "5 min", "3 h" or "2 d". */
export function formatAge(since: string, wallTime: number): string {
  const seconds = Math.max(0, Math.round((wallTime - Date.parse(since)) / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 120 * 60) return `${Math.floor(seconds / 60)} min`;
  return seconds < 48 * 3600
    ? `${Math.floor(seconds / 3600)} h`
    : `${Math.floor(seconds / 86_400)} d`;
}

/** Returns the `-n NAME` option for a suggested command, or an empty string for the default cluster. */
export function nameFlag(name: string): NameFlag {
  return name === 'default' ? '' : ` -n ${name}`;
}

export function addNodesCommand(role: Role, count: number, cluster: string): Remedy {
  const add = `corral node add --role ${role}${nameFlag(cluster)}` as const;
  return count === 1 ? add : `for i in $(seq ${count}); do ${add} || break; done`;
}

export function addNodeWithFileCommand(
  role: Role,
  file: string,
  cluster: string,
  ignoreUnknown = false,
): Remedy {
  const options = `--cloud-config ${shellQuote(file)}${ignoreUnknown ? ' --ignore-unknown' : ''}`;
  return `corral node add --role ${role} ${options}${nameFlag(cluster)}`;
}

/**
 * Returns the commands that replace a node with a new one. A central node is removed first, to make room in
 * the membership. A node with its own cloud-config is also removed first, to free its hostname. Any other
 * worker is removed last, because the new worker copies its cloud-config from an existing one.
 */
export function replaceNodeCommand(
  node: Pick<NodePlan, 'name' | 'role'> & Partial<NodePlan>,
  cluster: string,
): Remedy {
  const { name, cloudConfig, ownCloudConfig } = node;
  const role = currentRole(node);
  const flag = nameFlag(cluster);
  if (ownCloudConfig !== undefined && role === node.role) {
    const file = cloudConfig?.path ?? 'FILE';
    const add = addNodeWithFileCommand(role, file, cluster, ownCloudConfig.hasUnknownKeys);
    return joinRemedies([`corral node rm ${name}${flag}`, add]);
  }
  const steps: Remedy[] = [
    `corral node add --role ${role}${flag}`,
    `corral node rm ${name}${flag}`,
  ];
  return joinRemedies(role === 'worker' ? steps : steps.reverse());
}

/**
 * Returns the leader's side of any partition, or else the largest side. Includes nodes that are
 * merely slow to respond.
 */
function findMainPartition(
  view: QuorumView,
  central: readonly NodeStatus[],
): readonly NodeStatus[] {
  const alive = central.filter(
    ({ state, raft, slowToAnswer }) =>
      state === 'running' && (raft !== null || slowToAnswer === true),
  );
  const groups = new Map<string, string[]>();
  for (const { name } of alive) {
    const connectedGroups = [...new Set(groups.values())].filter((group) =>
      group.some((other) => findBlockingFaults(view.faults, name, [other]).length === 0),
    );
    const group = [...connectedGroups.flat(), name];
    for (const member of group) groups.set(member, group);
  }
  const { leader } = view.status;
  const leaderGroup = leader === null ? undefined : groups.get(leader);
  const sorted = [...new Set(groups.values())].sort((a, b) => b.length - a.length);
  const names = leaderGroup ?? sorted[0] ?? [];
  return central.filter(({ name }) => names.includes(name));
}

/** Returns the faults that block a link between `node` and any of `others`, in either direction. */
function findBlockingFaults(
  faults: readonly FaultRecord[],
  node: string,
  others: readonly string[],
): readonly FaultRecord[] {
  return faults.filter(
    ({ spec }) =>
      (spec.kind === 'no-leader' && others.some((other) => other !== node)) ||
      blockedLinks(spec).some(
        ({ from, to }) =>
          (from === node && others.includes(to)) || (to === node && others.includes(from)),
      ),
  );
}

function explainExternalVoters({ status }: QuorumView): readonly MissingNode[] {
  const voters = (status.otherMembers ?? []).filter(({ learner }) => learner !== true);
  // Suggest `member remove` only if there is a quorum, because the command fails without one.
  const canRemove = hasQuorum(withExternalVoters(status));
  return voters
    .filter(({ raft }) => raft === null)
    .map(({ id, name, peerUrls }) => ({
      node: name === '' ? (peerUrls[0] ?? id) : name,
      why: name === '' ? 'was added, but has not started' : 'is not a node, and is not responding',
      remedy: canRemove
        ? `corral etcdctl${nameFlag(status.name)} member remove ${id}  # unless you start it`
        : 'start that member',
    }));
}

function explainUnresponsiveNode(
  { unreachable }: NodeStatus,
  { status }: Pick<QuorumView, 'status'>,
): Omit<MissingNode, 'node'> {
  if (unreachable !== undefined)
    return { why: `cannot be reached by Corral: it ${unreachable}`, remedy: unreachableRemedy };
  return {
    why: 'is running, but is slow to respond',
    remedy: `corral wait --for ready${nameFlag(status.name)}`,
  };
}

function explainNode(
  node: NodeStatus,
  reachable: readonly string[],
  { status, faults, wallTime }: QuorumView,
): Omit<MissingNode, 'node'> {
  const flag = nameFlag(status.name);
  const damage = explainDamage(node, status, flag);
  if (damage !== undefined) return damage;
  const nodeFault = faults.find(({ spec }) => takesDown(spec, node.name));
  if (node.state !== 'running') {
    if (nodeFault === undefined) {
      return { why: node.state, remedy: `corral node start ${node.name}${flag}` };
    }
    const ago = formatAge(nodeFault.since, wallTime);
    return {
      why: `${node.state} ${ago} ago by fault #${nodeFault.id}`,
      remedy: `corral fault heal ${nodeFault.id}${flag}`,
    };
  }
  if (node.raft === null && node.slowToAnswer !== true) {
    const { fault, remedy } = node.disk ?? {};
    if (remedy !== undefined)
      return { why: `is running, but disk fault #${fault ?? ''} keeps its store down`, remedy };
    // systemd may unload a stopped unit, so on a container node, a missing etcd unit also counts as stopped.
    const store = node.units.find(({ name }) => name === storeUnit);
    const isUnitUnloaded = store === undefined && node.container !== null && node.units.length > 0;
    if (isUnitUnloaded || store?.reason === 'stopped') {
      return {
        why: 'is running, but its store is stopped',
        remedy: `corral exec ${node.name}${flag} -- systemctl restart ${storeUnit}`,
      };
    }
    return {
      why: 'is running, but its store is not responding',
      remedy: `corral logs ${node.name}${flag}`,
    };
  }
  const blockingFaults = findBlockingFaults(faults, node.name, reachable);
  const [first] = blockingFaults;
  if (first === undefined) {
    if (node.raft === null) return explainUnresponsiveNode(node, { status });
    return { why: 'is running, but has no leader', remedy: `corral logs ${node.name}${flag}` };
  }
  const ids = blockingFaults.map(({ id }) => `#${id}`).join(' and ');
  return {
    why: `cut off ${formatAge(first.since, wallTime)} ago by fault ${ids}`,
    remedy:
      blockingFaults.length === 1
        ? `corral fault heal ${first.id}${flag}`
        : `corral fault heal ${node.name}${flag}`,
  };
}
