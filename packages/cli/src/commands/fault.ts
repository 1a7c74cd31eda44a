// Implements `corral fault`, which injects, heals and lists faults. The commands are defined in
// definitions/fault.ts.
import {
  expandWorkers,
  formatAge,
  listMemberLinks,
  nameFlag,
  requireRelayedLinks,
  votersOf,
  withExternalVoters,
} from '@corral/cluster';
import { isCentral } from '@corral/cluster/status';
import type { Cluster, ClusterStatus, FaultOptions, NodeStatus } from '@corral/cluster';
import { escapeControls, systemClock } from '@corral/kit';
import type { Hint, Remedy } from '@corral/kit';
import { parseFault } from '@corral/check';
import {
  clientEndpoint,
  describeDataReport,
  formatNodeTarget,
  getAffectedNodes,
  getParameterValues,
  linkFaults,
  linksBetween,
  listClientPeers,
  listWarnings,
  needsMachineControl,
  nodeFaults,
} from '@corral/check/faults';
import type {
  DirectedLink,
  Fault,
  FaultReach,
  FaultRecord,
  LinkFaultKind,
  NodeFaultKind,
  ParameterValues,
} from '@corral/check/faults';
import type { Context } from '../context/context.js';
import { printOut, printErr } from '../context/context.js';
import { UsageError } from '../render/error.js';
import { printObject } from '../render/objects.js';
import { formatFaultExpiry, formatFaultTarget } from '../render/status.js';
import { formatTable } from '../render/table.js';
import { readFaultParameters } from '../options/fault-parameters.js';
import { listFormats, readOutputFormat } from '../options/output-format.js';
import type { CommonOptions } from '../options/output-format.js';
import { readDuration, findNode, createProgress } from '../options/options.js';
import { openCluster, openRunningCluster } from '../options/select-cluster.js';
import { withDeletionTarget } from '../options/select-for-deletion.js';
import { reportAction, settleTimeoutMs, describeNewLeader } from '../status-view/report.js';
import { healOnInterrupt } from './heal-on-interrupt.js';

export type FaultFlags = CommonOptions & {
  readonly for?: string;
  readonly oneWay?: boolean;
  readonly published?: boolean;
  readonly unit?: string;
  readonly all?: boolean;
  /** If false, the command does not wait for the cluster to settle. */
  readonly wait?: boolean;
  /** Validate the fault without injecting it. `corral run` uses this before it starts its command. */
  readonly check?: boolean;
};

export async function injectNodeFault(
  kind: NodeFaultKind,
  target: string,
  flags: FaultFlags,
  context: Context,
): Promise<void> {
  if (flags.unit !== undefined) return injectUnitFault(kind, target, flags, context);
  const { values } = readFaultParameters(kind, flags);
  const losesData = kind === 'power-loss' || kind === 'corrupt' || values['error'] === true;
  const selection = losesData
    ? await withDeletionTarget({ action: 'Damage its data' }, flags, context)
    : flags;
  const cluster = await openClusterForFault(selection, context);
  if (nodeFaults[kind].acceptsDiscovery === true && target === 'discovery') {
    return injectAndReport(cluster, { ...flags, wait: false }, context, {
      inject: (options) => cluster.inject({ kind: 'discovery' }, options),
      description: 'the discovery service is down',
    });
  }
  const nodes = await cluster.resolveAll(target);
  const spec = parseFault({ kind, node: nodes.map(({ name }) => name).join(','), ...values });
  if (flags.check === true && needsMachineControl(kind)) await cluster.checkFault(spec);
  const descriptor = nodeFaults[kind];
  // Expect a new leader only if the fault takes the current leader down. A fault without an `action` takes
  // no node down, so it may not cause an election.
  const lostNodes = descriptor.action === undefined ? [] : nodes;
  const leader = lostNodes.find(({ raft }) => raft?.role === 'leader');
  await injectAndReport(cluster, flags, context, {
    inject: (options) => cluster.inject(spec, options),
    description(record) {
      // Prefer the parameters of the recorded fault to the requested ones, because the daemon may have chosen
      // a seed.
      const injectedValues =
        record !== undefined && 'node' in record.spec ? getParameterValues(record.spec) : values;
      // A power loss also takes down the Compose containers that share written files with its targets.
      const others = (record === undefined ? [] : getAffectedNodes(record.spec)).filter((name) =>
        nodes.every((node) => node.name !== name),
      );
      const names = [
        ...nodes.map(formatNodeWithRole),
        ...others.map((name) => `${name} (shares files)`),
      ].join(', ');
      const text =
        descriptor.formatInjection?.(names, injectedValues) ?? `${descriptor.past} ${names}`;
      const dataText = describeDataReport(record ?? {});
      return dataText === undefined ? text : `${text} · ${dataText}`;
    },
    lostNode: (leader ?? lostNodes[0])?.name,
    losesLeader: leader !== undefined,
  });
}

