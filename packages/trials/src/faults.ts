// Faults as data: what can be broken, whoever does it and however, and what all programs have to know of each
// kind. A new one is an entry here; the compiler names what else it needs. Also for pages in a browser: nothing
// here needs Node.

/** A directed link: what travels from one node to another, whoever dialled. One end may be `client`. */
export type LinkName = { readonly from: string; readonly to: string };

/** The programs of this machine that are on no node: clients of the stores, Corral itself not among them. */
export const client = 'client';

export type Fault =
  /** Everything on a node: SIGKILL, SIGSTOP, or an orderly end. */
  | { readonly kind: 'kill' | 'pause' | 'stop'; readonly node: string }
  /** The discovery service, as if it had gone from the network. */
  | { readonly kind: 'discovery' }
  /** All members run, and none of them reaches another: nobody leads, and no write succeeds. */
  | { readonly kind: 'no-leader' }
  /** Bytes stall; or connections are reset, once or with new ones refused. */
  | { readonly kind: 'cut' | 'refuse' | 'reset'; readonly links: readonly LinkName[] }
  | {
      readonly kind: 'slow';
      readonly links: readonly LinkName[];
      readonly delayMs: number;
      readonly jitterMs: number;
      readonly bytesPerSecond?: number | undefined;
    }
  /** A part of the packets is lost, 0 to 1. */
  | { readonly kind: 'drop'; readonly links: readonly LinkName[]; readonly lossRatio: number };

/** What may be asked for. A clock or a disk of its own has no node: that is refused with the reason. */
export type FaultSpec = Fault | { readonly kind: 'clock' | 'disk'; readonly on: string };

export type FaultKind = FaultSpec['kind'];
export type NodeFaultKind = Extract<Fault, { readonly node: string }>['kind'];
export type LinkFault = Extract<Fault, { readonly links: unknown }>;
export type LinkFaultKind = LinkFault['kind'];
type WholeFaultKind = Exclude<Fault['kind'], NodeFaultKind | LinkFaultKind>;

/** A fault in force, as `corral fault ls -o json` prints it. */
export type FaultRecord = {
  readonly id: number;
  readonly spec: Fault;
  /** ISO 8601. */
  readonly since: string;
  readonly until: string | null;
};

type Description = {
  /** For `corral fault --help`. */
  readonly help: string;
  /** "n2 was killed". */
  readonly past: string;
  /** On the dashboard, where it can be had with a click. */
  readonly button?: string;
};

/** They need a running node, and are methods of its handle. */
export const nodeFaults: Readonly<Record<NodeFaultKind, Description>> = {
  kill: {
    help: 'send SIGKILL to all processes of a node; it stays down until healed',
    past: 'killed',
    button: 'Kill',
  },
  pause: { help: 'freeze all processes of a node with SIGSTOP', past: 'paused', button: 'Pause' },
  stop: { help: 'shut a node down gracefully', past: 'stopped' },
};

type LinkDescription = Description & {
  /** Nothing gets through: that is proven, and a node may be lost to the others by it. */
  readonly blocks?: true;
  /** How much of it there is. */
  readonly measures: readonly MeasureName[];
  /** Why plain processes cannot have it: said instead of pretended. Containers have all. */
  readonly notOnProcesses?: string;
};

