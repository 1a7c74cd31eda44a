// Implements `corral fault`, which injects, heals and lists faults. The commands are defined in
// tree/fault.ts.
import { age, linksOfMembers, nameFlag } from '@corral/cluster';
import type { Cluster, ClusterStatus, FaultOptions } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import type { Hint, Remedy } from '@corral/kit';
import { readFault } from '@corral/trials';
import {
  client,
  linkFaults,
  linksBetween,
  measures,
  nodeFaults,
  whyNot,
} from '@corral/trials/faults';
import type { FaultRecord, LinkFaultKind, LinkName, NodeFaultKind } from '@corral/trials/faults';
import type { Context } from '../context/context.js';
import { show, tell } from '../context/context.js';
import { UsageError } from '../render/error.js';
import { printObject } from '../render/objects.js';
import { endOf, whereOf } from '../render/status.js';
import { table } from '../render/table.js';
import { listForms, outputForm } from '../options/forms.js';
import type { CommonOptions } from '../options/forms.js';
import { duration, findNode, openCluster, progressOf, rate } from '../options/options.js';
import { report, settleMs, succession } from '../view/report.js';

export type FaultFlags = CommonOptions & {
  readonly for?: string;
  readonly oneWay?: boolean;
  readonly delay?: string;
  readonly jitter?: string;
  readonly rate?: string;
  readonly loss?: string;
  readonly all?: boolean;
  /** If false, the command returns as soon as the fault is active, without waiting for the cluster to settle. */
  readonly wait?: boolean;
  /** Validate the fault without injecting it. `corral run` uses this before it starts its command. */
  readonly check?: boolean;
};

export async function breakNode(
  kind: NodeFaultKind,
  target: string,
  flags: FaultFlags,
  context: Context,
): Promise<void> {
  const cluster = await openCluster(undefined, flags, context);
  if (kind !== 'pause' && target === 'discovery') {
    if (isCheck(flags)) return;
    await cluster.inject({ kind: 'discovery' }, { forMs: healAfter(flags.for) });
    await report(cluster, await cluster.status(), 'the discovery service is down', flags, context);
    return;
  }
  const node = await findNode(cluster, target);
  const was = node.raft === null ? node.role : `${node.raft.role}, term ${node.raft.term}`;
  await strike(cluster, flags, context, {
    inject: (options) => cluster.inject({ kind, node: node.name }, options),
    what: `${nodeFaults[kind].past} ${node.name} (${was})`,
    lost: node.name,
    losesLeader: node.raft?.role === 'leader',
  });
}

/**
 * Reports whether `--check` was given. First validates `--for`, the only option not parsed by now,
 * and throws UsageError if it is invalid.
 */
function isCheck(flags: FaultFlags): boolean {
  healAfter(flags.for);
  return flags.check === true;
}

/** Parses `--for`. Returns 0, which means never, if the option is absent. An explicit zero is a usage error. */
function healAfter(text: string | undefined): number {
  const forMs = duration('--for', text);
  if (text === undefined || forMs > 0) return forMs;
  throw new UsageError(
    `--for ${text}: the duration must be greater than zero; omit --for to keep the fault until you heal it`,
  );
}

/**
 * Requests a clock or disk fault. No runtime can simulate these, so the cluster rejects the request
 * and explains why.
 */
export async function breakMachine(
  kind: 'clock' | 'disk',
  on: string,
  flags: FaultFlags,
  context: Context,
): Promise<void> {
  const cluster = await openCluster(undefined, flags, context);
  await cluster.inject({ kind, on });
}

