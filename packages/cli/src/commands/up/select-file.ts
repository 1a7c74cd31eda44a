// Selects the cluster file and the cluster that `corral up` applies to. A corral.yaml that is picked up from
// the current directory, without `--config`, must not change a cluster that was not created from it.
import { join } from 'node:path';
import {
  Cluster,
  findClusterFile,
  findProject,
  listProjectClusters,
  listValues,
  readClusterFile,
  recoverClusters,
  relateToFile,
  waitForPendingShutdown,
} from '@corral/cluster';
import type { ClusterFile, ClusterPlan } from '@corral/cluster';
import { ClusterError, canonicalPath, shellQuote, tryOrUndefined } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import type { ConfirmFlags } from '../../options/confirm.js';
import {
  isNameSetByUser,
  readEnvName,
  rejectEnvConflict,
  unsetEnvRemedy,
} from '../../options/env-name.js';
import {
  chooseProjectCluster,
  findOwner,
  wasCreatedWithoutFile,
  formatMoveCommand,
  formatProjectUp,
} from '../../options/project-cluster.js';
import {
  isClusterNamed,
  resolveClusterName,
  warnOfMissingNameFlag,
  attachIfExists,
} from '../../options/select-cluster.js';
import { requireDeletable } from '../../options/select-for-deletion.js';
import {
  chooseComposeCluster,
  listClustersBeside,
  selectInComposeProject,
} from './compose-cluster.js';

export type UpTarget = {
  readonly name: string;
  readonly file: ClusterFile | undefined;
  readonly existing: Cluster | undefined;
};

type FileFlags = { readonly config?: string; readonly compose?: readonly string[] };
type TargetFlags = ConfirmFlags &
  FileFlags & { readonly recreate?: boolean; readonly dryRun?: boolean };

/**
 * Selects the cluster name, the cluster file and the existing cluster, without changing any cluster. If the
 * project directory has moved, the plan of `existing` may still hold the old paths: see `planMove`.
 */
export async function selectUpTarget(
  argument: string | undefined,
  flags: TargetFlags,
  context: Context,
): Promise<UpTarget> {
  const { home, environment } = context;
  const explicitName = argument ?? flags.name;
  const file = await selectClusterFile(explicitName, flags, context);
  // Recover lost clusters first, because the choice of a name depends on the existing ones.
  if (explicitName === undefined && flags.compose !== undefined)
    await recoverClusters(home, environment);
  const name = resolveClusterName(
    explicitName ??
      (file ? chooseClusterForFile(file, flags, context) : await selectWithoutFile(flags, context)),
    flags,
    context,
  );
  const isUnnamed = (explicitName ?? (file && listValues(file, 'name')?.[0])) === undefined;
  if (isUnnamed) await rejectEnvConflict(context);
  await waitForPendingShutdown(home, name);
  if (!Cluster.list(home).includes(name)) await recoverClusters(home, environment);
  const existing = attachIfExists(home, name);
  if (file !== undefined && explicitName === undefined) {
    if (existing !== undefined && isUnnamed) protectEnvCluster(file, existing, flags, context);
    if (existing === undefined) warnOfEarlierClusters(file, name, context);
    else if (flags.config === undefined) requireCreatedFrom(file, existing.plan, context);
    else await rejectOtherProject(file, existing, context);
  }
  const isRecreated = flags.recreate === true && existing !== undefined;
  if (isRecreated && explicitName === undefined && !isCreatedFrom(file, flags, name, context))
    await requireDeletable({ action: 'Recreate it' }, () => existing, flags, context);
  if (explicitName === 'default') await warnOfMissingNameFlag(flags, context);
  return { name, file, existing };
}

/**
 * Reads the file from `--config`, or else the corral.yaml in the current directory. A command that names its
 * cluster or a Compose file does not look for a corral.yaml, so that it means the same in every directory.
 */