export const linkFaults: Readonly<Record<LinkFaultKind, LinkDescription>> = {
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

type MeasureName = 'delayMs' | 'jitterMs' | 'bytesPerSecond' | 'lossRatio';

type Measure = {
  /** Of the command, without dashes. */
  readonly flag: 'delay' | 'jitter' | 'rate' | 'loss';
  /** How the command has it: 80ms, 1mbit, 30%. */
  readonly value: 'duration' | 'rate' | 'percent';
  readonly help: string;
  /** As the command has it where nothing is said. */
  readonly usual?: string;
  readonly isOptional?: true;
  readonly max?: number;
};

/** The fields that tell how much of a fault there is: numbers of 0 or more. */
export const measures: Readonly<Record<MeasureName, Measure>> = {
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
 * They hit no single node or link. `command` has the words of `corral fault`, `mark` is for the timeline of a
 * check, and the last three are for events.
 */
export const wholeFaults = {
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
} as const satisfies Record<WholeFaultKind, unknown>;

type WholeFault = Readonly<Record<'where' | 'mark' | 'title' | 'story' | 'healed', string>>;

/** Also of a kind that only the keeper of a newer version knows. */
export function wholeFaultOf(kind: string): WholeFault {
  const known: Readonly<Record<string, WholeFault>> = wholeFaults;
  const [where, story, healed] = [kind, `${kind} began`, `${kind} is over`];
  return known[kind] ?? { where, mark: kind, title: kind, story, healed };
}

/** In the order of their tables. */
export const nodeFaultKinds = Object.keys(nodeFaults) as readonly NodeFaultKind[];
export const linkFaultKinds = Object.keys(linkFaults) as readonly LinkFaultKind[];
export const wholeFaultKinds = Object.keys(wholeFaults) as readonly WholeFaultKind[];

/** Those of links that nothing gets over. */
export const blockingKinds = linkFaultKinds.filter((kind) => linkFaults[kind].blocks === true);

export function isNodeKind(kind: unknown): kind is NodeFaultKind {
  return nodeFaultKinds.some((one) => one === kind);
}

export function isLinkKind(kind: unknown): kind is LinkFaultKind {
  return linkFaultKinds.some((one) => one === kind);
}

/** Why nodes of this kind cannot have it; undefined where they can. */
export function whyNot(spec: FaultSpec, runtime: 'process' | 'docker'): string | undefined {
  const isProcess = runtime === 'process';
  if ('on' in spec) {
    return `${isProcess ? 'process nodes' : 'container nodes'} share the ${spec.kind} of this machine`;
  }
  return isProcess && 'links' in spec ? linkFaults[spec.kind].notOnProcesses : undefined;
}

/** All nodes that it hits. */
export function nodesOf(spec: Fault): readonly string[] {
  if ('node' in spec) return [spec.node];
  if (!('links' in spec)) return [];
  const ends = new Set(spec.links.flatMap(({ from, to }) => [from, to]));
  return [...ends].filter((name) => name !== client);
}

/** How much there is of it, where that is said. */
export function measuresOf(spec: LinkFault): readonly (readonly [MeasureName, number])[] {
  const fields: Readonly<Record<string, unknown>> = spec;
  return linkFaults[spec.kind].measures.flatMap((name) => {
    const amount = fields[name];
    return typeof amount === 'number' ? [[name, amount] as const] : [];
  });
}

/** The links that nothing gets over. */
export function blockedLinks(spec: Fault): readonly LinkName[] {
  return 'links' in spec && linkFaults[spec.kind].blocks === true ? spec.links : [];
}

/** All links between two groups, in one or both directions. */
export function linksBetween(
  a: readonly string[],
  b: readonly string[],
  options: { readonly oneWay?: boolean } = {},
): readonly LinkName[] {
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

/** All links among the nodes of one group, in both directions. */
export function linksAmong(names: readonly string[]): readonly LinkName[] {
  return names.flatMap((one, i) => linksBetween([one], names.slice(i + 1)));
}

/** Two groups of nodes whose links a fault hits; from the first to the second only, unless it is mutual. */
export type Sides = {
  readonly left: readonly string[];
  readonly right: readonly string[];
  readonly isMutual: boolean;
};

export function sidesOf(links: readonly LinkName[]): Sides {
  const from = [...new Set(links.map((link) => link.from))];
  const [first = ''] = from;
  const isMutual = links.some(({ to }) => to === first);
  // Where links go both ways, those from the first node tell which nodes are on the other side.
  const right = new Set(links.filter((link) => link.from === first).map(({ to }) => to));
  return {
    left: isMutual ? from.filter((name) => !right.has(name)) : from,
    right: [...right],
    isMutual,
  };
}