export async function partition(
  words: readonly string[],
  flags: FaultFlags,
  context: Context,
): Promise<void> {
  const [first = ''] = words;
  // Also accept a single `FROM:TO` link, like the other link faults.
  if (words.length === 1 && first.includes(':')) return breakLink('cut', first, flags, context);
  const cluster = await openCluster(undefined, flags, context);
  const [a, b] = await readGroups(cluster, words);
  const oneWay = flags.oneWay === true;
  const { leader } = await cluster.status();
  const links = linksBetween(a, b, { oneWay });
  const central = cluster.plan.nodes.filter((one) => one.role === 'central');
  // A leader that is cut off from the majority steps down after it has gone without a quorum for a
  // while.
  const beyond = [a, b].find((group) => leader !== null && !group.includes(leader)) ?? [];
  const cutOff = leader !== null && [...a, ...b].includes(leader) ? beyond : [];
  const reached = central.filter((one) => !cutOff.includes(one.name)).length;
  const loses = reached <= central.length / 2;
  await strike(cluster, flags, context, {
    inject: (options) => cluster.inject({ kind: 'cut', links }, options),
    what: `${a.join(',')} ${oneWay ? '-x>' : '-x-'} ${b.join(',')}`,
    lost: loses && leader !== null ? leader : undefined,
    losesLeader: loses,
  });
  tellBypass(cluster, links, context);
}

/**
 * Warns that a client link fault misses the addresses that container nodes advertise. Process nodes
 * need no warning, because they advertise their client proxy's addresses (plan/doors.ts).
 */
function tellBypass(cluster: Cluster, links: readonly LinkName[], context: Context): void {
  const isOfClients = links.some(({ from, to }) => from === client || to === client);
  if (!isOfClients || cluster.plan.runtime !== 'docker') return;
  const example = cluster.plan.nodes[0]?.address ?? '';
  tell(
    context,
    `this fault affects connections to the addresses from "corral env", but not to those that members advertise (such as ${example})\n`,
  );
}

export async function isolate(target: string, flags: FaultFlags, context: Context): Promise<void> {
  if (target === client) return partition([client], flags, context);
  const cluster = await openCluster(undefined, flags, context);
  const node = await findNode(cluster, target);
  await strike(cluster, flags, context, {
    inject: (options) => cluster.isolate(node.name, options),
    what: `isolated ${node.name}`,
    lost: node.name,
    losesLeader: node.raft?.role === 'leader',
  });
}

export async function loseLeader(flags: FaultFlags, context: Context): Promise<void> {
  const cluster = await openCluster(undefined, flags, context);
  linksOfMembers(cluster.plan);
  if (isCheck(flags)) return;
  const inject = (options: FaultOptions) => cluster.loseLeader(options);
  const { status, ended } = await injected(cluster, flags, context, { inject });
  const { leader } = status;
  const now = leader === null ? ' · no leader' : ` · ${leader} has not stepped down yet`;
  const what = `cut all links between central nodes${ended === '' ? now : ended}`;
  await report(cluster, status, what, flags, context);
}

/** Injects a fault into the traffic from one node to another. */
export async function breakLink(
  kind: LinkFaultKind,
  text: string,
  flags: FaultFlags,
  context: Context,
): Promise<void> {
  const amounts = linkFaults[kind].measures.map(
    (name) => [name, readMeasure(name, flags)] as const,
  );
  const { delay, jitter, loss } = flags;
  const given = [delay, jitter === undefined ? undefined : `0..${jitter}`, flags.rate, loss]
    .filter((one) => one !== undefined)
    .join(', ');
  if (kind === 'slow' && given === '') {
    throw new UsageError('slow needs at least one of --delay, --jitter and --rate');
  }
  const cluster = await openCluster(undefined, flags, context);
  const links = await readLinks(cluster, text);
  const spec = readFault({ kind, links, ...Object.fromEntries(amounts) });
  const where = `${links[0]?.from ?? ''} -> ${links.map(({ to }) => to).join(',')}`;
  if (amounts.length === 0) {
    await strike(cluster, flags, context, {
      inject: (options) => cluster.inject(spec, options),
      what: `${where} ${linkFaults[kind].past}`,
    });
    tellBypass(cluster, links, context);
    return;
  }
  // A fault that the runtime does not support falls through to `inject`, which rejects it and
  // explains why.
  if (isCheck(flags) && whyNot(spec, cluster.plan.runtime) === undefined) return;
  await cluster.inject(spec, { forMs: healAfter(flags.for) });
  const what = kind === 'drop' ? `drops ${given} of its packets` : `slowed: ${given}`;
  await report(cluster, await cluster.status(), `${where} ${what}`, flags, context);
  tellBypass(cluster, links, context);
}

