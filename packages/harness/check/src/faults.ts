// Derives the types of faults from the descriptors in fault-kinds/, and provides functions that classify and
// describe a fault. Browser pages import this file too, so it must not depend on Node.
import type {
  LinkEffect,
  LinkFaultDescriptor,
  MachineEffect,
  NodeFaultDescriptor,
} from './fault-kinds/descriptor.js';
import type { FaultParameter, ParameterValues } from './fault-kinds/parameters.js';
import { faultDescriptors } from './fault-kinds/registry.js';
import { describeDamage } from './fault-kinds/file-damage.js';
import type { FileDamage } from './fault-kinds/file-damage.js';
import { describeUnsyncedData } from './power-loss-report.js';
import type { PowerLossReport } from './power-loss-report.js';

export { describeDamage };
export type { DamageMode, FileDamage } from './fault-kinds/file-damage.js';
export type { UnsyncedData } from './power-loss-report.js';

export { isTextType, parameterTypes, toParameterSchema } from './fault-kinds/parameters.js';
export type { FaultParameter, ParameterValues };

/**
 * A directed link: the traffic from one node to another, regardless of which side dialed. One end
 * may be `client`.
 */
export type DirectedLink = { readonly from: string; readonly to: string };

/** The link endpoint that represents etcd clients on the host, other than Corral's own connections. */
export const clientEndpoint = 'client';

type Descriptors = typeof faultDescriptors;

export type Fault = {
  [Kind in keyof Descriptors]: { readonly kind: Kind } & FieldsOf<Descriptors[Kind]>;
}[keyof Descriptors];

type FieldsOf<Descriptor> =
  Descriptor extends NodeFaultDescriptor<infer Values>
    ? {
        /** One node, or several separated by commas. See `getAffectedNodes`. */
        readonly node: string;
        /** Limits a `kill` or `pause` to this unit and its containers. */
        readonly unit?: string | undefined;
      } & Values
    : Descriptor extends LinkFaultDescriptor<infer Values>
      ? {
          readonly links: readonly DirectedLink[];
          /**
           * Whether a fault on a link between `client` and a node also affects the ports that the node
           * publishes with `--publish`.
           */
          readonly published?: boolean | undefined;
        } & Values
      : unknown;

/** A fault that a user requests. */
export type FaultSpec = Fault;

export type FaultKind = FaultSpec['kind'];
export type NodeFault = Extract<Fault, { readonly node: string }>;
export type NodeFaultKind = NodeFault['kind'];
export type LinkFault = Extract<Fault, { readonly links: unknown }>;
export type LinkFaultKind = LinkFault['kind'];
type ClusterFaultKind = Exclude<Fault['kind'], NodeFaultKind | LinkFaultKind>;

/** An active fault, as `corral fault ls -o json` prints it. */
export type FaultRecord = {
  readonly id: number;
  readonly spec: Fault;
  /** When the fault was injected (ISO 8601). */
  readonly since: string;
  /** When the fault heals by itself (ISO 8601), or null if it lasts until it is healed. */
  readonly until: string | null;
  /** What the fault affects and what it misses. Absent only if an older release injected the fault. */
  readonly reach?: FaultReach;
} & DataReport;

/** What a fault did to the data of its nodes. Healing does not undo it. */
export type DataReport = PowerLossReport & {
  /** For a `corrupt` fault, the file that it damaged on each node. */
  readonly damage?: readonly FileDamage[];
};

/** The result of injecting an instantaneous fault, such as `reset`. */
export type OneShotResult = Pick<FaultRecord, 'spec' | 'reach'> &
  Partial<Record<'id' | 'until' | keyof DataReport, undefined>>;

/** Which programs a fault affects and which it misses, among those that were running when it was injected. */
export type FaultReach = {
  /** What the fault affects, in phrases such as "all processes of n1". */
  readonly reached: readonly string[];
  /** What the fault does not affect. */
  readonly missed: readonly FaultMiss[];
};

export const missCauses = [
  'clock',
  'outside-disk',
  'process-node',
  'old-node',
  'published-port',
  'unknown-container',
  'node-down',
  'shared-volume',
] as const;

export type FaultMiss = {
  readonly node: string;
  readonly cause: (typeof missCauses)[number];
  /**
   * The units that the fault misses, by name, and the containers, as `container NAME`. Empty if it misses
   * ports or disks.
   */
  readonly units: readonly string[];
  readonly message: string;
  readonly remedy: string;
  /** Set if `reached` already names the missed units, so that no warning is needed. */
  readonly isInResult?: boolean;
};

export function formatMiss({ message, remedy }: FaultMiss): string {
  return `${message}; fix: ${remedy}`;
}

export function listWarnings({ missed }: FaultReach): readonly string[] {
  return missed.filter(({ isInResult }) => isInResult !== true).map(formatMiss);
}

/** Describes the data that a fault damaged or lost. Returns undefined for a fault that does not affect data. */
export function describeDataReport({ damage = [], ...report }: DataReport): string | undefined {
  return damage.length > 0 ? damage.map(describeDamage).join('; ') : describeUnsyncedData(report);
}

