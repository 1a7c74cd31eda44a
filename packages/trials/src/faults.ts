// Describes node and link faults as data, independently of how they are injected. To add a fault
// kind, add an entry here, and the compiler will point out what else it needs. Browser pages import
// this file too, so it must not depend on Node.

/**
 * A directed link: the traffic from one node to another, regardless of which side dialed. One end
 * may be `client`.
 */
export type DirectedLink = { readonly from: string; readonly to: string };

/** The link endpoint that represents etcd clients on the host, other than Corral's own connections. */
export const clientEndpoint = 'client';

export type Fault =
  /** Affects all processes of a node: SIGKILL, SIGSTOP or a graceful shutdown. */
  | { readonly kind: 'kill' | 'pause' | 'stop'; readonly node: string }
  /** Makes the discovery service unreachable. */
  | { readonly kind: 'discovery' }
  /** All members keep running, but cannot reach each other. There is no leader, and no write succeeds. */
  | { readonly kind: 'no-leader' }
  /** `cut` stalls traffic. `reset` resets connections once, and `refuse` also refuses new ones. */
  | { readonly kind: 'cut' | 'refuse' | 'reset'; readonly links: readonly DirectedLink[] }
  | {
      readonly kind: 'slow';
      readonly links: readonly DirectedLink[];
      readonly delayMs: number;
      readonly jitterMs: number;
      readonly bytesPerSecond?: number | undefined;
    }
  /** Drops a fraction of the packets, from 0 to 1. */
  | { readonly kind: 'drop'; readonly links: readonly DirectedLink[]; readonly lossRatio: number };

/**
 * A fault that a user may request. `clock` and `disk` faults are always rejected with an
 * explanation, because nodes share the host's clock and disk.
 */
export type FaultSpec = Fault | { readonly kind: 'clock' | 'disk'; readonly on: string };

export type FaultKind = FaultSpec['kind'];
export type NodeFaultKind = Extract<Fault, { readonly node: string }>['kind'];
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
};

type FaultDescription = {
  /** The description in `corral fault --help`. */
  readonly help: string;
  /** The past participle for messages, as in "n2 was killed". */
  readonly past: string;
  /** The label of the dashboard button that injects the fault, if there is one. */
  readonly button?: string;
};

/** The faults that target a running node. Each is also a method of the node's handle. */
export const nodeFaults: Readonly<Record<NodeFaultKind, FaultDescription>> = {
  kill: {
    help: 'send SIGKILL to all processes of a node; it stays down until healed',
    past: 'killed',
    button: 'Kill',
  },
  pause: { help: 'freeze all processes of a node with SIGSTOP', past: 'paused', button: 'Pause' },
  stop: { help: 'shut a node down gracefully', past: 'stopped' },
};

type LinkFaultDescription = FaultDescription & {
  /**
   * Whether the fault blocks all traffic on its links, and so can isolate a node. After injecting
   * such a fault, Corral verifies that nothing gets through.
   */
  readonly blocks?: true;
  /** The parameters that set the fault's severity. */
  readonly measures: readonly FaultParameterName[];
  /**
   * If set, process nodes do not support the fault, and this is the reason that the user sees.
   * Container nodes support all link faults.
   */
  readonly notOnProcesses?: string;
};

export const linkFaults: Readonly<Record<LinkFaultKind, LinkFaultDescription>> = {
  cut: {
    help: 'cut all links between two groups of nodes, such as n1,n2 / n3',
    past: 'cut',
    button: 'Cut',
    blocks: true,
    measures: [],
  },
  refuse: {
    help: 'reset the connections on a link, such as n1:n3, and refuse new ones',
    past: 'refused',
    button: 'Refuse',
    blocks: true,
    measures: [],
  },
  reset: {
    help: 'reset the connections on a link, such as n1:n3, once',
    past: 'reset',
    measures: [],
  },
  slow: {
    help: 'add latency to a link, such as n1:n3, or limit its bandwidth',
    past: 'slowed',
    button: 'Slow',
    measures: ['delayMs', 'jitterMs', 'bytesPerSecond'],
  },
  drop: {
    help: 'drop packets on a link, such as n1:n3 (container nodes only)',
    past: 'made lossy',
    button: 'Drop',
    measures: ['lossRatio'],
    notOnProcesses:
      'process nodes share one network stack, and TCP hides packet loss from them; cut or slow a link instead',
  },
};

type FaultParameterName = 'delayMs' | 'jitterMs' | 'bytesPerSecond' | 'lossRatio';

type FaultParameter = {
  /** Without the leading dashes. */
  readonly flag: 'delay' | 'jitter' | 'rate' | 'loss';
  /** The format of the flag's value, such as 80ms, 1mbit or 30%. */
  readonly value: 'duration' | 'rate' | 'percent';
  readonly help: string;
  /** The flag's default value, in command-line syntax. */
  readonly usual?: string;
  readonly isOptional?: true;
  readonly max?: number;
};

/** The fields that set a fault's severity. Their values are non-negative numbers. */
export const faultParameters: Readonly<Record<FaultParameterName, FaultParameter>> = {
  delayMs: { flag: 'delay', value: 'duration', help: 'latency to add' },
  jitterMs: {
    flag: 'jitter',
    value: 'duration',
    help: 'maximum random latency to add on top of --delay',
  },
  bytesPerSecond: {
    flag: 'rate',
    value: 'rate',
    help: 'bandwidth limit, such as 1mbit',
    isOptional: true,
  },
  lossRatio: {
    flag: 'loss',
    value: 'percent',
    help: 'percentage of packets to drop',
    usual: '30%',
    max: 1,
  },
};