/** Parses the option for a fault parameter, such as `--delay` or `--loss`. Throws UsageError. */
function readMeasure(name: keyof typeof measures, flags: FaultFlags): number | undefined {
  const { flag, value } = measures[name];
  const [option, text] = [`--${flag}`, flags[flag]];
  if (value === 'duration') return duration(option, text);
  if (value === 'rate') return rate(option, text);
  const percent = Number(/^(\d{1,3}(?:\.\d+)?)%$/.exec(text ?? '')?.[1] ?? 0);
  if (percent > 0 && percent <= 100) return percent / 100;
  throw new UsageError(
    `${option} ${text ?? ''}: expected a percentage above 0% and up to 100%, such as 30%`,
  );
}

export async function heal(
  target: string | undefined,
  flags: FaultFlags,
  context: Context,
): Promise<void> {
  if (target === undefined && flags.all !== true) {
    throw new UsageError('specify what to heal: a node, a fault ID, or --all');
  }
  const cluster = await openCluster(undefined, flags, context);
  // With `--check`, accept any fault ID, because that fault may not have been injected yet.
  if (flags.check === true && /^#?\d+$/.test(target ?? '')) return;
  const what = await healTarget(cluster, target);
  if (flags.check === true) return;
  const isBroken = (await cluster.faults()).length > 0;
  const status = await settled(flags, context, async () => {
    await cluster.heal(what);
    return cluster.settle({ withinMs: settleMs });
  });
  const done = isBroken ? `healed ${target ?? 'everything'}` : 'no active faults to heal';
  await report(cluster, status, done, flags, context);
}

/**
 * Resolves a node or a fault ID. Undefined stands for all faults. Throws UsageError if no active
 * fault has the ID.
 */
async function healTarget(
  cluster: Cluster,
  target: string | undefined,
): Promise<Parameters<Cluster['heal']>[0]> {
  if (target === undefined) return undefined;
  const id = /^#?(\d+)$/.exec(target)?.[1];
  if (id === undefined) return { node: await cluster.linkEnd(target) };
  const known = (await cluster.faults()).some((one) => one.id === Number(id));
  const hint: Hint = `no active fault has the ID ${id}; to list the faults: corral fault ls${nameFlag(cluster.name)}`;
  if (!known) throw new UsageError(hint);
  return { id: Number(id) };
}

type Strike = {
  readonly inject: (options: FaultOptions) => Promise<FaultRecord | undefined>;
  /** A node that should no longer be the leader once the cluster has settled. */
  readonly lost?: string | undefined;
};

/** Injects a fault and prints the resulting cluster status. */
async function strike(
  cluster: Cluster,
  flags: FaultFlags,
  context: Context,
  fault: Strike & { readonly what: string; readonly losesLeader?: boolean },
): Promise<void> {
  if (isCheck(flags)) return;
  const begun = performance.now();
  const { status, ended } = await injected(cluster, flags, context, fault);
  const next =
    fault.losesLeader === true && flags.wait !== false ? succession(status, begun, fault.lost) : '';
  await report(cluster, status, `${fault.what}${next}${ended}`, flags, context);
}

/**
 * Injects a fault and returns the cluster's status while the fault is active. `healedNote` is
 * non-empty if the fault expired before the status was read.
 */
async function injected(
  cluster: Cluster,
  flags: FaultFlags,
  context: Context,
  { inject, lost }: Strike,
): Promise<{ readonly status: ClusterStatus; readonly ended: string }> {
  const forMs = healAfter(flags.for);
  let ended = '';
  const status = await settled(flags, context, async () => {
    const record = await inject({ forMs });
    if (flags.wait === false) return cluster.status();
    const until = record?.until ?? null;
    const leftMs = until === null ? settleMs : Date.parse(until) - systemClock.wallTime();
    const seen = await cluster.settle({
      withinMs: Math.max(0, Math.min(settleMs, leftMs)),
      ...(lost === undefined ? {} : { lost }),
    });
    const isOver = until !== null && !(await cluster.faults()).some(({ id }) => id === record?.id);
    if (isOver) ended = ` · already healed automatically (--for ${flags.for ?? ''})`;
    return seen;
  });
  return { status, ended };
}

/** Shows a spinner during `work`, because verifying a fault and waiting for an election take seconds. */
function settled(
  flags: FaultFlags,
  context: Context,
  work: () => Promise<ClusterStatus>,
): Promise<ClusterStatus> {
  return progressOf(flags, context, 'corral fault').during('settling', work());
}

export async function runFaultList(
  name: string | undefined,
  flags: FaultFlags,
  context: Context,
): Promise<void> {
  const form = outputForm(flags, listForms);
  const faults = await (await openCluster(name, flags, context)).faults();
  if (form === 'json' || form === 'yaml') {
    await printObject(context, form, faults);
    return;
  }
  if (form === 'name') {
    for (const { id } of faults) context.streams.stdout(`${id}\n`);
    return;
  }
  if (faults.length === 0) {
    show(context, 'none\n');
    return;
  }
  const wallTime = systemClock.wallTime();
  const wide = form === 'wide';
  const rows = faults.map((one) => [
    String(one.id),
    one.spec.kind,
    whereOf(one),
    age(one.since, wallTime),
    endOf(one, wallTime),
    ...(wide ? [one.since, one.until ?? '-'] : []),
  ]);
  const head = ['ID', 'FAULT', 'WHERE', 'AGE', 'ENDS', ...(wide ? ['SINCE', 'UNTIL'] : [])];
  show(context, `${table([head, ...rows])}\n`);
}

/**
 * Parses `FROM:TO`, where each end is a node name, a role or `clientEndpoint`. `FROM` alone means
 * its links to all other nodes.
 */
async function readLinks(cluster: Cluster, text: string): Promise<readonly LinkName[]> {
  const [first = '', second, extra] = text.split(':');
  if (extra !== undefined || first === '' || second === '') {
    throw new UsageError(`${text} is not a link: expected FROM:TO, such as n1:n3`);
  }
  const from = await cluster.linkEnd(first);
  const ends =
    second === undefined
      ? cluster.plan.nodes.map(({ name }) => name)
      : [await cluster.linkEnd(second)];
  const links = ends.filter((to) => to !== from).map((to) => ({ from, to }));
  if (links.length > 0) return links;
  throw new UsageError(`${text}: the two ends of a link must be different`);
}

/** Parses two groups, such as `n1,n2 / n3`. If only one group is given, the second consists of all other nodes. */
async function readGroups(
  cluster: Cluster,
  words: readonly string[],
): Promise<[string[], string[]]> {
  const [left = '', right = '', extra] = words.join(' ').split('/');
  const separated = words.some((word) => word.includes('/'));
  const all = cluster.plan.nodes.map((node) => node.name);
  const [one = 'n1', ...others] = all;
  const example: Remedy = `corral fault partition ${one} / ${others.join(',')}${nameFlag(cluster.name)}`;
  if (extra !== undefined || (!separated && words.length > 1)) {
    throw new UsageError(`expected two groups separated by one slash, for example: ${example}`);
  }
  const read = async (text: string): Promise<string[]> => {
    const names = text.split(/[\s,]+/).filter((name) => name !== '');
    return Promise.all(names.map((name) => cluster.linkEnd(name)));
  };
  const a = await read(left);
  const given = await read(right);
  const b = given.length > 0 ? given : all.filter((name) => !a.includes(name));
  if (a.length === 0 || b.length === 0) {
    throw new UsageError(
      `each side of a partition needs at least one node, for example: ${example}`,
    );
  }
  const both = a.find((name) => b.includes(name));
  if (both !== undefined) throw new UsageError(`${both} cannot be on both sides of a partition`);
  return [a, b];
}