async function injectUnitFault(
  kind: NodeFaultKind,
  target: string,
  flags: FaultFlags,
  context: Context,
): Promise<void> {
  if (kind === 'kill' && flags.for !== undefined)
    throw new UsageError(
      'a kill with --unit takes no --for, because the restart policy decides when the unit is back; omit --for, or pause the unit',
    );
  const cluster = await openClusterForFault(flags, context);
  const names = (await cluster.resolveAll(target)).map(({ name }) => name);
  const spec = parseFault({ kind, node: names.join(','), unit: flags.unit });
  const note = kind === 'kill' ? ' · its restart policy now applies' : '';
  await injectAndReport(cluster, flags, context, {
    inject: (options) => cluster.inject(spec, options),
    description: `${nodeFaults[kind].past} ${formatNodeTarget(spec, names.join(', '))}${note}`,
  });
}

function formatNodeWithRole({ name, role, raft }: NodeStatus): string {
  return `${name} (${raft === null ? role : `${raft.role}, term ${raft.term}`})`;
}

/** Parses `--for`. Returns 0 (never heal) if the option is absent, and rejects an explicit zero. */
function readHealAfterMs(text: string | undefined): number {
  const forMs = readDuration('--for', text);
  if (text === undefined || forMs > 0) return forMs;
  throw new UsageError(
    `--for ${text}: the duration must be greater than zero; omit --for to keep the fault until you heal it`,
  );
}

export async function partition(
  args: readonly string[],
  flags: FaultFlags,
  context: Context,
): Promise<void> {
  const [first = ''] = args;
  // Also accept a single `FROM:TO` link, like the other link faults.
  if (args.length === 1 && first.includes(':'))
    return injectLinkFault('cut', first, flags, context);
  const cluster = await openClusterForFault(flags, context);
  const [a, b] = await readGroups(cluster, args, flags);
  const oneWay = flags.oneWay === true;
  const status = await cluster.status({ units: false });
  const { leader } = status;
  const links = linksBetween(a, b, { oneWay });
  const spec = await createLinkFault(cluster, { kind: 'cut', links }, flags);
  const voters = votersOf(withExternalVoters(status));
  // A leader that is cut off from the majority soon steps down, so work out whether to expect a new
  // one.
  const hasLeader = (group: readonly string[]): boolean => group.some((name) => name === leader);
  const cutOffFromLeader = hasLeader(a) ? b : hasLeader(b) ? a : [];
  const reachableCount = voters.filter((node) => !cutOffFromLeader.includes(node.name)).length;
  const losesQuorum = reachableCount <= voters.length / 2;
  await injectAndReport(cluster, flags, context, {
    inject: (options) => cluster.inject(spec, options),
    description: `${a.join(',')} ${oneWay ? '-x>' : '-x-'} ${b.join(',')}`,
    lostNode: losesQuorum && leader !== null ? leader : undefined,
    losesLeader: losesQuorum,
  });
}

/** Builds and validates a fault on `links`, without injecting it. Throws UsageError or ClusterError. */
async function createLinkFault(
  cluster: Cluster,
  {
    kind,
    links,
    values,
  }: {
    readonly kind: LinkFaultKind;
    readonly links: readonly DirectedLink[];
    readonly values?: ParameterValues;
  },
  { published = false, check = false }: FaultFlags,
): Promise<Fault> {
  if (published && listClientPeers(links).length === 0) {
    throw new UsageError(
      '--published needs a link with client at one end, such as client:w1, because only the host uses published ports',
    );
  }
  const spec = parseFault({ kind, links, ...values, published });
  requireRelayedLinks(cluster.plan, spec);
  if (check) await cluster.checkFault(spec);
  return spec;
}

