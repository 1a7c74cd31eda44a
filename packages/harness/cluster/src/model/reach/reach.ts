// Works out a fault's reach: what the fault affects, and which of the user's programs it misses. Does no I/O.
import type { Remedy } from '@corral/kit';
import {
  clientEndpoint,
  getAffectedNodes,
  getMachineEffect,
  getUnit,
  linkFaults,
  listClientPeers,
} from '@corral/check/faults';
import type { Fault, FaultMiss, FaultReach, LinkFault } from '@corral/check/faults';
import { formatList } from '../events/describe-fault.js';
import type { ClusterPlan } from '../plan/cluster-plan.js';
import type { ComposeContainer } from '../plan/compose-plan.js';
import { capabilitiesOf } from '../runtime/capabilities.js';
import type { DiskCoverage } from '../runtime/machine-faults.js';
import type { UnitTarget } from '../runtime/unit-faults.js';
import { nameFlag } from '../status/missing-nodes.js';
import { storeUnit } from '../store-settings/store-unit.js';
import { formatRecreateRemedy } from './compose-layer.js';
import type { LayerObstacle } from './compose-layer.js';
import { formatDiskRemedy } from './disk-remedy.js';

/** One of the user's units or containers that currently has a process. */
export type UserProgram = {
  readonly name: string;
  /** Whether the program is a container that has its own network and does not run as root. */
  readonly isNonRootContainer?: boolean;
  /**
   * A file outside the disks from `--disk` that the program has open for writing. Absent if the program also
   * has a file open for writing on such a disk.
   */
  readonly fileOutsideDisks?: string | undefined;
  /** Whether the program is a container that mounts none of the node's disks. */
  readonly mountsNoDisk?: boolean;
};

export type NodeFacts = {
  readonly name: string;
  /** The node's position, such as n1 or w2, by which `--disk` refers to it. */
  readonly slot: string;
  /** etcd's data directory. Present only if the node runs a member. */
  readonly dataDir?: string | undefined;
  /** Whether the node has no client proxy, usually because it runs no etcd. */
  readonly lacksClientProxy?: boolean;
  readonly isMember?: boolean;
  /** Whether the node's etcd unit runs a program from `--replace`. */
  readonly isReplaced?: boolean;
  /** The advertised client ports at which Corral cannot tell the host's clients from its own connections. */
  readonly unfaultedPorts?: readonly number[];
  readonly publishedPorts: readonly number[];
  readonly programs: readonly UserProgram[];
  /** Which of the node's files the fault applies to. Present only for disk faults and power losses. */
  readonly coverage?: DiskCoverage | undefined;
  readonly isOutdated?: boolean;
  /** Whether the node was down before the fault. */
  readonly wasDown?: boolean;
  /** Present on a node of a Compose service. */
  readonly compose?: Pick<
    ComposeContainer,
    'unit' | 'diskPaths' | 'sharedPaths' | 'sharedDiskPaths'
  > & {
    /** Whether the files that the container writes outside its volumes are on no disk. */
    readonly layerObstacle?: LayerObstacle | undefined;
  };
  /** The targeted unit. Present only for a fault on a single unit. */
  readonly unit?: UnitTarget | undefined;
};

export type ReachFacts = Pick<ClusterPlan, 'name' | 'runtime'> & {
  readonly nodes: readonly NodeFacts[];
  /** Whether a container of the user is on the cluster's network. Set only for a fault on `client`. */
  readonly hasClientContainers?: boolean;
};

/**
 * Lists what the fault affects and what it misses. Ignores the nodes in `facts` that the fault does not
 * affect, or no longer affects.
 */
