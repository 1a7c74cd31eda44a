// Why central nodes do not take part, in words, and the command that brings each back. The status
// without a quorum and the refusal of a membership change say the same. Pure, also for pages in a browser.
import { joinRemedies } from '@corral/kit/page';
import type { NameFlag, Remedy } from '@corral/kit/page';
import { blockedLinks } from '@corral/trials/faults';
import type { FaultRecord } from '@corral/trials/faults';
import type { NodePlan, Role } from '../plan/cluster-plan.js';
import { votersOf, withOthers } from './status.js';
import type { ClusterStatus, NodeStatus } from './status.js';

export type MissingNode = {
  readonly node: string;
  /** For instance "killed 12 s ago by fault #2". */
  readonly why: string;
  /** One command. */
  readonly remedy: Remedy;
};

export type QuorumView = {
  readonly status: Pick<ClusterStatus, 'name' | 'nodes' | 'leader' | 'otherMembers'>;
  /** In force now. */
  readonly faults: readonly FaultRecord[];
  /** Milliseconds since the epoch. */
  readonly wallTime: number;
};

/** With more to heal than that, everything is. */
const healedMax = 2;

/**
 * The largest group of central nodes that run, answer and can talk to each other (the leader's, if
 * there is one), and for each central node outside of it why it is there. `slow` are those of them that
 * nothing is known against but that they were slow to answer.
 */
export function explainMissing(view: QuorumView): {
  readonly reachable: readonly string[];
  readonly missing: readonly MissingNode[];
  readonly slow: readonly string[];
} {
  const central = votersOf(view.status.nodes);
  const group = largestGroup(view, central);
  const reachable = group.filter(({ raft }) => raft !== null).map(({ name }) => name);
  const slow = group.filter(({ raft }) => raft === null).map(({ name }) => name);
  const missing = central
    .filter(({ name }) => !reachable.includes(name))
    .map((node) => ({
      node: node.name,
      ...(slow.includes(node.name) ? slowness(view) : reasonOf(node, reachable, view)),
    }));
  return { reachable, missing, slow };
}

/** "2 of 3 central nodes reachable (n1 n3)"; `isEnough` for a majority, perhaps with those that are slow. */
export function countReachable(view: QuorumView): {
  readonly words: string;
  readonly isEnough: boolean;
  readonly isEnoughWithSlow: boolean;
} {
  const { reachable, slow } = explainMissing(view);
  const own = view.status.nodes.length;
  const others = votersOf(
    withOthers(view.status)
      .slice(own)
      .filter(({ raft }) => raft !== null),
  );
  const up = [...reachable, ...others.map(({ name }) => name)];
  const { total, noun } = countVoters(view.status);
  const names = up.length === 0 ? '' : ` (${up.join(' ')})`;
  return {
    words: `${up.length} of ${total} ${noun} reachable${names}`,
    isEnough: up.length > total / 2,
    isEnoughWithSlow: up.length + slow.length > total / 2,
  };
}

/** How many votes there are, and the word for those that have them. */
export function countVoters(status: Pick<ClusterStatus, 'nodes' | 'otherMembers'>): {
  readonly total: number;
  readonly noun: 'central nodes' | 'voting members';
} {
  const total = votersOf(withOthers(status)).length;
  const isOwn = total === votersOf(status.nodes).length;
  return { total, noun: isOwn ? 'central nodes' : 'voting members' };
}

/** All nodes that do not do their part: central ones as above, and workers that do not run. */
export function explainAbsent(view: QuorumView): readonly MissingNode[] {
  const { reachable, missing } = explainMissing(view);
  const workers = view.status.nodes
    .filter(({ role, state }) => role === 'worker' && state !== 'running')
    .map((node) => ({ node: node.name, ...reasonOf(node, reachable, view) }));
  return [...missing, ...workers];
}

/** One command line for all that can be mended, since one node alone may not be enough; then what tells more. */
export function bringBack(missing: readonly MissingNode[], cluster: string): readonly Remedy[] {
  const each = [...new Set(missing.map(({ remedy }) => remedy))];
  const heals = each.filter((one) => one.startsWith('corral fault heal'));
  const starts = each.filter((one) => one.startsWith('corral node start'));
  const rest = each.filter((one) => !heals.includes(one) && !starts.includes(one));
  const few: readonly Remedy[] =
    heals.length > healedMax ? [`corral fault heal --all${nameFlag(cluster)}`] : heals;
  const line = joinRemedies([...few, ...starts]);
  return few.length + starts.length === 0 ? rest : [line, ...rest];
}

