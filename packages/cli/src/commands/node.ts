// Implements `corral node`, which lists, inspects, adds, removes, starts and stops nodes.
import { shellQuote } from '@corral/kit';
import type { Hint } from '@corral/kit';
import {
  currentRole,
  explainMissing,
  isCentral,
  nameFlag,
  reportDisks,
  reportProblems,
  urlsForClients,
} from '@corral/cluster';
import type { Cluster, NodePlan, NodeStatus } from '@corral/cluster';
import type { Context } from '../context/context.js';
import { printOut } from '../context/context.js';
import { measureData } from '../context/data-size.js';
import { diskUsage } from '../context/disk-usage.js';
import { formatDataSize, toBytesField } from '../render/data-size.js';
import { UsageError } from '../render/error.js';
import { printObject } from '../render/objects.js';
import { renderNodes } from '../render/status.js';
import { formatBytes, formatTable } from '../render/table.js';
import { withTimeout } from '../options/timeout.js';
import { listFormats, readOutputFormat } from '../options/output-format.js';
import type { CommonOptions } from '../options/output-format.js';
import { createProgress } from '../options/options.js';
import { openCluster, openRunningCluster } from '../options/select-cluster.js';
import { withDeletionTarget } from '../options/select-for-deletion.js';
import { readNodeFile } from '../options/cloud-configs.js';
import { readRootCredentials } from '../options/credentials.js';
import type { UserFlags } from '../options/credentials.js';
import { reportAction, settleTimeoutMs, loadStatusView } from '../status-view/report.js';
import { healOnInterrupt } from './heal-on-interrupt.js';

export type AddFlags = UserFlags & {
  readonly role: string;
  readonly cloudConfig?: readonly string[];
  readonly ignoreUnknown?: boolean;
  readonly timeout?: string;
};
export type RemoveFlags = UserFlags & { readonly dryRun?: boolean };

export async function runNodeList(
  name: string | undefined,
  flags: CommonOptions,
  context: Context,
): Promise<void> {
  const format = readOutputFormat(flags, listFormats);
  const status = await (await openCluster(name, flags, context)).status();
  if (format === 'json' || format === 'yaml') await printObject(context, format, status.nodes);
  else if (format === 'name') {
    for (const node of status.nodes) context.streams.stdout(`${node.name}\n`);
  } else printOut(context, renderNodes(status, context, format === 'wide'));
}

export async function runInspect(
  target: string,
  flags: CommonOptions,
  context: Context,
): Promise<void> {
  const format = readOutputFormat(flags);
  const cluster = await openCluster(undefined, flags, context);
  const node = await cluster.resolve(target);
  const plan = cluster.plan.nodes.find((candidate) => candidate.name === node.name);
  const details = {
    cluster: cluster.name,
    machineId: plan?.machineId ?? null,
    cloudConfig: plan?.cloudConfig.file ?? null,
    log: cluster.access(node, context.environment).logPlace,
    diskBytes: node.root === null ? null : await diskUsage(node.root),
  };
  if (format === 'table') await printNode(cluster, node, details, context);
  else await printObject(context, format, { ...node, ...details });
}

async function printNode(
  cluster: Cluster,
  node: NodeStatus,
  details: {
    readonly machineId: NodePlan['machineId'] | null;
    readonly cloudConfig: string | null;
    readonly log: string;
    readonly diskBytes: number | null;
  },
  context: Context,
): Promise<void> {
  const { raft } = node;
  const missing = explainMissing(await loadStatusView(cluster)).missing.find(
    (entry) => entry.node === node.name,
  );
  const rows: readonly (readonly [string, string | number | null])[] = [
    ['name', node.name],
    ['cluster', cluster.name],
    ['role', `${currentRole(node)}${node.observedRole ? ` (created as ${node.role})` : ''}`],
    ['state', missing === undefined || node.state !== 'running' ? node.state : missing.why],
    ['reason', node.state === 'running' ? null : (missing?.why ?? null)],
    ['raft', raft === null ? null : `${raft.role}, term ${raft.term}`],
    ['commit', raft === null ? null : `${raft.commit}, applied ${raft.applied}`],
    ['member', node.removed === true ? 'removed from the member list' : node.memberId],
    ['hostname', node.hostname],
    ['machine id', details.machineId],
    ['address', node.address],
    ['client', urlsForClients(node).join(' ') || null],
    ['direct', node.doorUrls === undefined ? null : node.clientUrls.join(' ')],
    ['peer', node.peerUrls.join(' ') || null],
    ['pid', node.pid],
    ['container', node.container],
    ['faults', node.faults.join(' ') || null],
    ['cloud-config', details.cloudConfig],
    ['root', node.root],
    ['disk', details.diskBytes === null ? null : formatBytes(details.diskBytes)],
    ...reportDisks([node]).map(
      ({ summary, location }) => ['', `${summary} (${location})`] as const,
    ),
    ...reportProblems([node]).flatMap(({ summary, remedy, isLimit }) => [
      [isLimit ? 'limit' : 'problem', summary] as const,
      ...(remedy === undefined ? [] : [['', `fix: ${remedy}`] as const]),
    ]),
    ['log', details.log],
    ...node.units.flatMap(({ name, state, reason, warnings = [] }) => [
      ['unit', `${name} ${state}${reason === undefined ? '' : `: ${reason}`}`] as const,
      ...warnings.map((warning) => ['', warning] as const),
    ]),
  ];
  printOut(context, `${formatTable(rows.map(([key, value]) => [key, String(value ?? '-')]))}\n`);
}