export const faultKinds = Object.keys(faultDescriptors) as readonly Fault['kind'][];
export const nodeFaultKinds = faultKinds.filter(isNodeKind);
export const linkFaultKinds = faultKinds.filter(isLinkKind);
export const clusterFaultKinds = faultKinds.filter(isClusterKind);

export const nodeFaults = toTable<NodeFaultKind, NodeFaultDescriptor<ParameterValues>>(
  nodeFaultKinds,
);
export const linkFaults = toTable<LinkFaultKind, LinkFaultDescriptor<ParameterValues>>(
  linkFaultKinds,
);
export const clusterFaults: Pick<Descriptors, ClusterFaultKind> = {
  discovery: faultDescriptors.discovery,
  'no-leader': faultDescriptors['no-leader'],
};

function toTable<Kind extends NodeFaultKind | LinkFaultKind, Descriptor>(
  kinds: readonly Kind[],
): Readonly<Record<Kind, Descriptor>> {
  const entries = kinds.map((kind) => [kind, faultDescriptors[kind]]);
  return Object.fromEntries(entries) as Record<Kind, Descriptor>;
}

export const blockingKinds = linkFaultKinds.filter((kind) => linkFaults[kind].blocks === true);

/**
 * The fault kinds that a check of etcd can inject. They are the node and link faults of `corral fault` except
 * `corrupt` and `ip-change`, and two kinds take the place of `cut`: `partition` isolates the target nodes from
 * all others, and `one-way` does so in one direction only. If all central nodes are targets, they are isolated
 * from each other.
 */
export type CheckFaultKind =
  | Exclude<NodeFaultKind, 'corrupt' | 'ip-change'>
  | 'partition'
  | 'one-way'
  | Exclude<LinkFaultKind, 'cut'>;

/** The network faults that a check can inject. They need at least two central nodes. */
export const checkLinkFaultKinds: readonly CheckFaultKind[] = linkFaultKinds.flatMap((kind) =>
  kind === 'cut' ? (['partition', 'one-way'] as const) : [kind],
);

const checkNodeFaultKinds = nodeFaultKinds.filter(
  (kind) => kind !== 'corrupt' && kind !== 'ip-change',
);

/**
 * The fault kinds that a check can inject with any store. This list must not change, because users' programs
 * pass it together with a seed, and the same seed must keep giving the same faults.
 */
export const checkFaultKinds: readonly CheckFaultKind[] = [
  ...checkNodeFaultKinds.filter((kind) => !needsMachineControl(kind)),
  ...checkLinkFaultKinds,
];

export const allCheckFaultKinds: readonly CheckFaultKind[] = [
  ...checkFaultKinds,
  ...checkNodeFaultKinds.filter(needsMachineControl),
];

type ClusterFaultTexts = Readonly<Record<'where' | 'mark' | 'title' | 'story', string>>;

/**
 * Returns the display texts of a cluster-wide fault. Falls back to generic texts for an unknown kind, which a
 * newer daemon may report.
 */
export function getClusterFaultTexts(kind: string): ClusterFaultTexts {
  const textsByKind: Readonly<Record<string, ClusterFaultTexts>> = clusterFaults;
  return textsByKind[kind] ?? { where: kind, mark: kind, title: kind, story: `${kind} began` };
}

export function isNodeKind(kind: unknown): kind is NodeFaultKind {
  return findTarget(kind) === 'node';
}

export function isLinkKind(kind: unknown): kind is LinkFaultKind {
  return findTarget(kind) === 'link';
}

export function isClusterKind(kind: unknown): kind is ClusterFaultKind {
  return findTarget(kind) === 'cluster';
}

function findTarget(kind: unknown): string | undefined {
  const knownKind = faultKinds.find((candidate) => candidate === kind);
  return knownKind && faultDescriptors[knownKind].target;
}

export function getDescriptor(kind: NodeFaultKind | LinkFaultKind) {
  return isNodeKind(kind) ? nodeFaults[kind] : linkFaults[kind];
}

/** Returns the kind's parameters, each with the name of its JSON field. */
export function listParameters(
  kind: NodeFaultKind | LinkFaultKind,
): readonly (readonly [string, FaultParameter])[] {
  return Object.entries(getDescriptor(kind).parameters);
}

export function getParameterValues(spec: NodeFault | LinkFault): ParameterValues {
  const fields: Readonly<Record<string, unknown>> = spec;
  const entries = listParameters(spec.kind).map(([name]) => [name, fields[name]]);
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined)) as ParameterValues;
}

/** Returns the fault's severity for display, such as "80 ms", most important first. */
export function listAmounts(spec: NodeFault | LinkFault): readonly string[] {
  return getDescriptor(spec.kind).listAmounts?.(getParameterValues(spec)) ?? [];
}

/** Returns a text such as "killed", "slow, 80 ms, 1 Mbit/s" or "loses 30%". */
export function describeEffect(spec: NodeFault | LinkFault): string {
  const descriptor = getDescriptor(spec.kind);
  return descriptor.formatLabel?.(getParameterValues(spec)) ?? descriptor.past;
}

/**
 * Returns the fault's lasting effect on the traffic of each link that it affects, or undefined if it has
 * none.
 */