/** "12 s", "5 min", "3 h", "2 d": how long ago a moment was. */
export function age(since: string, wallTime: number): string {
  const seconds = Math.max(0, Math.round((wallTime - Date.parse(since)) / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 120 * 60) return `${Math.floor(seconds / 60)} min`;
  return seconds < 48 * 3600
    ? `${Math.floor(seconds / 3600)} h`
    : `${Math.floor(seconds / 86_400)} d`;
}

/** The option that a command needs for a cluster that is not the default. */
export function nameFlag(name: string): NameFlag {
  return name === 'default' ? '' : ` -n ${name}`;
}

/** The command that adds `count` nodes. */
export function addNodes(role: Role, count: number, cluster: string): Remedy {
  const add = `corral node add --role ${role}${nameFlag(cluster)}` as const;
  return count === 1 ? add : `for i in $(seq ${count}); do ${add} || break; done`;
}

/**
 * The command that puts a new node in the place of one. A member makes room first; the last worker would take
 * its cloud-config with it.
 */
export function replaceNode({ name, role }: NodePlan, cluster: string): Remedy {
  const flag = nameFlag(cluster);
  const steps: Remedy[] = [
    `corral node add --role ${role}${flag}`,
    `corral node rm ${name}${flag}`,
  ];
  return joinRemedies(role === 'worker' ? steps : steps.reverse());
}

/** With those that may only be slow. */
function largestGroup(view: QuorumView, central: readonly NodeStatus[]): readonly NodeStatus[] {
  const alive = central.filter(
    ({ state, raft, slowToAnswer }) =>
      state === 'running' && (raft !== null || slowToAnswer === true),
  );
  const groups = new Map<string, string[]>();
  for (const { name } of alive) {
    const joined = [...new Set(groups.values())].filter((group) =>
      group.some((other) => cuts(view.faults, name, [other]).length === 0),
    );
    const group = [...joined.flat(), name];
    for (const member of group) groups.set(member, group);
  }
  const { leader } = view.status;
  const led = leader === null ? undefined : groups.get(leader);
  const sorted = [...new Set(groups.values())].sort((a, b) => b.length - a.length);
  const names = led ?? sorted[0] ?? [];
  return central.filter(({ name }) => names.includes(name));
}

/** Faults that keep a node from every one of `others`' links, in either direction. */
function cuts(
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

function slowness({ status }: Pick<QuorumView, 'status'>): Omit<MissingNode, 'node'> {
  return {
    why: 'is running, but is slow to respond',
    remedy: `corral wait --for ready${nameFlag(status.name)}`,
  };
}

function reasonOf(
  node: NodeStatus,
  reachable: readonly string[],
  { status, faults, wallTime }: QuorumView,
): Omit<MissingNode, 'node'> {
  const n = nameFlag(status.name);
  const own = faults.find(({ spec }) => 'node' in spec && spec.node === node.name);
  if (node.state !== 'running') {
    if (own === undefined) {
      return { why: node.state, remedy: `corral node start ${node.name}${n}` };
    }
    const ago = age(own.since, wallTime);
    return {
      why: `${node.state} ${ago} ago by fault #${own.id}`,
      remedy: `corral fault heal ${own.id}${n}`,
    };
  }
  if (node.raft === null && node.slowToAnswer !== true) {
    return {
      why: 'is running, but its store is not responding',
      remedy: `corral logs ${node.name}${n}`,
    };
  }
  const found = cuts(faults, node.name, reachable);
  const [first] = found;
  if (first === undefined) {
    if (node.raft === null) return slowness({ status });
    return { why: 'is running, but has no leader', remedy: `corral logs ${node.name}${n}` };
  }
  const ids = found.map(({ id }) => `#${id}`).join(' and ');
  return {
    why: `cut off ${age(first.since, wallTime)} ago by fault ${ids}`,
    remedy:
      found.length === 1
        ? `corral fault heal ${first.id}${n}`
        : `corral fault heal ${node.name}${n}`,
  };
}