export async function isolate(target: string, flags: FaultFlags, context: Context): Promise<void> {
  if (target === clientEndpoint) return partition([clientEndpoint], flags, context);
  const cluster = await openClusterForFault(flags, context);
  const node = await findNode(cluster, target);
  const others = cluster.plan.nodes.map(({ name }) => name).filter((name) => name !== node.name);
  await createLinkFault(cluster, { kind: 'cut', links: linksBetween([node.name], others) }, flags);
  await injectAndReport(cluster, flags, context, {
    inject: (options) => cluster.isolate(node.name, options),
    description: `isolated ${node.name}`,
    lostNode: node.name,
    losesLeader: node.raft?.role === 'leader',
  });
}

export async function loseLeader(flags: FaultFlags, context: Context): Promise<void> {
  const cluster = await openClusterForFault(flags, context);
  listMemberLinks(cluster.plan);
  requireRelayedLinks(cluster.plan, { kind: 'no-leader' });
  await injectAndReport(cluster, flags, context, {
    inject: (options) => cluster.loseLeader(options),
    description: 'cut all links between central nodes',
    describeEffect: ({ leader }) =>
      leader === null ? ' · no leader' : ` · ${leader} has not stepped down yet`,
  });
}

export async function injectLinkFault(
  kind: LinkFaultKind,
  text: string,
  flags: FaultFlags,
  context: Context,
): Promise<void> {
  const { values, texts } = readFaultParameters(kind, flags);
  const cluster = await openClusterForFault(flags, context);
  const links = await readLinks(cluster, text);
  const spec = await createLinkFault(cluster, { kind, links, values }, flags);
  const linkText = `${links[0]?.from ?? ''} -> ${links.map(({ to }) => to).join(',')}`;
  const description = `${linkText} ${linkFaults[kind].formatReport?.(texts) ?? linkFaults[kind].past}`;
  // Do not wait after a fault that has parameters, such as a slow or lossy link. It causes no election.
  const wait = flags.wait !== false && Object.keys(values).length === 0;
  await injectAndReport(cluster, { ...flags, wait }, context, {
    inject: (options) => cluster.inject(spec, options),
    description,
  });
}