/**
 * Texts for the faults that affect the whole cluster:
 * - `command`: the arguments of `corral fault`.
 * - `where`: what the fault affects.
 * - `mark`: its label in a check's timeline.
 * - `title`, `story`, `healed`: the event's title, and its messages for injection and healing.
 */
export const clusterFaults = {
  discovery: {
    command: ['kill', 'discovery'],
    where: 'discovery',
    mark: 'the discovery service is down',
    title: 'discovery service down',
    story: 'the discovery service was taken down',
    healed: 'the discovery service is back',
  },
  'no-leader': {
    help: 'keep all members running but without a leader, so that no write succeeds',
    command: ['no-leader'],
    where: 'all central nodes',
    mark: 'no leader',
    title: 'leader election blocked',
    story: 'the members were prevented from electing a leader',
    healed: 'the members can elect a leader again',
  },
} as const satisfies Record<ClusterFaultKind, unknown>;

type ClusterFaultTexts = Readonly<Record<'where' | 'mark' | 'title' | 'story' | 'healed', string>>;

/** Falls back to generic texts for an unknown kind, which a newer daemon may report. */
export function getClusterFaultTexts(kind: string): ClusterFaultTexts {
  const textsByKind: Readonly<Record<string, ClusterFaultTexts>> = clusterFaults;
  const [where, story, healed] = [kind, `${kind} began`, `${kind} is over`];
  return textsByKind[kind] ?? { where, mark: kind, title: kind, story, healed };
}

export const nodeFaultKinds = Object.keys(nodeFaults) as readonly NodeFaultKind[];
export const linkFaultKinds = Object.keys(linkFaults) as readonly LinkFaultKind[];
export const clusterFaultKinds = Object.keys(clusterFaults) as readonly ClusterFaultKind[];

export const blockingKinds = linkFaultKinds.filter((kind) => linkFaults[kind].blocks === true);

export function isNodeKind(kind: unknown): kind is NodeFaultKind {
  return nodeFaultKinds.some((candidate) => candidate === kind);
}

export function isLinkKind(kind: unknown): kind is LinkFaultKind {
  return linkFaultKinds.some((candidate) => candidate === kind);
}

/** Returns why nodes of this runtime do not support the fault, or undefined if they do. */
export function getUnsupportedReason(
  spec: FaultSpec,
  runtime: 'process' | 'docker',
): string | undefined {
  const isProcess = runtime === 'process';
  if ('on' in spec) {
    return `${isProcess ? 'process nodes' : 'container nodes'} share the ${spec.kind} of this machine`;
  }
  return isProcess && 'links' in spec ? linkFaults[spec.kind].notOnProcesses : undefined;
}

export function getAffectedNodes(spec: Fault): readonly string[] {
  if ('node' in spec) return [spec.node];
  if (!('links' in spec)) return [];
  const endpoints = new Set(spec.links.flatMap(({ from, to }) => [from, to]));
  return [...endpoints].filter((name) => name !== clientEndpoint);
}

export function getFaultParameters(
  spec: LinkFault,
): readonly (readonly [FaultParameterName, number])[] {
  const fields: Readonly<Record<string, unknown>> = spec;
  return linkFaults[spec.kind].measures.flatMap((name) => {
    const value = fields[name];
    return typeof value === 'number' ? [[name, value] as const] : [];
  });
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
export type PartitionSides = {
  readonly left: readonly string[];
  readonly right: readonly string[];
  readonly isMutual: boolean;
};

export function getPartitionSides(links: readonly DirectedLink[]): PartitionSides {
  const from = [...new Set(links.map((link) => link.from))];
  const [first = ''] = from;
  const isMutual = links.some(({ to }) => to === first);
  // If links go both ways, the targets of the first node's links make up the other side.
  const right = new Set(links.filter((link) => link.from === first).map(({ to }) => to));
  return {
    left: isMutual ? from.filter((name) => !right.has(name)) : from,
    right: [...right],
    isMutual,
  };
}

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `getClusterFaultTexts`. */
  getClusterFaultTexts as wholeFaultOf,
  /** @deprecated Use `getUnsupportedReason`. */
  getUnsupportedReason as whyNot,
  /** @deprecated Use `getAffectedNodes`. */
  getAffectedNodes as nodesOf,
  /** @deprecated Use `getFaultParameters`. */
  getFaultParameters as measuresOf,
  /** @deprecated Use `getPartitionSides`. */
  getPartitionSides as sidesOf,
  /** @deprecated Use `DirectedLink`. */
  type DirectedLink as LinkName,
  /** @deprecated Use `clientEndpoint`. */
  clientEndpoint as client,
  /** @deprecated Use `faultParameters`. */
  faultParameters as measures,
  /** @deprecated Use `clusterFaults`. */
  clusterFaults as wholeFaults,
  /** @deprecated Use `clusterFaultKinds`. */
  clusterFaultKinds as wholeFaultKinds,
  /** @deprecated Use `PartitionSides`. */
  type PartitionSides as Sides,
};
