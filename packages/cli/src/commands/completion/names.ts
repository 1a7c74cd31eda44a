// Lists the names of clusters and nodes for completion. It only reads the plans on disk, because a
// status request may start a daemon or wait for Docker.
import { Cluster, findProject, roleTargets } from '@corral/cluster';
import { tryOrUndefined } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { chooseProjectCluster, selectFallbacks } from '../../options/project-cluster.js';
import type { PartialLine } from './partial-line.js';

export function listClusterNames({ home }: Context): readonly string[] {
  return tryOrUndefined(() => Cluster.list(home)) ?? [];
}

/** Lists the node names of the clusters that the command line may apply to, and roles such as `leader`. */
export async function listNodeNames(
  line: PartialLine,
  context: Context,
): Promise<readonly string[]> {
  const clusters = listClusterNames(context);
  const selected =
    line.clusterName ??
    line.positionals.find((arg) => clusters.includes(arg)) ??
    context.environment['CORRAL_NAME'] ??
    '';
  const candidates =
    selected === '' ? await listCandidates(context).catch((): string[] => []) : [selected];
  const nodes = clusters
    .filter((name) => candidates.includes(name))
    .flatMap((name) => tryOrUndefined(() => new Cluster(context.home, name).plan.nodes) ?? []);
  return [...new Set([...nodes.map(({ name }) => name), ...roleTargets])];
}

/** Lists the clusters that a command line may apply to if it does not name a cluster. */
async function listCandidates(context: Context): Promise<readonly string[]> {
  const clusters = listClusterNames(context);
  const project = await findProject(context.home, context.folder);
  if (project === undefined) return clusters;
  const projectCluster = await chooseProjectCluster(project);
  if (projectCluster !== undefined) return [projectCluster];
  return selectFallbacks(clusters, context);
}