export function getLinkEffect(spec: Fault): LinkEffect | undefined {
  if (spec.kind === 'no-leader') return { cut: true };
  return 'links' in spec ? linkFaults[spec.kind].linkRule?.(getParameterValues(spec)) : undefined;
}

/** Returns the fault's lasting effect on the disks and clocks of its nodes, or undefined if it has none. */
export function getMachineEffect(spec: Fault): MachineEffect | undefined {
  return 'node' in spec
    ? findNodeDescriptor(spec.kind)?.machineRule?.(getParameterValues(spec))
    : undefined;
}

/** Whether the kind acts on a node's disk or clock. */
export function needsMachineControl(kind: string): boolean {
  if (kind === 'corrupt') return true;
  const descriptor = findNodeDescriptor(kind);
  return descriptor?.machineRule !== undefined || descriptor?.losesUnsyncedData === true;
}

/**
 * Returns the descriptor of a node fault. Returns undefined for an unknown kind, which a newer daemon may
 * report.
 */
function findNodeDescriptor(kind: string): NodeFaultDescriptor<ParameterValues> | undefined {
  return isNodeKind(kind) ? nodeFaults[kind] : undefined;
}

/** Returns the unit that the fault hits instead of the whole node, if any. */
export function getUnit(spec: FaultSpec): string | undefined {
  return 'unit' in spec ? spec.unit : undefined;
}

/**
 * Formats the target of a node fault, such as "n1" or "db.service on n1". `nodes` is the already formatted
 * list of the fault's nodes.
 */
export function formatNodeTarget(spec: Fault, nodes: string): string {
  const unit = getUnit(spec);
  return unit === undefined ? nodes : `${unit} on ${nodes}`;
}

/** Whether the fault may keep the member on `node` from serving its clients. */
export function impairsNode(spec: Fault, node: string): boolean {
  return (
    'node' in spec &&
    spec.unit === undefined &&
    findNodeDescriptor(spec.kind)?.keepsServing !== true &&
    getAffectedNodes(spec).includes(node)
  );
}

/** Whether the fault keeps `node` from running: killed, paused or stopped. */
export function takesDown(spec: Fault, node: string): boolean {
  return impairsNode(spec, node) && getMachineEffect(spec) === undefined;
}

/** Returns why nodes of this runtime do not support the fault, or undefined if they do. */
export function getUnsupportedReason(
  spec: Pick<FaultSpec, 'kind'>,
  runtime: 'process' | 'docker',
  store: 'corral' | 'etcd' = 'corral',
): string | undefined {
  if (store === 'etcd' && needsMachineControl(spec.kind))
    return "it acts inside Corral's own programs, and with --store etcd the members run a real etcd";
  const isProcess = runtime === 'process';
  return isProcess && !isClusterKind(spec.kind)
    ? getDescriptor(spec.kind).notOnProcesses
    : undefined;
}

export function getAffectedNodes(spec: Fault): readonly string[] {
  if ('node' in spec) return spec.node.split(',');
  if (!('links' in spec)) return [];
  const endpoints = new Set(spec.links.flatMap(({ from, to }) => [from, to]));
  return [...endpoints].filter((name) => name !== clientEndpoint);
}

/** Returns the nodes that `links` connect to the `client` endpoint, in either direction. */
export function listClientPeers(links: readonly DirectedLink[]): readonly string[] {
  const peers = links.flatMap(({ from, to }) => {
    if (from === clientEndpoint) return [to];
    return to === clientEndpoint ? [from] : [];
  });
  return [...new Set(peers)];
}

export function blockedLinks(spec: Fault): readonly DirectedLink[] {
  return 'links' in spec && linkFaults[spec.kind].blocks === true ? spec.links : [];
}

export function linksBetween(
  a: readonly string[],
  b: readonly string[],
  options: { readonly oneWay?: boolean } = {},
): readonly DirectedLink[] {
  return a.flatMap((from) =>
    b.flatMap((to) =>
      options.oneWay === true
        ? [{ from, to }]
        : [
            { from, to },
            { from: to, to: from },
          ],
    ),
  );
}

export function linksAmong(names: readonly string[]): readonly DirectedLink[] {
  return names.flatMap((name, i) => linksBetween([name], names.slice(i + 1)));
}

/**
 * The two groups of nodes that a link fault separates. Unless `isMutual` is set, it affects only
 * traffic from `left` to `right`.
 */
type PartitionSides = {
  readonly left: readonly string[];
  readonly right: readonly string[];
  readonly isMutual: boolean;
};

export function getPartitionSides(links: readonly DirectedLink[]): PartitionSides {
  const from = [...new Set(links.map((link) => link.from))];
  const [first = ''] = from;
  const isMutual = links.some(({ to }) => to === first);
  // Take the targets of the first node's links as the right side. If links go both ways, these nodes are also
  // in `from`, so remove them from the left side.
  const right = new Set(links.filter((link) => link.from === first).map(({ to }) => to));
  return {
    left: isMutual ? from.filter((name) => !right.has(name)) : from,
    right: [...right],
    isMutual,
  };
}
