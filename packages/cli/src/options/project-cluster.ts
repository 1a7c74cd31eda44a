// The rules of cluster selection that apply only in a project: beside or below a corral.yaml.
import { basename, dirname, relative } from 'node:path';
import { Cluster } from '@corral/cluster';
import type { ClusterPlan } from '@corral/cluster';
import { findProject, readProjectName, relateToFile } from '@corral/cluster/internal';
import type { Project } from '@corral/cluster/internal';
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

/** Returns undefined if the project has no cluster. Throws UsageError if the choice is ambiguous. */
export async function chooseProjectCluster(project: Project): Promise<string | undefined> {
  const { path, clusters } = project;
  if (clusters.length <= 1) return clusters[0];
  const name = await readProjectName(project);
  if (name !== undefined && clusters.includes(name)) return name;
  throw new UsageError(
    `several clusters were created from ${path} (${clusters.join(', ')}), and it names none of them. Name one with -n NAME`,
  );
}

/** False if the plan cannot be read, because the cluster may then belong to any project. */
export function wasCreatedWithoutFile(name: string, context: Context): boolean {
  const plan = findPlan(name, context);
  return plan !== undefined && plan.clusterFile === undefined;
}

/** False if the cluster is from an older release, which did not record where it was booted. */
export async function wasBootedIn(
  { path }: Project,
  name: string,
  context: Context,
): Promise<boolean> {
  const bootDir = findPlan(name, context)?.bootDir;
  return bootDir !== undefined && (await findProject(context.home, bootDir))?.path === path;
}

export function describeOrigin(name: string, { path }: Project, context: Context): string {
  const origin = `from ${toRelativePath(path, context)}`;
  return findPlan(name, context)?.clusterFile === path
    ? origin
    : `${origin}, which has moved; to update its paths: ${formatProjectUp(path, context)}`;
}

export async function noProjectClusterError(
  project: Project,
  context: Context,
): Promise<ClusterError> {
  const { path } = project;
  const name = await readProjectName(project);
  const plan = name === undefined ? undefined : findPlan(name, context);
  const namesake =
    plan?.clusterFile === undefined || plan.clusterFile === path
      ? ''
      : `; "${plan.name}" was created from ${plan.clusterFile}`;
  return new ClusterError('E_UNKNOWN_CLUSTER', `no cluster was created from ${path}${namesake}`, {
    details: { name, clusterFile: path },
    remedies: [
      formatBootRemedy(path, plan, context),
      'corral ls  # lists the clusters that -n NAME can select',
    ],
  });
}

/** A plain `corral up` fails if `namesake`, the cluster with the file's name, is not the project's. */
function formatBootRemedy(
  path: string,
  namesake: ClusterPlan | undefined,
  context: Context,
): Remedy {
  if (namesake === undefined) return formatProjectUp(path, context);
  return relateToFile(namesake, path) === 'orphaned'
    ? formatMoveCommand(namesake.name, path, context)
    : `corral up OTHER-NAME --config ${shellQuote(toRelativePath(path, context))}  # "${namesake.name}" is taken`;
}

/** Avoids `--config` where it can, because that lifts the limits of a file that was found. */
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
