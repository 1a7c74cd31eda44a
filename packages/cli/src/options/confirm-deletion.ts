// Keeps commands from deleting the data of a cluster that the user may not have meant.
import type { Cluster } from '@corral/cluster';
import { findProject } from '@corral/cluster/internal';
import { ClusterError, escapeControls, tryOrUndefined } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { Context } from '../context/context.js';
import { isNameSetByUser, rejectEnvConflict } from './env-name.js';
import type { CommonOptions } from './output-format.js';
import { wasBootedIn, wasCreatedWithoutFile } from './project-cluster.js';
import { selectCluster } from './select-cluster.js';

export type ConfirmFlags = CommonOptions & { readonly yes?: boolean; readonly input?: boolean };

/**
 * Selects the cluster whose data `down` or `reset` will delete, as `selectCluster` does. In a project, the
 * user must confirm a cluster that they did not name and that was not created from the project's file. If
 * Corral cannot prompt, it accepts such a cluster if it was booted in the project, and otherwise throws
 * ClusterError E_UNKNOWN_CLUSTER with `details.keptCluster`.
 */
export async function selectForDeletion(
  command: 'down' | 'reset',
  argument: string | undefined,
  flags: ConfirmFlags & { readonly dryRun?: boolean },
  context: Context,
): Promise<Cluster> {
  if ((argument ?? flags.name) !== undefined) return selectCluster(argument, flags, context);
  const formatCommand = (name: string) =>
    command === 'down'
      ? (`corral down ${name}${flags.dryRun === true ? ' --dry-run' : ''}` as const)
      : (`corral reset -n ${name}` as const);
  await rejectEnvConflict(context, formatCommand);
  const cluster = await selectCluster(undefined, flags, context);
  const { name } = cluster;
  if (isNameSetByUser(name, context)) return cluster;
  const project = await findProject(context.home, context.folder);
  if (project === undefined || project.clusters.includes(name)) return cluster;
  // `--yes` confirms only a cluster that was created without a cluster file. Any other cluster at this point
  // belongs to another project, and was selected only because of an earlier `corral env`.
  if (flags.yes === true && wasCreatedWithoutFile(name, context)) return cluster;
  const remedy: Remedy = `${formatCommand(name)}  # if you mean that cluster`;
  if (context.ask !== undefined && flags.input !== false && flags.yes !== true) {
    const action = command === 'down' ? 'Remove it with its data' : 'Reset it, and delete its keys';
    const question = `"${name}" was not created from ${escapeControls(project.path)}. ${action}?`;
    if (flags.dryRun !== true) await confirm({ name, question, remedy }, flags, context);
    return cluster;
  }
  if (await wasBootedIn(project, name, context)) return cluster;
  const bootDir = tryOrUndefined(() => cluster.plan.bootDir);
  const origin =
    bootDir === undefined
      ? `it is unknown where "${name}" was booted`
      : `"${name}" was booted outside this project, in ${bootDir}`;
  throw new ClusterError(
    'E_UNKNOWN_CLUSTER',
    `no cluster was created from ${project.path}, and ${origin}`,
    { details: { clusterFile: project.path, keptCluster: name }, remedies: [remedy] },
  );
}

/**
 * Asks the user to confirm, unless the session is not interactive, or `--yes` or `--no-input` is given.
 * Throws ClusterError E_FAILED if the user declines.
 */
export async function confirm(
  {
    name,
    question,
    remedy,
  }: { readonly name: string; readonly question: string; readonly remedy: Remedy },
  flags: ConfirmFlags,
  { ask }: Context,
): Promise<void> {
  if (ask === undefined || flags.yes === true || flags.input === false) return;
  if (/^y(es)?$/i.test((await ask(`${question} [y/N] `)).trim())) return;
  throw new ClusterError('E_FAILED', `not confirmed: "${name}" was not changed`, {
    remedies: [remedy],
  });
}