export async function heal(
  target: string | undefined,
  flags: FaultFlags,
  context: Context,
): Promise<void> {
  if (target === undefined && flags.all !== true) {
    throw new UsageError('specify what to heal: a node, a fault ID, or --all');
  }
  const cluster = await openClusterForFault(flags, context);
  // With `--check`, accept any fault ID, because that fault may not have been injected yet.
  if (flags.check === true && /^#?\d+$/.test(target ?? '')) return;
  const healTarget = await resolveHealTarget(cluster, target);
  if (flags.check === true) return;
  const message = await describeHealing(cluster, target, healTarget.node);
  const { signal } = context;
  signal.throwIfAborted();
  const status = await withSettlingProgress(flags, context, async () => {
    await cluster.heal(healTarget);
    return cluster.settle({ withinMs: settleTimeoutMs, signal });
  });
  await reportAction(cluster, status, message, flags, context);
  signal.throwIfAborted();
}

/**
 * Returns the message that reports what was healed. Call this before healing, because it reads the active
 * faults. If `target` selects nodes, `nodes` holds their comma-separated names.
 */
async function describeHealing(
  cluster: Cluster,
  target: string | undefined,
  nodes: string | undefined,
): Promise<string> {
  const faults = await cluster.faults();
  if (faults.length === 0) return 'no active faults to heal';
  const affected = faults.flatMap(({ spec }) => {
    if ('links' in spec) return spec.links.flatMap(({ from, to }) => [from, to]);
    if (spec.kind !== 'no-leader') return getAffectedNodes(spec);
    return cluster.plan.nodes.filter(isCentral).map(({ name }) => name);
  });
  const names = nodes?.split(',') ?? [];
  const unaffected = names.filter((name) => !affected.includes(name));
  if (unaffected.length === 0) return `healed ${target ?? 'everything'}`;
  const healed = names.filter((name) => affected.includes(name));
  const prefix = healed.length === 0 ? '' : `healed ${healed.join()}; `;
  return `${prefix}no active faults to heal on ${unaffected.join()}`;
}

/**
 * Resolves the argument of `corral fault heal` to a fault ID or to node names. An empty object means all
 * faults. Throws UsageError if `target` is an ID that no active fault has.
 */
async function resolveHealTarget(
  cluster: Cluster,
  target: string | undefined,
): Promise<{ readonly id?: number; readonly node?: string }> {
  const isNodeName = cluster.plan.nodes.some(({ name }) => name === target);
  if (target === undefined || (target === 'all' && !isNodeName)) return {};
  const id = /^#?(\d+)$/.exec(target)?.[1];
  if (target === clientEndpoint) return { node: target };
  if (id === undefined) {
    const nodes = await cluster.resolveAll(expandWorkers(target, cluster.plan));
    return { node: nodes.map(({ name }) => name).join(',') };
  }
  const isActive = (await cluster.faults()).some((fault) => fault.id === Number(id));
  const hint: Hint = `no active fault has the ID ${id}; to list the faults: corral fault ls${nameFlag(cluster.name)}`;
  if (!isActive) throw new UsageError(hint);
  return { id: Number(id) };
}

type Injection = {
  readonly inject: (options: FaultOptions) => Promise<FaultRecord | undefined>;
  /** The node that the fault takes down or cuts off. The cluster has not settled while this node is the leader. */
  readonly lostNode?: string | undefined;
  readonly losesLeader?: boolean;
  readonly description: string | ((record: FaultRecord | undefined) => string);
  /** Returns text to append to `description`. `status` is the cluster's status while the fault is active. */
  readonly describeEffect?: (status: ClusterStatus) => string;
};

/**
 * Opens the running cluster for a fault command, and makes the command ignore closed pipes. Otherwise
 * `corral fault kill leader | head -1` could count as an interruption, which would heal the fault.
 */
function openClusterForFault(flags: CommonOptions, context: Context): Promise<Cluster> {
  context.ignoreClosedPipes?.();
  return openRunningCluster(flags, context);
}

async function injectAndReport(
  cluster: Cluster,
  flags: FaultFlags,
  context: Context,
  fault: Injection,
): Promise<void> {
  const forMs = readHealAfterMs(flags.for);
  if (flags.check === true) return;
  const { description, lostNode } = fault;
  const startedAt = performance.now();
  let reach: FaultReach | undefined;
  await healOnInterrupt(cluster, flags, context, {
    inject: () => fault.inject({ forMs, onReach: (result) => void (reach = result) }),
    async report(record) {
      const { status, isHealed } =
        flags.wait === false
          ? { status: await cluster.status(), isHealed: false }
          : await withSettlingProgress(flags, context, () =>
              settleAfterFault(cluster, record, lostNode, context.signal),
            );
      context.signal.throwIfAborted();
      const message = [
        typeof description === 'string' ? description : description(record),
        fault.losesLeader === true && flags.wait !== false
          ? describeNewLeader(status, startedAt, lostNode)
          : '',
        isHealed
          ? ` · already healed automatically (--for ${flags.for ?? ''})`
          : (fault.describeEffect?.(status) ?? ''),
      ].join('');
      await reportAction(
        cluster,
        status,
        { ...record, description: message, reach },
        flags,
        context,
      );
      warnOfMisses(reach, context);
    },
  });
}

function warnOfMisses(reach: FaultReach | undefined, context: Context, prefix = ''): void {
  for (const text of reach === undefined ? [] : listWarnings(reach))
    printErr(context, `warning: ${prefix}${escapeControls(text)}\n`);
}

/**
 * Waits for the cluster to settle after a fault, and returns its status. `isHealed` is true if the fault
 * expired while the cluster was settling.
 */
async function settleAfterFault(
  cluster: Cluster,
  record: FaultRecord | undefined,
  lostNode: string | undefined,
  signal: AbortSignal,
): Promise<{ readonly status: ClusterStatus; readonly isHealed: boolean }> {
  const until = record?.until ?? null;
  const remainingMs = until === null ? Infinity : Date.parse(until) - systemClock.wallTime();
  const status = await cluster.settle({
    withinMs: Math.min(settleTimeoutMs, remainingMs),
    signal,
    ...(lostNode === undefined ? {} : { lost: lostNode }),
  });
  const isHealed = until !== null && !(await cluster.faults()).some(({ id }) => id === record?.id);
  return { status, isHealed };
}

/** Shows a spinner while `work` waits for the cluster to settle, because an election takes seconds. */
function withSettlingProgress<T>(
  flags: FaultFlags,
  context: Context,
  work: () => Promise<T>,
): Promise<T> {
  return createProgress(flags, context, 'corral fault', 'finishing').during('settling', work());
}

export async function runFaultList(
  name: string | undefined,
  flags: FaultFlags,
  context: Context,
): Promise<void> {
  const format = readOutputFormat(flags, listFormats);
  const faults = await (await openCluster(name, flags, context)).faults();
  if (format === 'json' || format === 'yaml') {
    await printObject(context, format, faults);
    return;
  }
  if (format === 'name') {
    for (const { id } of faults) context.streams.stdout(`${id}\n`);
    return;
  }
  if (faults.length === 0) {
    printOut(context, 'none\n');
    return;
  }
  const wallTime = systemClock.wallTime();
  const wide = format === 'wide';
  const rows = faults.map((fault) => [
    String(fault.id),
    fault.spec.kind,
    formatFaultTarget(fault),
    formatAge(fault.since, wallTime),
    formatFaultExpiry(fault, wallTime),
    ...(wide ? [fault.since, fault.until ?? '-'] : []),
    [fault.reach?.reached.join('; ') ?? '-', describeDataReport(fault) ?? []].flat().join(' · '),
  ]);
  const header = [
    'ID',
    'FAULT',
    'WHERE',
    'AGE',
    'ENDS',
    ...(wide ? ['SINCE', 'UNTIL'] : []),
    'REACHED',
  ];
  printOut(context, `${formatTable([header, ...rows])}\n`);
  for (const { id, reach } of faults) warnOfMisses(reach, context, `#${id}: `);
}

/**
 * Parses `FROM:TO`, where each end is a node name, a role or `client`. `FROM` alone means its links
 * to all other nodes.
 */
async function readLinks(cluster: Cluster, text: string): Promise<readonly DirectedLink[]> {
  const [first = '', second, extra] = text.split(':');
  if (extra !== undefined || first === '' || second === '') {
    throw new UsageError(`${text} is not a link: expected FROM:TO, such as n1:n3`);
  }
  const from = await cluster.linkEnd(first);
  const destinations =
    second === undefined
      ? cluster.plan.nodes.map(({ name }) => name)
      : [await cluster.linkEnd(second)];
  const links = destinations.filter((to) => to !== from).map((to) => ({ from, to }));
  if (links.length > 0) return links;
  throw new UsageError(`${text}: the two ends of a link must be different`);
}

/** Parses two groups, such as `n1,n2 / n3`. If only one group is given, the second consists of all other nodes. */
async function readGroups(
  cluster: Cluster,
  args: readonly string[],
  { check = false }: FaultFlags,
): Promise<[string[], string[]]> {
  const [leftText = '', rightText = '', extra] = args.join(' ').split('/');
  const hasSlash = args.some((arg) => arg.includes('/'));
  const allNodes = cluster.plan.nodes.map((node) => node.name);
  const [firstNode = 'n1', ...otherNodes] = allNodes;
  const fault = `partition ${firstNode} / ${otherNodes.join(',')}` as const;
  const example: Remedy = check
    ? `--fault '${fault}'`
    : `corral fault ${fault}${nameFlag(cluster.name)}`;
  if (extra !== undefined || (!hasSlash && args.length > 1)) {
    throw new UsageError(`expected two groups separated by one slash, for example: ${example}`);
  }
  const readGroup = async (text: string): Promise<string[]> => {
    const names = text.split(/[\s,]+/).filter((name) => name !== '');
    return Promise.all(names.map((name) => cluster.linkEnd(name)));
  };
  const a = await readGroup(leftText);
  const rightGroup = await readGroup(rightText);
  const b = rightGroup.length > 0 ? rightGroup : allNodes.filter((name) => !a.includes(name));
  if (a.length === 0 || b.length === 0) {
    throw new UsageError(
      `each side of a partition needs at least one node, for example: ${example}`,
    );
  }
  const overlap = a.find((name) => b.includes(name));
  if (overlap !== undefined)
    throw new UsageError(`${overlap} cannot be on both sides of a partition`);
  return [a, b];
}