export function decideReach(spec: Fault, facts: ReachFacts): FaultReach {
  const affected = getAffectedNodes(spec);
  const nodes = facts.nodes.filter(({ name }) => affected.includes(name));
  if ('links' in spec) {
    const parts = [
      decideNodeLinks(spec, { ...facts, nodes }),
      decideClientLinks(spec, { ...facts, nodes }),
    ];
    return {
      reached: parts.flatMap(({ reached }) => reached),
      missed: [
        ...parts.flatMap(({ missed }) => missed),
        ...nodes.flatMap((node) => findOldNodeMisses(spec, node, facts)),
        ...nodes.flatMap((node) => findAdvertisedUrlMisses(spec, node, facts)),
      ],
    };
  }
  const unit = getUnit(spec);
  if (unit !== undefined) return decideUnit(unit, nodes);
  const processes = `all processes of ${formatNames(nodes)}`;
  switch (spec.kind) {
    case 'kill':
    case 'pause':
    case 'stop':
      return { reached: [processes], missed: [] };
    case 'ip-change':
      return { reached: [processes, `the IP address of ${formatNames(nodes)}`], missed: [] };
    case 'corrupt':
      return {
        reached: [processes, ...nodes.map(({ name }) => `one file on a disk of ${name}`)],
        missed: [],
      };
    case 'discovery':
      return { reached: ['the discovery service'], missed: [] };
    case 'no-leader':
      return { reached: [`${describeTraffic(facts)} between the central nodes`], missed: [] };
    case 'clock':
      return {
        reached: [`only Corral's programs on ${formatNames(nodes)}`],
        missed: nodes.flatMap((node) =>
          toMisses(node, node.programs, {
            cause: facts.runtime === 'process' ? 'process-node' : 'clock',
            reason: "third-party programs use the host's clock",
            remedy: 'set the time in the program itself, for example with libfaketime',
          }),
        ),
      };
    case 'disk':
    case 'power-loss':
      return {
        reached: [...(spec.kind === 'disk' ? [] : [processes]), ...describeFiles(spec, nodes)],
        missed: nodes.flatMap((node) =>
          isWrittenBack(spec, node) ? [toWriteBackMiss(node)] : findFileMisses(spec, node, facts),
        ),
      };
    default:
      return spec satisfies never;
  }
}

export const containerNodesRemedy: Remedy = 'use container nodes: --runtime docker';

function decideUnit(unit: string, nodes: readonly NodeFacts[]): FaultReach {
  const containers = nodes.flatMap((node) =>
    (node.unit?.containers ?? []).map((name) => `container ${name} on ${node.name}`),
  );
  const missed = nodes.flatMap((node) =>
    toMisses(
      node,
      (node.unit?.unknownContainers ?? []).map((name) => ({ name: `container ${name}` })),
      {
        cause: 'unknown-container',
        reason: `the owner is unknown, and may be ${unit}`,
        remedy: 'run containers without -d, or with a literal --name in the unit file',
      },
    ),
  );
  return { reached: [`the processes of ${unit} on ${formatNames(nodes)}`, ...containers], missed };
}

function decideNodeLinks({ links }: LinkFault, facts: ReachFacts): FaultReach {
  const ends = links
    .map(({ from, to }) => [from, to])
    .filter((pair) => !pair.includes(clientEndpoint));
  if (ends.length === 0) return { reached: [], missed: [] };
  const traffic = `${describeTraffic(facts)} on ${ends.length === 1 ? 'this link' : 'these links'} between nodes`;
  if (capabilitiesOf(facts).linkFaultsReachAllPrograms) return { reached: [traffic], missed: [] };
  const names = new Set(ends.flat());
  const nodes = facts.nodes.filter(({ name }) => names.has(name));
  const missed = nodes.flatMap((node) =>
    toMisses(node, node.programs, {
      cause: 'process-node',
      reason: "on process nodes, third-party programs connect to other nodes' addresses directly",
      remedy: containerNodesRemedy,
    }).map((miss) => ({ ...miss, isInResult: true })),
  );
  const units = [...new Set(missed.flatMap((miss) => miss.units))];
  return {
    reached: [units.length === 0 ? traffic : `${traffic}, not that of ${formatList(units)}`],
    missed,
  };
}

function decideClientLinks(
  { links, published }: LinkFault,
  { nodes, hasClientContainers = false }: ReachFacts,
): FaultReach {
  const peers = listClientPeers(links);
  if (peers.length === 0) return { reached: [], missed: [] };
  const proxied = peers.filter((peer) =>
    nodes.every(({ name, lacksClientProxy }) => name !== peer || lacksClientProxy !== true),
  );
  const reached = [
    ...(proxied.length > 0 ? [`the host's clients of etcd on ${formatList(proxied)}`] : []),
    ...(hasClientContainers ? ['client containers'] : []),
  ];
  const publishers = nodes.filter(
    ({ name, publishedPorts }) => peers.includes(name) && publishedPorts.length > 0,
  );
  if (publishers.length === 0) return { reached, missed: [] };
  if (published === true)
    return {
      reached: [...reached, `the published ports of ${formatNames(publishers)}`],
      missed: [],
    };
  const missed = publishers.map(({ name, publishedPorts }): FaultMiss => ({
    node: name,
    cause: 'published-port',
    units: [],
    message: `the fault does not include the published ports of ${name} (${publishedPorts.join(', ')})`,
    remedy: 'add --published, or published: true in code',
  }));
  return { reached, missed };
}

