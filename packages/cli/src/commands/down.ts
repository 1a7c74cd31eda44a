// Implements `corral down`, `stop` and `gc`, the commands that stop processes and remove data.
import {
  Cluster,
  collectGarbage,
  findProject,
  readProjectName,
  recoverClusters,
} from '@corral/cluster';
import type { ClusterPlan, Garbage } from '@corral/cluster';
import { ClusterError, shellQuote } from '@corral/kit';
import type { Hint } from '@corral/kit';
import type { Context } from '../context/context.js';
import { printErr, printOut } from '../context/context.js';
import { measureData } from '../context/data-size.js';
import { formatDataSize, toBytesField } from '../render/data-size.js';
import { UsageError } from '../render/error.js';
import { printObject } from '../render/objects.js';
import { printNotice } from '../render/progress.js';
import { pluralize, formatBytes } from '../render/table.js';
import { readOutputFormat } from '../options/output-format.js';
import type { CommonOptions } from '../options/output-format.js';
import { createProgress } from '../options/options.js';
import { isClusterNamed, resolveClusterName, selectCluster } from '../options/select-cluster.js';
import { selectForDeletion } from '../options/select-for-deletion.js';
import type { Deletion } from '../options/select-for-deletion.js';
import type { ConfirmFlags } from '../options/confirm.js';

export type DownFlags = ConfirmFlags & {
  readonly all?: boolean;
  readonly dryRun?: boolean;
  readonly ifExists?: boolean;
};

type RemovalResult = {
  readonly name: string;
  readonly removed: boolean;
  readonly nodes: number;
  /** Null if the size cannot be measured. */
  readonly bytes: number | null;
};

/** Removes one cluster, or every cluster with `--all`. With `--all`, the JSON output is an array. */
export async function runDown(
  name: string | undefined,
  flags: DownFlags,
  context: Context,
): Promise<void> {
  const format = readOutputFormat(flags);
  const isAll = flags.all === true;
  if (isAll && name !== undefined) {
    throw new UsageError(`specify either a cluster name ("${name}") or --all, not both`);
  }
  if (isAll) await recoverClusters(context.home, context.environment);
  const clusters = isAll
    ? Cluster.list(context.home).map((existingName) => Cluster.attach(context.home, existingName))
    : await openIfExists(name, flags, context);
  context.ignoreClosedPipes?.();
  const results: RemovalResult[] = [];
  for (const cluster of clusters) results.push(await removeCluster(cluster, flags, context));
  if (format === 'table') {
    if (results.length === 0) printOut(context, isAll ? 'no clusters\n' : 'nothing to remove\n');
    return;
  }
  const result = isAll
    ? results
    : (results[0] ?? (await missingClusterResult(name, flags, context)));
  await printObject(context, format, result);
}

async function missingClusterResult(
  argument: string | undefined,
  flags: DownFlags,
  context: Context,
): Promise<RemovalResult> {
  const isNamed = isClusterNamed(argument, flags, context);
  const project = isNamed ? undefined : await findProject(context.home, context.folder);
  const projectName = project && (await readProjectName(project));
  const name = projectName ?? resolveClusterName(argument, flags, context);
  return { name, removed: false, nodes: 0, bytes: 0 };
}

/**
 * Returns a list that holds the one cluster to remove. If the cluster does not exist, returns an empty list
 * with `--if-exists`, and throws ClusterError E_UNKNOWN_CLUSTER otherwise.
 */
async function openIfExists(
  name: string | undefined,
  flags: DownFlags,
  context: Context,
): Promise<readonly Cluster[]> {
  const deletion: Deletion = {
    action: 'Remove it with its data',
    formatCommand: (cluster) =>
      `corral down ${cluster}${flags.dryRun === true ? ' --dry-run' : ''}`,
    hasAllFlag: true,
  };
  try {
    return [await selectForDeletion(deletion, name, flags, context)];
  } catch (error) {
    if (!(error instanceof ClusterError) || error.code !== 'E_UNKNOWN_CLUSTER') throw error;
    if (flags.ifExists === true) {
      if ('foreignPath' in error.details) printErr(context, `${error.message}\n`);
      if ('keptCluster' in error.details)
        printErr(context, `${error.message}; to remove it: ${error.remedies.join('')}\n`);
      return [];
    }
    const remedies = error.remedies.filter((remedy) => !remedy.includes('corral up'));
    // If the cluster was looked up through a project's corral.yaml, suggest the command without a name. The
    // name in that file may belong to another project's cluster.
    const target =
      'clusterFile' in error.details || 'keptCluster' in error.details
        ? ''
        : `${shellQuote(resolveClusterName(name, flags, context))} `;
    throw new ClusterError(error.code, `nothing to remove: ${error.message}`, {
      details: error.details,
      remedies: [
        ...remedies,
        `corral down ${target}--if-exists  # succeed even if it does not exist`,
      ],
    });
  }
}

