// Selects the cluster for `corral up` without a name, so that each Compose project has its own.
import { basename, dirname, resolve } from 'node:path';
import { Cluster, listComposeClusters } from '@corral/cluster';
import type { Project } from '@corral/cluster';
import { ClusterError, canonicalPath, shellQuote } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { chooseProjectCluster, findOwner } from '../../options/project-cluster.js';
import { UsageError } from '../../render/error.js';

const nameLengthMax = 39;

/** Lists the clusters that were created from a Compose file in the same directory as `file`. */
export function listClustersBeside(file: string, context: Context): readonly string[] {
  return listComposeClusters(context.home, locateProject(file, context));
}

/**
 * Returns the name of the project's cluster. A new cluster is "default", or else is named after the project's
 * directory, as under Compose. Throws UsageError if the choice is not clear.
 */
export async function chooseComposeCluster(file: string, context: Context): Promise<string> {
  const dir = locateProject(file, context);
  const clusters = listClustersBeside(file, context);
  const [first, second] = clusters;
  if (clusters.includes('default')) return 'default';
  if (second !== undefined)
    throw new UsageError(
      `several clusters were created from ${dir} (${clusters.join(', ')}). Name one with -n NAME`,
    );
  if (first !== undefined) return first;
  const existing = Cluster.list(context.home);
  if (!existing.includes('default')) return 'default';
  // Keep a cluster without containers that was booted here, because `--recreate` may be meant to replace it.
  const isReplaceable = (await findOwner('default', context)).kind === 'here';
  if (isReplaceable && new Cluster(context.home, 'default').plan.compose === undefined)
    return 'default';
  const name = basename(dir)
    .toLowerCase()
    .replaceAll(/^[^a-z\d]+|[^\w-]/g, '')
    .slice(0, nameLengthMax);
  if (name !== '' && !existing.includes(name)) return name;
  throw new UsageError(
    `the project in ${dir} needs a name for its cluster, because other clusters have the usual ones (${existing.join(', ')}). Add -n NAME`,
  );
}

/**
 * Selects the cluster for `corral up` without `--compose` in a Compose project. Throws ClusterError E_CONFIG if `up`
 * would otherwise recreate the project's cluster without its services, or fall back on another project's cluster.
 */
export async function selectInComposeProject(
  project: Project,
  recreate: boolean,
  context: Context,
): Promise<string | undefined> {
  const name = await chooseProjectCluster(project);
  const isUnsafe =
    name === undefined ? (await findOwner('default', context)).kind === 'other' : recreate;
  if (!isUnsafe) return name;
  throw new ClusterError('E_CONFIG', `found ${project.path}, but it is read only with --compose`, {
    remedies: [
      `corral up --compose ${shellQuote(project.path)}${recreate ? ' --recreate' : ''}`,
      'corral up NAME  # ignores the file',
    ],
  });
}

function locateProject(file: string, { folder }: Context): string {
  return canonicalPath(dirname(resolve(folder, file)));
}
