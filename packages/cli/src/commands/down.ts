// Implements `corral down`, `stop` and `gc`, the commands that stop processes and remove data.
import { Cluster, collectGarbage, recoverClusters } from '@corral/cluster';
import type { ClusterPlan, Garbage } from '@corral/cluster';
import { ClusterError, shellQuote } from '@corral/kit';
import type { Hint } from '@corral/kit';
import type { Context } from '../context/context.js';
import { show } from '../context/context.js';
import { folderBytes } from '../context/disk.js';
import { UsageError } from '../render/error.js';
import { printObject } from '../render/objects.js';
import { pluralize, size } from '../render/table.js';
import { outputForm } from '../options/forms.js';
import type { CommonOptions } from '../options/forms.js';
import { clusterName, openCluster, progressOf } from '../options/options.js';

export type DownFlags = CommonOptions & {
  readonly all?: boolean;
  readonly dryRun?: boolean;
  readonly ifExists?: boolean;
};

type Removed = {
  readonly name: string;
  readonly removed: boolean;
  readonly nodes: number;
  readonly bytes: number;
};

/** Removes one cluster or all of them. With `--all`, the JSON output is an array with one object per cluster. */
export async function runDown(
  name: string | undefined,
  flags: DownFlags,
  context: Context,
): Promise<void> {
  const form = outputForm(flags);
  const all = flags.all === true;
  if (all && name !== undefined) {
    throw new UsageError(`specify either a cluster name ("${name}") or --all, not both`);
  }
  if (all) await recoverClusters(context.home, context.environment);
  const named = name ?? flags.name ?? context.environment['CORRAL_NAME'] ?? '';
  const names = Cluster.list(context.home);
  if (!all && named === '' && names.length > 1) {
    throw new UsageError(
      `there are several clusters (${names.join(', ')}): specify one, or use --all`,
    );
  }
  const clusters = all
    ? Cluster.list(context.home).map((one) => Cluster.attach(context.home, one))
    : await openIfThere(name, flags, context);
  const removed: Removed[] = [];
  for (const cluster of clusters) removed.push(await downOne(cluster, flags, context));
  if (form === 'table') {
    if (removed.length === 0) show(context, all ? 'no clusters\n' : 'nothing to remove\n');
    return;
  }
  const nothing: Removed = {
    name: clusterName(name, flags, context),
    removed: false,
    nodes: 0,
    bytes: 0,
  };
  const result = all ? removed : (removed[0] ?? nothing);
  await printObject(context, form, result);
}

/**
 * Opens the cluster. If it does not exist, returns an empty list with `--if-exists`, and throws
 * ClusterError E_UNKNOWN_CLUSTER otherwise.
 */
async function openIfThere(
  name: string | undefined,
  flags: DownFlags,
  context: Context,
): Promise<readonly Cluster[]> {
  try {
    return [await openCluster(name, flags, context)];
  } catch (error) {
    if (!(error instanceof ClusterError) || error.code !== 'E_UNKNOWN_CLUSTER') throw error;
    if (flags.ifExists === true) return [];
    const remedies = error.remedies.filter((one) => !one.startsWith('corral up'));
    throw new ClusterError(error.code, `nothing to remove: ${error.message}`, {
      details: error.details,
      remedies: [
        ...remedies,
        `corral down ${shellQuote(clusterName(name, flags, context))} --if-exists  # succeed even if it does not exist`,
      ],
    });
  }
}

async function downOne(cluster: Cluster, flags: DownFlags, context: Context): Promise<Removed> {
  const nodes = nodesOf(cluster);
  const bytes = await folderBytes(cluster.folder);
  const dryRun = flags.dryRun === true;
  const begun = performance.now();
  if (!dryRun) {
    const progress = progressOf(flags, context, `corral down ${cluster.name}`);
    await progress.during('removing', cluster.down());
  }
  const seconds = ((performance.now() - begun) / 1000).toFixed(1);
  const which = flags.all === true ? ` of ${cluster.name}` : '';
  if (outputForm(flags) === 'table') {
    show(
      context,
      dryRun
        ? `would remove ${pluralize(nodes.length, 'node')} of ${cluster.name} ` +
            `(${nodes.map((node) => node.name).join(' ')}), ${size(bytes)} in ${cluster.folder}\n`
        : `removed ${pluralize(nodes.length, 'node')}${which}, ${size(bytes)} in ${seconds} s; nothing left behind\n`,
    );
  }
  return { name: cluster.name, removed: !dryRun, nodes: nodes.length, bytes };
}

/** Returns no nodes if the plan is corrupt, so that such a cluster can still be removed. */
function nodesOf(cluster: Cluster): ClusterPlan['nodes'] {
  try {
    return cluster.plan.nodes;
  } catch (error) {
    if (error instanceof ClusterError && error.code === 'E_CONFIG') return [];
    throw error;
  }
}

export async function runStop(
  name: string | undefined,
  flags: CommonOptions,
  context: Context,
): Promise<void> {
  const form = outputForm(flags);
  const cluster = await openCluster(name, flags, context);
  const progress = progressOf(flags, context, `corral stop ${cluster.name}`);
  await progress.during('stopping', cluster.stop(progress.on));
  if (form === 'table') {
    const hint: Hint = `to restart it: corral start ${cluster.name}`;
    show(context, `stopped ${cluster.name}; ${hint}\n`);
    return;
  }
  await printObject(context, form, await cluster.status());
}

export async function runGc(
  flags: CommonOptions & { readonly dryRun?: boolean },
  context: Context,
): Promise<void> {
  const form = outputForm(flags);
  const dryRun = flags.dryRun === true;
  const { environment } = context;
  const found = await collectGarbage(context.home, { dryRun, environment });
  if (form !== 'table') return printObject(context, form, { ...found, dryRun });
  show(context, garbageText(found, dryRun));
}

/** Summarizes the garbage that was found, and names the clusters that are already shutting down by themselves. */
export function garbageText(found: Garbage, dryRun: boolean): string {
  const would = dryRun ? 'would kill' : 'killed';
  const folders =
    found.clusters.length === 0
      ? 'no partly created clusters'
      : `partly created clusters: ${found.clusters.join(' ')}`;
  const removed = dryRun ? 'would remove' : 'removed';
  const onEngine =
    found.onEngine === 0 ? '' : `; ${removed} ${pluralize(found.onEngine, 'Docker resource')}`;
  const ofTests =
    found.folders.length === 0
      ? ''
      : `; ${removed} ${pluralize(found.folders.length, 'directory', 'directories')} left by killed commands and tests`;
  const text = `${would} ${pluralize(found.processes, 'process', 'processes')}${onEngine}${ofTests}; ${folders}\n`;
  if (found.undoing.length === 0) return text;
  const names = found.undoing.join(' ');
  return `${text}skipped, because their cluster daemons are already shutting them down: ${names}\n`;
}
