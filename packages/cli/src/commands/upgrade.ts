// Implements `corral upgrade`, which reboots the nodes into a new system version one at a time.
// `--plan` only shows what it would do.
import { nameFlag } from '@corral/cluster';
import type { Cluster, PlannedNode, UpgradePlan, UpgradeReport } from '@corral/cluster';
import { formatSeconds, shellQuote } from '@corral/kit';
import type { Hint } from '@corral/kit';
import type { Context } from '../context/context.js';
import { printOut, printErr } from '../context/context.js';
import { printObject } from '../render/objects.js';
import { formatTable } from '../render/table.js';
import { withTimeout } from '../options/timeout.js';
import { readOutputFormat } from '../options/output-format.js';
import type { CommonOptions } from '../options/output-format.js';
import { createProgress } from '../options/options.js';
import { openCluster } from '../options/select-cluster.js';

export type UpgradeFlags = CommonOptions & {
  readonly to?: string;
  readonly from?: string;
  readonly plan?: boolean;
  readonly pull?: boolean;
  readonly timeout?: string;
};

export async function runUpgrade(flags: UpgradeFlags, context: Context): Promise<void> {
  const format = readOutputFormat(flags);
  const cluster = await openCluster(undefined, flags, context);
  const isTable = format !== 'json' && format !== 'yaml';
  if (flags.plan === true) {
    const plan = await runWithProgressAndTimeout(cluster, flags, context, (options) =>
      cluster.upgradePlan(options),
    );
    if (isTable) printOut(context, describePlan(plan));
    else await printObject(context, format, { schema: 1, cluster: cluster.name, ...plan });
    return;
  }
  const resumeHint: Hint = `to resume: corral upgrade${formatSourceOption(flags)}${nameFlag(cluster.name)}`;
  context.onLeave({ undoing: 'The upgrade stops after the node in progress', hint: resumeHint });
  const report = await runWithProgressAndTimeout(cluster, flags, context, (options) =>
    cluster.upgrade(options),
  ).finally(() => {
    if (context.signal.aborted) printErr(context, `${resumeHint}\n`);
  });
  if (isTable) printOut(context, formatSummary(report));
  else await printObject(context, format, { schema: 1, cluster: cluster.name, ...report });
  context.signal.throwIfAborted();
}

function runWithProgressAndTimeout<T>(
  cluster: Cluster,
  flags: UpgradeFlags,
  context: Context,
  work: (options: Parameters<Cluster['upgrade']>[0]) => Promise<T>,
): Promise<T> {
  const { to, from, timeout } = flags;
  // Pass on only an explicit `--no-pull`. Commander defaults `flags.pull` to true, which would force a
  // pull.
  const pull = flags.pull === false ? false : undefined;
  const progress = createProgress(flags, context, 'corral upgrade', 'finishing');
  const cleanupMessage =
    'The node in progress was either upgraded or rolled back; the remaining nodes are unchanged';
  const timeoutOptions = {
    context,
    timeout,
    commandName: 'corral upgrade',
    cleanupMessage,
    cluster: () => cluster,
  };
  return withTimeout(timeoutOptions, (signal) =>
    work({ to, from, pull, signal, onProgress: progress.on }),
  ).finally(() => progress.close());
}

function formatSourceOption({ to, from }: UpgradeFlags): string {
  if (to !== undefined) return ` --to ${shellQuote(to)}`;
  return from === undefined ? '' : ` --from ${shellQuote(from)}`;
}

function describePlan({
  nodes,
  version,
  underWay: isInProgress,
  writes,
  lock,
}: UpgradePlan): string {
  const rows = nodes.map((node) => [
    node.node,
    node.role,
    describeSystem(node),
    describeNodeState(node, isInProgress),
  ]);
  const notes = [
    ...(writes === null ? [] : [writes]),
    ...(lock === null ? [] : [`reboot lock: ${lock}`]),
  ];
  const header = isInProgress
    ? `upgrade to ${version ?? 'the installed programs'} in progress\n`
    : '';
  return `${header}${formatTable([['NODE', 'ROLE', 'SYSTEM', isInProgress ? 'STATE' : 'PLAN'], ...rows])}\n${notes.map((note) => `${note}\n`).join('')}`;
}

function describeSystem({ was, now }: PlannedNode): string {
  const [before, after] = [was ?? 'installed', now ?? 'installed'];
  return before === after ? before : `${before} → ${after}`;
}

function describeNodeState({ state, why: reason }: PlannedNode, isInProgress: boolean): string {
  const label = (isInProgress ? progressLabels : planLabels)[state];
  return reason === undefined ? label : `${label}: ${reason}`;
}

const progressLabels = {
  waiting: 'waiting',
  'under way': 'in progress',
  done: 'done',
  'left out': 'skipped',
};
const planLabels = { ...progressLabels, waiting: 'will reboot', done: 'up to date' };

function formatSummary({ nodes, version, ms }: UpgradeReport): string {
  const changed = nodes.filter((node) => node.ms > 0);
  const system = version ?? 'the installed system';
  if (nodes.length === 0) return 'no node was changed\n';
  if (changed.length === 0) return `no change: all nodes already run ${system}\n`;
  const names = changed.map(({ node }) => node).join(' ');
  return `${system} runs on ${names} · ${formatSeconds(ms)}\n`;
}