function findOldNodeMisses(
  { kind }: LinkFault,
  node: NodeFacts,
  { name }: ReachFacts,
): readonly FaultMiss[] {
  if (node.isOutdated !== true || linkFaults[kind].resetsConnections !== true) return [];
  return toMisses(
    node,
    node.programs.filter(({ isNonRootContainer }) => isNonRootContainer === true),
    {
      cause: 'old-node',
      reason: 'a node of an older release cannot reset the connections of non-root containers',
      remedy: `corral upgrade${nameFlag(name)}`,
    },
  );
}

function findAdvertisedUrlMisses(
  { kind, links }: LinkFault,
  { name: node, unfaultedPorts = [] }: NodeFacts,
  { name }: ReachFacts,
): readonly FaultMiss[] {
  // Packet loss applies to all of the host's connections.
  if (kind === 'drop' || unfaultedPorts.length === 0 || !listClientPeers(links).includes(node))
    return [];
  return [
    {
      node,
      cause: 'old-node',
      units: [],
      message: `the fault misses the URLs that ${node} advertises: its container was created by an older release, or without port ${unfaultedPorts.join(', ')}`,
      remedy: `corral up ${name} --recreate  # deletes the cluster's data`,
    },
  ];
}

function describeTraffic(facts: ReachFacts): string {
  return capabilitiesOf(facts).linkFaultsReachAllPrograms
    ? 'the traffic of all programs'
    : "only the traffic of etcd and Corral's programs";
}

function describeFiles(spec: Fault, nodes: readonly NodeFacts[]): readonly string[] {
  const { syncDelayMs = 0, diskError } = getMachineEffect(spec) ?? {};
  const notes = [
    ...(spec.kind === 'power-loss' ? ['no seed applies there'] : []),
    ...(syncDelayMs > 0
      ? [
          `the delay is approximate, and applies to ${syncDelayMs > 500 ? 'every 4 KiB' : 'each write to the device'}`,
        ]
      : []),
    ...(diskError === 'EIO' ? ['healing reboots the node'] : []),
  ];
  const suffix = notes.length === 0 ? '' : ` (${notes.join(', ')})`;
  // Each file of a Compose container is on a disk, unless a miss says otherwise.
  const containers = nodes.filter(
    (node) =>
      spec.kind === 'power-loss' &&
      node.compose !== undefined &&
      node.compose.layerObstacle === undefined &&
      !isWrittenBack(spec, node),
  );
  const formatDisks = (node: NodeFacts): string =>
    isWrittenBack(spec, node) || containers.includes(node)
      ? ''
      : formatList(node.coverage?.disks ?? []);
  const simulated = nodes.filter((node) => node.coverage?.store === 'simulated' && runsEtcd(node));
  const disks = [...new Set(nodes.map(formatDisks))]
    .filter((paths) => paths !== '')
    .map((paths) => {
      const names = formatNames(nodes.filter((node) => formatDisks(node) === paths));
      return `any program's files on ${names}, but only in ${paths}${suffix}`;
    });
  if (containers.length > 0) disks.unshift(`all files that ${formatNames(containers)} can write`);
  if (simulated.length > 0)
    return [...disks, `etcd's files on ${formatNames(simulated)} (simulated)`];
  return disks.length === 0 && spec.kind === 'disk' ? [`no files on ${formatNames(nodes)}`] : disks;
}

function runsEtcd({ dataDir, lacksClientProxy }: NodeFacts): boolean {
  return dataDir !== undefined || lacksClientProxy !== true;
}

export function isWrittenBack({ kind }: Fault, { wasDown = false, coverage }: NodeFacts): boolean {
  return kind === 'power-loss' && wasDown && (coverage?.disks.length ?? 0) > 0;
}