export async function selectClusterFile(
  clusterName: string | undefined,
  { config, compose }: FileFlags,
  context: Context,
): Promise<ClusterFile | undefined> {
  if (config !== undefined) return readClusterFile(config, context.folder);
  if ((clusterName ?? compose) !== undefined) return undefined;
  const file = await findClusterFile(context.folder, (text) =>
    printErr(context, `warning: ${text}\n`),
  );
  // Print this even with --quiet, because nothing on the command line shows that a file is being used.
  if (file !== undefined) printErr(context, `using ${file.file} from the current directory\n`);
  return file;
}

/**
 * Returns the name of the cluster that `file` applies to, which is normally the name in the file. That name
 * may be taken by another project, such as another checkout of the same repository. If so, and exactly one
 * cluster was created from this file under a different name, returns the name of that cluster.
 */
function chooseClusterForFile(
  file: ClusterFile,
  { config }: TargetFlags,
  context: Context,
): string | undefined {
  const name = listValues(file, 'name')?.[0];
  if (config !== undefined || (name === undefined && isClusterNamed(undefined, {}, context)))
    return name;
  const requestedName = name ?? 'default';
  const [projectCluster = requestedName, second] = listProjectClusters(context.home, file.path);
  if (
    projectCluster === requestedName ||
    second !== undefined ||
    !Cluster.list(context.home).includes(requestedName)
  )
    return name;
  printErr(
    context,
    `"${requestedName}" was not created from ${file.file}, so it applies to "${projectCluster}", which was\n`,
  );
  return projectCluster;
}

/**
 * Selects the cluster when `up` has read no cluster file. The current directory may still belong to a
 * project, for example if a parent directory has a corral.yaml. In that case, prints how to use the project's
 * file, and returns the name of the project's cluster. Throws ClusterError E_CONFIG if `up` would otherwise
 * recreate a cluster without the file, or fall back on a cluster from another file.
 */
async function selectWithoutFile(
  { recreate = false, compose }: TargetFlags,
  context: Context,
): Promise<string | undefined> {
  const [composeFile] = compose ?? [];
  const isNamed = isClusterNamed(undefined, {}, context);
  if (composeFile !== undefined) {
    // The name from `corral env` may be left over from another project.
    const envName = readEnvName(context);
    const isMeant =
      envName === undefined ? isNamed : listClustersBeside(composeFile, context).includes(envName);
    return isMeant ? undefined : chooseComposeCluster(composeFile, context);
  }
  const project = await findProject(context.home, context.folder);
  if (project === undefined || project.isDoubtful === true) return undefined;
  if (project.isCompose === true)
    return isNamed ? undefined : selectInComposeProject(project, recreate, context);
  const { path } = project;
  const isUnusable = path === join(canonicalPath(context.folder), 'corral.yaml');
  const reason = isUnusable
    ? 'it is not a valid cluster file'
    : 'only a corral.yaml in the current directory is read without --config';
  const remedy = isUnusable ? 'corral up --config corral.yaml' : formatProjectUp(path, context);
  const name = isNamed ? undefined : await chooseProjectCluster(project);
  const exists = Cluster.list(context.home).includes(name ?? 'default');
  const fallsBackOnForeignCluster =
    name === undefined && !wasCreatedWithoutFile('default', context);
  const recreatesEnvCluster =
    recreate && project.clusters.length === 0 && readEnvName(context) !== undefined;
  if (recreatesEnvCluster || (!isNamed && exists && (recreate || fallsBackOnForeignCluster))) {
    throw new ClusterError('E_CONFIG', `found ${path}, but ${reason}`, {
      remedies: [remedy, 'corral up NAME  # ignores the file'],
    });
  }
  printErr(context, `warning: ignoring ${path}: ${reason}; to use it: ${remedy}\n`);
  return name;
}

/**
 * Warns about other clusters that were created from the same file. Changing `name` in the file boots a second
 * cluster, and does not rename the first.
 */
