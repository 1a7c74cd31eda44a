// The one rule by which every command that deletes data chooses its cluster. docs/reference/cli.md states it.
import type { Cluster } from '@corral/cluster';
import { findProject } from '@corral/cluster';
import { ClusterError, escapeControls, tryOrUndefined } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { Context } from '../context/context.js';
import { UsageError } from '../render/error.js';
import { confirm } from './confirm.js';
import type { ConfirmFlags } from './confirm.js';
import { isNameSetByUser, readEnvName, rejectEnvConflict } from './env-name.js';
import { findOwner, noProjectClusterError } from './project-cluster.js';
import {
  findCandidates,
  isClusterNamed,
  listSelectableClusters,
  selectCluster,
} from './select-cluster.js';

export type Deletion = {
  /** The question that confirms the deletion, such as "Remove it with its data". */
  readonly action: string;
  /** Returns the same command with the cluster's name. Absent for a command with many options. */
  readonly formatCommand?: (name: string) => Remedy;
  /** Whether the command has `--all`. */
  readonly hasAllFlag?: boolean;
};

type DeletionFlags = ConfirmFlags & { readonly dryRun?: boolean };

/**
 * Selects a cluster as `selectCluster` does, but never guesses: not among several clusters, and not across projects.
 * Throws UsageError or ClusterError.
 */
export async function selectForDeletion(
  deletion: Deletion,
  argument: string | undefined,
  flags: DeletionFlags,
  context: Context,
): Promise<Cluster> {
  if ((argument ?? flags.name) !== undefined) return selectCluster(argument, flags, context);
  return requireDeletable(deletion, () => selectCluster(undefined, flags, context), flags, context);
}

/**
 * Applies the rule of `selectForDeletion`, and returns the options with which a command opens the selected cluster.
 */
export async function withDeletionTarget(
  deletion: Deletion,
  flags: DeletionFlags,
  context: Context,
): Promise<DeletionFlags> {
  if (flags.name !== undefined) return flags;
  const { name } = await selectForDeletion(deletion, undefined, flags, context);
  return { ...flags, name, quiet: true };
}

/** Applies the rule to the cluster that `select` finds, for a command that names none. */
export async function requireDeletable(
  deletion: Deletion,
  select: () => Promise<Cluster> | Cluster,
  flags: DeletionFlags,
  context: Context,
): Promise<Cluster> {
  await rejectEnvConflict(context, deletion.formatCommand);
  await rejectAmbiguity(deletion, context);
  const cluster = await select();
  await requireOwnCluster(deletion, cluster, flags, context);
  return cluster;
}

/** Throws if there are several clusters, and neither CORRAL_NAME nor the current project tells which is meant. */
async function rejectAmbiguity({ hasAllFlag }: Deletion, context: Context): Promise<void> {
  if (isClusterNamed(undefined, {}, context)) return;
  // This comes first, because it may recover clusters.
  const { project } = await findCandidates(context);
  const names = listSelectableClusters(context);
  if (names.length <= 1) return;
  if (project === undefined) {
    const advice = hasAllFlag === true ? 'specify one, or use --all' : 'specify one with -n NAME';
    throw new UsageError(`there are several clusters (${names.join(', ')}): ${advice}`);
  }
  if (project.clusters.length === 0) throw await noProjectClusterError(project, context);
}

/**
 * Throws ClusterError E_UNKNOWN_CLUSTER with `details.keptCluster` if the cluster belongs to another project. In a
 * project, the user must also confirm a cluster that belongs to none.
 */
async function requireOwnCluster(
  { action, formatCommand }: Deletion,
  cluster: Cluster,
  flags: DeletionFlags,
  context: Context,
): Promise<void> {
  const { name } = cluster;
  if (isNameSetByUser(name, context)) return;
  const project = await findProject(context.home, context.folder);
  const owner = await findOwner(name, context);
  if (owner.kind === 'here') return;
  if (project === undefined && (owner.kind === 'none' || readEnvName(context) === name)) return;
  const remedy: Remedy =
    formatCommand === undefined
      ? `add -n ${name} if you mean that cluster`
      : `${formatCommand(name)}  # if you mean that cluster`;
  const keptError = (message: string): ClusterError =>
    new ClusterError('E_UNKNOWN_CLUSTER', message, {
      details: { ...(project && { clusterFile: project.path }), keptCluster: name },
      remedies: [remedy],
    });
  if (owner.kind === 'other') throw keptError(`"${name}" belongs to the project in ${owner.dir}`);
  if (flags.yes === true) return;
  const path = project?.path ?? '';
  if (context.ask !== undefined && flags.input !== false) {
    const question = `"${name}" was not created from ${escapeControls(path)}. ${action}?`;
    if (flags.dryRun !== true) await confirm({ name, question, remedy }, flags, context);
    return;
  }
  const bootDir = tryOrUndefined(() => cluster.plan.bootDir);
  const origin =
    bootDir === undefined
      ? `it is unknown where "${name}" was booted`
      : `"${name}" was booted outside this project, in ${bootDir}`;
  throw keptError(`no cluster was created from ${path}, and ${origin}`);
}
