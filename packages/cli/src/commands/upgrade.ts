// Implements `corral upgrade`, which reboots the nodes into a new system one at a time, or shows
// the plan for doing so.
import { nameFlag } from '@corral/cluster';
import type { Cluster, PlannedNode, UpgradePlan, UpgradeReport } from '@corral/cluster';
import { shellQuote } from '@corral/kit';
import type { Hint } from '@corral/kit';
import type { Context } from '../context/context.js';
import { show, tell } from '../context/context.js';
import { printObject } from '../render/objects.js';
import { table } from '../render/table.js';
import { bounded } from '../options/bounded.js';
import { outputForm } from '../options/forms.js';
import type { CommonOptions } from '../options/forms.js';
import { openCluster, progressOf } from '../options/options.js';

export type UpgradeFlags = CommonOptions & {
  readonly to?: string;
  readonly from?: string;
  readonly plan?: boolean;
  readonly pull?: boolean;
  readonly timeout?: string;
};

export async function runUpgrade(flags: UpgradeFlags, context: Context): Promise<void> {
  const form = outputForm(flags);
  const cluster = await openCluster(undefined, flags, context);
  const isTable = form !== 'json' && form !== 'yaml';
  if (flags.plan === true) {
    const plan = await during(cluster, flags, context, (options) => cluster.upgradePlan(options));
    if (isTable) show(context, describePlan(plan));
    else await printObject(context, form, { schema: 1, cluster: cluster.name, ...plan });
    return;
  }
  const goOn: Hint = `to resume: corral upgrade${repeated(flags)}${nameFlag(cluster.name)}`;
  context.onLeave({ undoing: 'The upgrade stops after the node in progress', hint: goOn });
  const report = await during(cluster, flags, context, (options) =>
    cluster.upgrade(options),
  ).finally(() => {
    if (context.signal.aborted) tell(context, `${goOn}\n`);
  });
  if (isTable) show(context, summary(report));
  else await printObject(context, form, { schema: 1, cluster: cluster.name, ...report });
  context.signal.throwIfAborted();
}

function during<T>(
  cluster: Cluster,
  flags: UpgradeFlags,
  context: Context,
  work: (options: Parameters<Cluster['upgrade']>[0]) => Promise<T>,
): Promise<T> {
  const { to, from, pull, timeout } = flags;
  const progress = progressOf(flags, context, 'corral upgrade', 'finishing');
  const undoing =
    'The node in progress was either upgraded or rolled back; the remaining nodes are unchanged';
  const bounds = { context, timeout, what: 'corral upgrade', undoing, cluster: () => cluster };
  return bounded(bounds, (signal) =>
    work({ to, from, pull, signal, onProgress: progress.on }),
  ).finally(() => progress.close());
}

function repeated({ to, from }: UpgradeFlags): string {
  if (to !== undefined) return ` --to ${shellQuote(to)}`;
  return from === undefined ? '' : ` --from ${shellQuote(from)}`;
}

function describePlan({ nodes, version, underWay, writes, lock }: UpgradePlan): string {
  const rows = nodes.map((node) => [node.node, node.role, systemOf(node), stateOf(node, underWay)]);
  const notes = [
    ...(writes === null ? [] : [writes]),
    ...(lock === null ? [] : [`reboot lock: ${lock}`]),
  ];
  const head = underWay ? `upgrade to ${version ?? 'the installed programs'} in progress\n` : '';
  return `${head}${table([['NODE', 'ROLE', 'SYSTEM', underWay ? 'STATE' : 'PLAN'], ...rows])}\n${notes.map((note) => `${note}\n`).join('')}`;
}

function systemOf({ was, now }: PlannedNode): string {
  const [before, after] = [was ?? 'installed', now ?? 'installed'];
  return before === after ? before : `${before} → ${after}`;
}

function stateOf({ state, why }: PlannedNode, underWay: boolean): string {
  const words = (underWay ? running : planned)[state];
  return why === undefined ? words : `${words}: ${why}`;
}

const running = {
  waiting: 'waiting',
  'under way': 'in progress',
  done: 'done',
  'left out': 'skipped',
};
const planned = { ...running, waiting: 'will reboot', done: 'up to date' };

function summary({ nodes, version, ms }: UpgradeReport): string {
  const changed = nodes.filter((node) => node.ms > 0);
  const system = version ?? 'the installed system';
  if (nodes.length === 0) return 'no node was changed\n';
  if (changed.length === 0) return `no change: all nodes already run ${system}\n`;
  const names = changed.map(({ node }) => node).join(' ');
  return `${system} runs on ${names} · ${(ms / 1000).toFixed(1)} s\n`;
}
