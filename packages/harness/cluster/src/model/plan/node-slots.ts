// Names nodes by their position, or "slot", such as n1 or w2, and finds the cloud-config that belongs to a
// role or to a single node. A node keeps its slot when the `hostname` in its file renames it. Does no I/O.
import { shellQuote } from '@corral/kit';
import type {
  CloudConfigFile,
  CloudConfigTarget,
  ClusterPlan,
  ClusterSpec,
  NodePlan,
  NodeSlot,
  Role,
} from './cluster-plan.js';

export const roles = ['central', 'worker'] as const;
export const countKeys = { central: 'central', worker: 'workers' } as const;

const firstWorkerNumber = 101;

type CloudConfigs = ClusterSpec['cloudConfigs'];
type NodeCounts = Pick<ClusterSpec, 'central' | 'workers'>;

/** Returns a position name such as n1 or w2. `index` starts at 1. */
export function slotName(role: Role, index: number): NodeSlot {
  return role === 'central' ? `n${index}` : `w${index}`;
}

export function nodeNumber(role: Role, index: number): number {
  return role === 'central' ? index : firstWorkerNumber + index - 1;
}

export function slotOf({ role, number }: Pick<NodePlan, 'role' | 'number'>): NodeSlot {
  return slotName(role, role === 'central' ? number : number - firstWorkerNumber + 1);
}

export function isCloudConfigTarget(text: string): text is CloudConfigTarget {
  return /^(central|worker|[nw][1-9]\d{0,2})$/.test(text);
}

export function targetRole(target: CloudConfigTarget): Role {
  return target === 'central' || target.startsWith('n') ? 'central' : 'worker';
}

export function slotIndex(slot: NodeSlot): number {
  return Number(slot.slice(1));
}

export function cloudConfigOption(target: CloudConfigTarget, file: string): `--${string}` {
  return `--cloud-config ${shellQuote(`${target}=${file}`)}`;
}

/** Returns the cloud-configs that were given for individual nodes of `role`, and not for the role as a whole. */
export function listNodeFiles(
  cloudConfigs: CloudConfigs,
  role: Role,
): readonly (readonly [NodeSlot, CloudConfigFile])[] {
  return Object.entries<CloudConfigFile | undefined>(cloudConfigs).flatMap(([key, file]) =>
    file !== undefined && key !== role && isCloudConfigTarget(key) && targetRole(key) === role
      ? [[key as NodeSlot, file] as const]
      : [],
  );
}

/** Returns the nodes that use their role's cloud-config. */
export function nodesSharingFile(nodes: readonly NodePlan[], role: Role): readonly NodePlan[] {
  return nodes.filter((node) => node.role === role && node.ownCloudConfig === undefined);
}

/** Returns the cloud-config of a role, or undefined if no node uses the role's file and none was requested. */
export function findRoleCloudConfig(plan: ClusterPlan, role: Role): CloudConfigFile | undefined {
  return nodesSharingFile(plan.nodes, role)[0]?.cloudConfig ?? plan.roleCloudConfigs?.[role];
}

/** Returns the lowest index, from `start` on, for a new node whose address and name are not yet taken. */
export function findFreeIndex(nodes: readonly NodePlan[], role: Role, start = 1): number {
  const taken = new Set(nodes.flatMap((node) => [slotOf(node), node.name]));
  let index = start;
  while (taken.has(slotName(role, index))) index += 1;
  return index;
}

/**
 * Returns the slots (n1, n2 and so on) that `role` would have with `count` nodes. The slots of the existing
 * `nodes` come first, followed by the slots that `corral node add` would fill.
 */
export function listSlots(
  nodes: readonly NodePlan[],
  role: Role,
  count: number,
): readonly NodeSlot[] {
  const slots = nodes.filter((node) => node.role === role).map(slotOf);
  let index = 0;
  while (slots.length < count) {
    index = findFreeIndex(nodes, role, index + 1);
    slots.push(slotName(role, index));
  }
  return slots.slice(0, count);
}

/**
 * Raises the default node counts to include the nodes that have their own cloud-config, so that files for w1,
 * w2 and w3 mean three workers. Counting stops at the first node without a file, because w7 alone may be a
 * typo.
 */
export function inferNodeCounts(
  defaults: NodeCounts,
  cloudConfigs: CloudConfigs,
  existingNodes: readonly NodePlan[] = [],
): NodeCounts {
  const inferCount = (role: Role): number => {
    const defaultCount = defaults[countKeys[role]];
    const countMax = defaultCount + listNodeFiles(cloudConfigs, role).length;
    const nextSlots = listSlots(existingNodes, role, countMax).slice(defaultCount);
    const gap = nextSlots.findIndex((slot) => cloudConfigs[slot] === undefined);
    return gap < 0 ? countMax : defaultCount + gap;
  };
  return { central: inferCount('central'), workers: inferCount('worker') };
}