function warnOfEarlierClusters({ file, path }: ClusterFile, name: string, context: Context): void {
  for (const other of listProjectClusters(context.home, path)) {
    printErr(
      context,
      `warning: "${other}" was also created from ${file}, and stays beside "${name}"; to remove it: corral down ${other}\n`,
    );
  }
}

/**
 * Protects the cluster that `corral env` selected in this shell. A cluster file without a `name` applies to
 * that cluster, although it may belong to another project. Throws ClusterError E_CLUSTER_EXISTS, so that `up`
 * neither recreates another project's cluster nor suggests removing it.
 */
function protectEnvCluster(
  { file, path }: ClusterFile,
  cluster: Cluster,
  { config, recreate = false }: TargetFlags,
  context: Context,
): void {
  if (cluster.name !== readEnvName(context)) return;
  const { name, plan } = cluster;
  if (['same', 'renamed'].includes(relateToFile(plan, path))) return;
  if (config !== undefined && (!recreate || plan.bootDir === canonicalPath(context.folder))) return;
  const message = `corral env pointed this shell at the cluster "${name}", which was not created from ${file}, so nothing was changed`;
  throw new ClusterError('E_CLUSTER_EXISTS', message, { remedies: [unsetEnvRemedy] });
}

/** Throws ClusterError E_CLUSTER_EXISTS unless the cluster was created from this cluster file. */
function requireCreatedFrom(
  { file, path }: ClusterFile,
  plan: ClusterPlan,
  context: Context,
): void {
  const { name, clusterFile } = plan;
  const relation = relateToFile(plan, path);
  if (relation === 'same' || relation === 'renamed') return;
  const isOrphaned = relation === 'orphaned';
  const origin = clusterFile === undefined ? 'without a file' : `from ${clusterFile}`;
  const message = `"${name}" was created ${origin}${isOrphaned ? ' (now gone)' : ''}, so this directory's ${file} does not change it`;
  const renameRemedy =
    `set another name in ${file} to boot a second cluster, as in name: myapp, or run corral up OTHER-NAME --config ${file}` as const;
  const downRemedy = `corral down ${name}  # deletes its data, and frees the name` as const;
  throw new ClusterError('E_CLUSTER_EXISTS', message, {
    remedies: isOrphaned
      ? [formatMoveCommand(name, path, context), renameRemedy, downRemedy]
      : [renameRemedy, `corral up ${name}  # ignores the file`, downRemedy],
  });
}

/**
 * Throws ClusterError E_CLUSTER_EXISTS if `--config` would apply a file to the cluster of another project, which only
 * happens to have the same name.
 */
async function rejectOtherProject(
  { file, path }: ClusterFile,
  cluster: Cluster,
  context: Context,
): Promise<void> {
  const plan = tryOrUndefined(() => cluster.plan);
  if (plan?.clusterFile === undefined || relateToFile(plan, path) !== 'unrelated') return;
  const { name, clusterFile } = plan;
  if (isNameSetByUser(name, context) || (await findOwner(name, context)).kind === 'here') return;
  const config = `--config ${shellQuote(file)}` as const;
  throw new ClusterError(
    'E_CLUSTER_EXISTS',
    `"${name}" was created from ${clusterFile}, so ${file} does not change it`,
    {
      remedies: [
        `corral up OTHER-NAME ${config}`,
        `corral up ${name} ${config}  # if you mean that cluster`,
      ],
    },
  );
}

/** Whether the cluster was created from the cluster file or the Compose project that the command uses. */
function isCreatedFrom(
  file: ClusterFile | undefined,
  { compose: [composeFile] = [] }: FileFlags,
  name: string,
  context: Context,
): boolean {
  if (file !== undefined) return listProjectClusters(context.home, file.path).includes(name);
  return composeFile !== undefined && listClustersBeside(composeFile, context).includes(name);
}