export async function runAdd(flags: AddFlags, context: Context): Promise<void> {
  readOutputFormat(flags);
  const { role } = flags;
  if (role !== 'worker' && role !== 'central') {
    throw new UsageError(`--role ${role}: expected worker or central`);
  }
  const cloudConfig = readNodeFile(flags.cloudConfig ?? [], context);
  const user = readRootCredentials(flags, context);
  const cluster = await openRunningCluster(flags, context);
  const progress = createProgress(flags, context, 'corral node add');
  const cleanupMessage = 'The new node is removed';
  const hint: Hint = `cleanup continues in the background; to check on it: corral node ls${nameFlag(cluster.name)}`;
  context.onLeave({ undoing: cleanupMessage, hint });
  const name = await progress.during(
    `adding a ${role === 'worker' ? 'worker' : 'central node'}`,
    withTimeout(
      {
        context,
        timeout: flags.timeout,
        commandName: 'corral node add',
        cleanupMessage,
        cluster: () => cluster,
      },
      (signal) =>
        cluster.addNode(role, {
          signal,
          user,
          cloudConfig,
          ignoreUnknown: flags.ignoreUnknown,
          onProgress: progress.on,
        }),
    ),
  );
  const status = await progress.during('settling', cluster.settle({ withinMs: settleTimeoutMs }));
  await reportAction(cluster, status, `added ${name}`, flags, context);
}

export async function runRemove(
  target: string,
  flags: RemoveFlags,
  context: Context,
): Promise<void> {
  const format = readOutputFormat(flags);
  const selection = await withDeletionTarget(
    {
      action: `Remove its node ${target}`,
      formatCommand: (name) =>
        `corral node rm ${shellQuote(target)} -n ${name}${flags.dryRun === true ? ' --dry-run' : ''}`,
    },
    flags,
    context,
  );
  const cluster =
    flags.dryRun === true
      ? await openCluster(undefined, selection, context)
      : await openRunningCluster(selection, context);
  const node = await cluster.resolve(target);
  const { name, role, removed } = node;
  if (flags.dryRun === true) {
    const size = await measureData(context, cluster, node);
    const bytes = toBytesField(size);
    const result = { cluster: cluster.name, node: name, role, removed: false, bytes };
    const memberNote =
      isCentral(node) && removed !== true ? '; it would also be removed from the member list' : '';
    if (format !== 'table') await printObject(context, format, result);
    else
      printOut(
        context,
        `would remove ${name} (${role}) with ${formatDataSize(size)}${memberNote}\n`,
      );
    return;
  }
  const progress = createProgress(flags, context, 'corral node rm');
  const remove = async () => {
    await cluster.removeNode(name, progress.on, { user: readRootCredentials(flags, context) });
    return cluster.settle({ withinMs: settleTimeoutMs });
  };
  const status = await progress.during(`removing ${name}`, remove());
  await reportAction(cluster, status, `removed ${name}`, flags, context);
}

export async function runNodeAction(
  action: 'start' | 'stop' | 'restart' | 'reboot' | 'kill',
  target: string,
  flags: CommonOptions,
  context: Context,
): Promise<void> {
  readOutputFormat(flags);
  // For a kill, ignore a closed output pipe, as with `| head -1`. It would otherwise count as an
  // interruption, and an interrupted command undoes its kill.
  if (action === 'kill') context.ignoreClosedPipes?.();
  const cluster = await openRunningCluster(flags, context);
  const { name } = await cluster.resolve(target);
  const progress = createProgress(flags, context, `corral node ${action}`);
  const report = async (): Promise<void> => {
    const settleOptions = action === 'stop' || action === 'kill' ? { lost: name } : {};
    // After a kill, let Ctrl-C abort the wait for the cluster to settle, because Ctrl-C must undo the kill.
    const signal = action === 'kill' ? context.signal : undefined;
    const settling = cluster.settle({ withinMs: settleTimeoutMs, signal, ...settleOptions });
    const status = await progress.during('settling', settling);
    signal?.throwIfAborted();
    await reportAction(cluster, status, `${action}: ${name}`, flags, context);
  };
  if (action === 'kill') {
    return healOnInterrupt(cluster, flags, context, { inject: () => cluster.kill(name), report });
  }
  await progress.during(`${action} ${name}`, cluster.act(name, action, progress.on));
  await report();
}
