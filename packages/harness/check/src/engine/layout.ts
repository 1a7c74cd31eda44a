// The nodes of a check's target, and what a scheduled fault means on them.
import {
  getParameterValues,
  isLinkKind,
  isNodeKind,
  linksBetween,
  needsMachineControl,
} from '../faults.js';
import type { Fault, NodeFault } from '../faults.js';
import { hitsNodes, toRole } from './schedule.js';
import type { Round, ScheduledFault, ScheduledKind } from './schedule.js';

export type Layout = {
  /**
   * Names the user's service in messages, as in `db.service, proxy.service`. The option `unit` accepts this text.
   * Absent in a check of etcd.
   */
  readonly unit?: string;
  /** The targets that run each unit of the service. */
  readonly nodesByUnit?: Readonly<Record<string, readonly string[]>>;
  /** The nodes that faults hit: those that run the service, or etcd's voting members. */
  readonly targets: readonly string[];
  /** The replicas of a round that names no `group`. Default: `targets`. */
  readonly defaultGroup?: readonly string[];
  /** The targets whose data a disk fault reaches. */
  readonly diskTargets: readonly string[];
  /** The nodes that are not targets. */
  readonly others: readonly string[];
  /** The central nodes among `others`. */
  readonly central: readonly string[];
  /** Set for a Compose project, whose nodes can change their addresses. */
  readonly isCompose?: boolean;
  /** Why a network fault would not reach the target, if it would not. */
  readonly partitionLimit?: string | undefined;
};

export function listUnitsOn({ nodesByUnit = {} }: Layout, node: string): readonly string[] {
  return Object.entries(nodesByUnit).flatMap(([unit, nodes]) => (nodes.includes(node) ? unit : []));
}

/** Returns the layout whose targets are only the replicas in `group`. Roles, majorities and partitions refer to those. */
export function narrowLayout<T extends Layout>(layout: T, group = layout.defaultGroup): T {
  if (group === undefined) return layout;
  const { targets, diskTargets, others, nodesByUnit = {} } = layout;
  const isInGroup = (node: string): boolean => group.includes(node);
  const units = Object.entries(nodesByUnit).filter(([, nodes]) => nodes.some(isInGroup));
  return {
    ...layout,
    targets: targets.filter(isInGroup),
    diskTargets: diskTargets.filter(isInGroup),
    others: [...targets.filter((node) => !isInGroup(node)), ...others],
    nodesByUnit: Object.fromEntries(units.map(([unit, nodes]) => [unit, nodes.filter(isInGroup)])),
  };
}

export function needsDisk(kind: ScheduledKind): boolean {
  return needsMachineControl(kind) && kind !== 'clock';
}

/** Returns why the target cannot get faults of this kind, or undefined if it can. */
export function explainUnavailable(
  kind: ScheduledKind,
  { unit, targets, diskTargets, others, isCompose, partitionLimit }: Layout,
): string | undefined {
  if (!hitsNodes(kind))
    return targets.length + others.length === 1 ? 'the cluster has one node' : partitionLimit;
  if (kind === 'ip-change' && isCompose !== true) return 'it needs a Compose project';
  if (unit === undefined)
    return kind === 'kill-unit' || kind === 'corrupt' ? 'it needs --client' : undefined;
  if (kind === 'clock') return "it shifts only the clocks of Corral's own programs";
  return needsDisk(kind) && diskTargets.length === 0
    ? 'no node of the service has a disk'
    : undefined;
}

export function usesRoles({ nodes = [], faults }: Round, { targets, others }: Layout): boolean {
  const names = [...nodes, ...faults.flatMap((fault) => [...fault.nodes, ...(fault.peers ?? [])])];
  return names.some((name) => !targets.includes(name) && !others.includes(name));
}

/** Puts `@` before each role that is also a node's name. All nodes of the round's faults must be roles. */
export function escapeRoles(round: Round, { targets, others }: Layout): Round {
  const escape = (role: string): string =>
    [...targets, ...others].includes(role) ? `@${role}` : role;
  return {
    ...round,
    faults: round.faults.map((fault) => ({ ...fault, nodes: fault.nodes.map(escape) })),
  };
}

/**
 * Replaces the round's roles by names. A node's name takes precedence over a role without `@`. The primaries of other shards
 * among `primaries` get the last roles.
 */
export function resolveRoles(
  round: Round,
  layout: Layout,
  primary: string | undefined,
  primaries: readonly string[] = [],
): Round {
  const { targets, others } = narrowLayout(layout, round.group);
  const rank = (node: string): number => (node === primary ? -1 : Number(primaries.includes(node)));
  const order = targets.toSorted((a, b) => rank(a) - rank(b));
  const resolve = (names: readonly string[]): readonly string[] =>
    names.map((name) =>
      [...targets, ...others].includes(name)
        ? name
        : (order.find((_, i) => toRole(i) === name.replace(/^@/, '')) ?? name),
    );
  return {
    ...round,
    ...(round.nodes && { nodes: resolve(round.nodes) }),
    faults: round.faults.map((fault) => ({
      ...fault,
      nodes: resolve(fault.nodes),
      ...(fault.peers && { peers: resolve(fault.peers) }),
    })),
  };
}

/** The fault's roles must have been resolved. `runSeed` decides what a power loss without a seed does to etcd. */
export function toFaultSpecs(
  fault: ScheduledFault,
  layout: Layout,
  runSeed?: number,
  group?: readonly string[],
): readonly Fault[] {
  const { unit, nodesByUnit = {} } = layout;
  const { targets, others } = narrowLayout(layout, group);
  const { kind, nodes, peers, oneWay = kind === 'one-way', incoming } = fault;
  const values =
    isNodeKind(kind) || isLinkKind(kind)
      ? getParameterValues({ ...fault, node: '' } as NodeFault)
      : {};
  if (fault.unit !== undefined)
    return [{ kind: kind === 'pause' ? kind : 'kill', node: nodes.join(','), unit: fault.unit }];
  if (kind === 'kill-unit') {
    return Object.entries(nodesByUnit)
      .map(([name, hosts]) => ({
        kind: 'kill' as const,
        node: nodes.filter((node) => hosts.includes(node)).join(','),
        unit: name,
      }))
      .filter(({ node }) => node !== '');
  }
  if (hitsNodes(kind)) {
    // A fault of a whole node's processes is injected once for each node, as in the histories that saved schedules
    // replay. Faults of units, disks, clocks and power take a list of nodes.
    const lists = unit === undefined && !needsMachineControl(kind) ? nodes : [nodes.join(',')];
    return lists.map(
      (node) =>
        ({ kind, node, ...(kind === 'power-loss' && { seed: runSeed }), ...values }) as Fault,
    );
  }
  const connect = (near: readonly string[], far: readonly string[]) =>
    incoming === true ? linksBetween(far, near, { oneWay }) : linksBetween(near, far, { oneWay });
  // If all replicas are hit, separate them from each other, because they could otherwise continue together.
  const links =
    peers === undefined && nodes.length > 1 && targets.every((node) => nodes.includes(node))
      ? nodes.flatMap((node, i) => connect([node], nodes.slice(i + 1)))
      : connect(
          nodes,
          (peers ?? [...targets, ...others]).filter((node) => !nodes.includes(node)),
        );
  return [
    { kind: kind === 'partition' || kind === 'one-way' ? 'cut' : kind, links, ...values } as Fault,
  ];
}