async function removeCluster(
  cluster: Cluster,
  flags: DownFlags,
  context: Context,
): Promise<RemovalResult> {
  const nodes = plannedNodes(cluster);
  const startedAt = performance.now();
  const size = await measureData(context, cluster);
  const bytes = toBytesField(size);
  const amount = bytes === null ? formatDataSize(size) : formatBytes(bytes);
  const dryRun = flags.dryRun === true;
  if (!dryRun) {
    const progress = createProgress(flags, context, `corral down ${cluster.name}`);
    await progress.during('removing', removeOrWarn(cluster, context));
  }
  const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
  const isInDocker = dryRun && nodes.length > 0 && cluster.plan.runtime === 'docker';
  const clusterSuffix = flags.all === true ? ` of ${cluster.name}` : '';
  if (readOutputFormat(flags) === 'table') {
    printOut(
      context,
      dryRun
        ? `would remove ${pluralize(nodes.length, 'node')} of ${cluster.name} ` +
            `(${nodes.map((node) => node.name).join(' ')}), ${amount} in ${cluster.folder}${isInDocker ? ' and in Docker' : ''}\n`
        : `removed ${pluralize(nodes.length, 'node')}${clusterSuffix}, ${amount} in ${seconds} s; nothing left behind\n`,
    );
  }
  return { name: cluster.name, removed: !dryRun, nodes: nodes.length, bytes };
}

/**
 * Removes the cluster, unless the command has already been interrupted. If the removal fails after an
 * interruption, warns that the cluster may be partly removed.
 */
export async function removeOrWarn(cluster: Cluster, context: Context): Promise<void> {
  context.signal.throwIfAborted();
  try {
    await cluster.down();
  } catch (error) {
    const hint: Hint = `to finish: corral down ${cluster.name}`;
    // Print a warning here, because the CLI does not report the error of an interrupted command.
    if (context.signal.aborted)
      printNotice(context, `warning: "${cluster.name}" may be partly removed; ${hint}`);
    throw error;
  }
}

/** Returns no nodes if the plan is corrupt, so that such a cluster can still be removed. */
function plannedNodes(cluster: Cluster): ClusterPlan['nodes'] {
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
  const format = readOutputFormat(flags);
  const cluster = await selectCluster(name, flags, context);
  const progress = createProgress(flags, context, `corral stop ${cluster.name}`);
  await progress.during('stopping', cluster.stop(progress.on));
  if (format === 'table') {
    const hint: Hint = `to restart it: corral start ${cluster.name}`;
    printOut(context, `stopped ${cluster.name}; ${hint}\n`);
    return;
  }
  await printObject(context, format, await cluster.status());
}

export async function runGc(
  flags: CommonOptions & { readonly dryRun?: boolean },
  context: Context,
): Promise<void> {
  const format = readOutputFormat(flags);
  const dryRun = flags.dryRun === true;
  const { environment } = context;
  const garbage = await collectGarbage(context.home, { dryRun, environment });
  if (format === 'table') printOut(context, describeGarbage(garbage, dryRun));
  // The layers come second, because the clusters that were just removed may have used some.
  const layerBytes = await removeStaleLayers(dryRun, context);
  if (format !== 'table') return printObject(context, format, { ...garbage, layerBytes, dryRun });
  if (layerBytes === 0) return;
  const verb = dryRun ? 'would remove' : 'removed';
  printOut(context, `${verb} ${formatBytes(layerBytes)} of image layers that no cluster uses\n`);
}

/** Returns the size of the removed layers. */
async function removeStaleLayers(dryRun: boolean, context: Context): Promise<number> {
  const { findEngine, removeSharedLayers } = await import('@corral/cluster/layers');
  const { environment, signal } = context;
  const { engine } = await findEngine(environment);
  if (engine === undefined) return 0;
  return (await removeSharedLayers(engine, 'stale', { dryRun, signal })).freedBytes;
}

export function describeGarbage(garbage: Garbage, dryRun: boolean): string {
  const killVerb = dryRun ? 'would kill' : 'killed';
  const partialClusters =
    garbage.clusters.length === 0
      ? 'no partly created clusters'
      : `abandoned or partly created clusters: ${garbage.clusters.join(' ')}`;
  const removeVerb = dryRun ? 'would remove' : 'removed';
  const dockerSummary =
    garbage.onEngine === 0
      ? ''
      : `; ${removeVerb} ${pluralize(garbage.onEngine, 'Docker resource')}`;
  const dirSummary =
    garbage.folders.length === 0
      ? ''
      : `; ${removeVerb} ${pluralize(garbage.folders.length, 'directory', 'directories')} left by killed commands and tests`;
  const lines = [
    `${killVerb} ${pluralize(garbage.processes, 'process', 'processes')}${dockerSummary}${dirSummary}; ${partialClusters}`,
    ...(garbage.skipped ?? []).map(
      ({ path, reason }) => `kept ${path}: ${reason}; correct that, then run corral gc again`,
    ),
  ];
  if (garbage.undoing.length > 0) {
    const names = garbage.undoing.join(' ');
    lines.push(`skipped, because their cluster daemons are already shutting them down: ${names}`);
  }
  return `${lines.join('\n')}\n`;
}