function toWriteBackMiss({ name }: NodeFacts): FaultMiss {
  return {
    node: name,
    cause: 'node-down',
    units: [],
    message: `the disks of ${name} lose nothing, because it was already down`,
    remedy: 'cut the power of a running or paused node',
  };
}

function findFileMisses(spec: Fault, node: NodeFacts, facts: ReachFacts): readonly FaultMiss[] {
  const { programs, coverage, dataDir, slot } = node;
  const { runtime } = facts;
  if (node.compose !== undefined) return findComposeMisses(spec, node, facts);
  const cause = runtime === 'process' ? 'process-node' : 'outside-disk';
  const missFiles = (missed: readonly UserProgram[], reason: string, path = 'PATH') =>
    toMisses(node, missed, {
      cause,
      prefix: 'the files of ',
      reason,
      remedy: formatDiskRemedy(`${slot}=${path}`, runtime),
    });
  if (coverage === undefined || coverage.disks.length === 0)
    return missFiles(programs, 'the node has no disk of its own');
  const writers = programs.filter(({ fileOutsideDisks }) => fileOutsideDisks !== undefined);
  return [
    ...(coverage.store === 'none' && dataDir !== undefined
      ? missFiles([{ name: storeUnit }], `${dataDir} is on no disk`, dataDir)
      : []),
    ...toMisses(
      node,
      programs.filter((program) => program.mountsNoDisk === true && !writers.includes(program)),
      {
        cause,
        prefix: 'the files of ',
        reason: 'no disk is mounted there',
        remedy: `add -v ${coverage.disks[0] ?? ''}:PATH to docker run, if it stores data`,
      },
    ),
    ...toMisses(node, writers, {
      cause,
      prefix: 'the files of ',
      reason: `${writers[0]?.fileOutsideDisks ?? ''} is open for writing, and is on no disk`,
      remedy: `put the data in ${coverage.disks.join(' or ')}, or give its directory a --disk`,
    }),
  ];
}

function findComposeMisses(
  { kind }: Fault,
  node: NodeFacts,
  { name: cluster }: ReachFacts,
): readonly FaultMiss[] {
  const { unit = '', sharedPaths = [], sharedDiskPaths, layerObstacle } = node.compose ?? {};
  const miss = (isMissed: boolean, explanation: Explanation): readonly FaultMiss[] =>
    toMisses(node, isMissed ? [{ name: unit }] : [], explanation);
  if (node.coverage?.disks.length === 0)
    return miss(true, {
      cause: 'outside-disk',
      prefix: 'the files of ',
      reason: 'the node has no disk',
      remedy: 'use an engine that is not rootless',
    });
  const prefix = `the files in ${formatList(sharedPaths)} of `;
  return [
    ...miss(sharedPaths.length > 0 && kind === 'disk', {
      cause: 'shared-volume',
      prefix,
      reason: "a volume that several containers share is not on the node's own disk",
      remedy: 'put the data to test in a volume that only this container uses',
    }),
    ...miss(sharedPaths.length > 0 && kind !== 'disk' && sharedDiskPaths === undefined, {
      cause: 'shared-volume',
      prefix,
      reason: 'an older release created the cluster, and put its shared volumes on no disk',
      remedy: formatRecreateRemedy(cluster),
    }),
    ...(layerObstacle === undefined
      ? []
      : miss(true, {
          cause: 'outside-disk',
          prefix: 'the files outside the volumes of ',
          ...layerObstacle,
        })),
  ];
}

type Explanation = {
  readonly cause: FaultMiss['cause'];
  /** Text that precedes the names of the programs in the message, such as "the files of ". */
  readonly prefix?: string;
  readonly reason: string;
  readonly remedy: Remedy;
};

function toMisses(
  { name: node }: NodeFacts,
  programs: readonly UserProgram[],
  { cause, prefix = '', reason, remedy }: Explanation,
): readonly FaultMiss[] {
  if (programs.length === 0) return [];
  const units = programs.map(({ name }) => name);
  const message = `the fault misses ${prefix}${formatList(units)} on ${node}: ${reason}`;
  return [{ node, cause, units, message, remedy }];
}

function formatNames(nodes: readonly NodeFacts[]): string {
  return formatList(nodes.map(({ name }) => name));
}
