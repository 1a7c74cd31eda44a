// The rules for selecting a cluster inside a project. A project is a directory that has a corral.yaml or a
// Compose file, together with its subdirectories.
import { basename, dirname, relative } from 'node:path';
import { Cluster, findProject, isWithin, readProjectName, relateToFile } from '@corral/cluster';
import type { ClusterPlan, Project } from '@corral/cluster';
import {
  ClusterError,
  canonicalPath,
  shellQuote,
  tryOrUndefined,
  uncheckedRemedy,
} from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { Context } from '../context/context.js';
import { UsageError } from '../render/error.js';

type Owner =
  | { readonly kind: 'here' }
  | { readonly kind: 'none' }
  | { readonly kind: 'other'; readonly dir: string };

/**
 * Chooses among the clusters that were created from the project's file. Returns undefined if the project has
 * no cluster. Throws UsageError if the choice is ambiguous.
 */
export async function chooseProjectCluster(project: Project): Promise<string | undefined> {
  const { path, clusters } = project;
  if (clusters.length <= 1) return clusters[0];
  const name = await readProjectName(project);
  if (name !== undefined && clusters.includes(name)) return name;
  throw new UsageError(
    `several clusters were created from ${path} (${clusters.join(', ')}), and it names none of them. Name one with -n NAME`,
  );
}

/**
 * Whether the cluster was created without a cluster file. Returns false if its plan cannot be read, because
 * the cluster may then belong to any project.
 */
export function wasCreatedWithoutFile(name: string, context: Context): boolean {
  const plan = findPlan(name, context);
  return plan !== undefined && plan.clusterFile === undefined;
}

/**
 * Tells which project a cluster belongs to: the one whose file it was created from, or else the one in which it was
 * booted. It also belongs `here` if it was booted in the current project or directory.
 */
export async function findOwner(name: string, context: Context): Promise<Owner> {
  const { home, folder } = context;
  const project = await findProject(home, folder);
  if (project?.clusters.includes(name) === true) return { kind: 'here' };
  const { clusterFile, compose, bootDir } = findPlan(name, context) ?? {};
  // Older releases did not record the directory of the boot.
  const bootProject = bootDir === undefined ? undefined : await findProject(home, bootDir);
  const file = clusterFile ?? compose?.files[0] ?? bootProject?.path;
  const cwd = canonicalPath(folder);
  const isHere =
    project === undefined
      ? bootDir === cwd || (file !== undefined && isWithin(cwd, dirname(file)))
      : bootProject?.path === project.path;
  if (isHere) return { kind: 'here' };
  return file === undefined ? { kind: 'none' } : { kind: 'other', dir: dirname(file) };
}

/** Selects those of `names` that a command may fall back on in a project that has no cluster from its file. */
export async function selectFallbacks(
  names: readonly string[],
  context: Context,
): Promise<readonly string[]> {
  const fallbacks: string[] = [];
  for (const name of names.filter((other) => wasCreatedWithoutFile(other, context))) {
    const isCompose = findPlan(name, context)?.compose !== undefined;
    if (!isCompose || (await findOwner(name, context)).kind === 'here') fallbacks.push(name);
  }
  return fallbacks;
}

export function describeOrigin(
  name: string,
  { path, isCompose }: Project,
  context: Context,
): string {
  const origin = `from ${toRelativePath(path, context)}`;
  return isCompose === true || findPlan(name, context)?.clusterFile === path
    ? origin
    : `${origin}, which has moved; to update its paths: ${formatProjectUp(path, context)}`;
}

export async function noProjectClusterError(
  project: Project,
  context: Context,
): Promise<ClusterError> {
  const { path } = project;
  const name = project.isCompose === true ? undefined : await readProjectName(project);
  const plan = name === undefined ? undefined : findPlan(name, context);
  const nameConflictNote =
    plan?.clusterFile === undefined || plan.clusterFile === path
      ? ''
      : `; "${plan.name}" was created from ${plan.clusterFile}`;
  return new ClusterError(
    'E_UNKNOWN_CLUSTER',
    `no cluster was created from ${path}${nameConflictNote}`,
    {
      details: { name, clusterFile: path },
      remedies: [
        project.isCompose === true
          ? `corral up --compose ${shellQuote(toRelativePath(path, context))}`
          : formatBootRemedy(path, plan, context),
        'corral ls  # lists the clusters that -n NAME can select',
      ],
    },
  );
}

/**
 * Returns the command that boots a cluster from the cluster file at `path`. `sameNameCluster` is an existing cluster
 * that already has the name in the file. It does not belong to the project, so a plain `corral up` would
 * fail.
 */
function formatBootRemedy(
  path: string,
  sameNameCluster: ClusterPlan | undefined,
  context: Context,
): Remedy {
  if (sameNameCluster === undefined) return formatProjectUp(path, context);
  return relateToFile(sameNameCluster, path) === 'orphaned'
    ? formatMoveCommand(sameNameCluster.name, path, context)
    : `corral up OTHER-NAME --config ${shellQuote(toRelativePath(path, context))}  # "${sameNameCluster.name}" is taken`;
}

/**
 * Returns the `corral up` command that uses the cluster file at `path`. Avoids `--config` where possible,
 * because that option lifts the restrictions on a corral.yaml that Corral finds by itself.
 */
export function formatProjectUp(path: string, context: Context): Remedy {
  const file = toRelativePath(path, context);
  if (basename(file) !== 'corral.yaml') return `corral up --config ${shellQuote(file)}`;
  const dir = dirname(path);
  return dirname(file) === '.'
    ? 'corral up'
    : uncheckedRemedy(`cd ${shellQuote(dir)} && corral up`);
}

export function formatMoveCommand(name: string, path: string, context: Context): Remedy {
  return `corral stop ${name} && corral up ${name} --config ${shellQuote(toRelativePath(path, context))}  # if the project has moved here; keeps the data`;
}

function toRelativePath(path: string, { folder }: Context): string {
  return relative(canonicalPath(folder), path);
}

function findPlan(name: string, { home }: Context): ClusterPlan | undefined {
  return tryOrUndefined(() => Cluster.attach(home, name).plan);
}
