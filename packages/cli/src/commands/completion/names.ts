// Lists the names of clusters and nodes for completion. It only reads the plans on disk, because a
// status request may start a daemon or wait for Docker.
import { Cluster } from '@corral/cluster';
import { roleTargets } from '@corral/cluster/internal';
import { tryOrUndefined } from '@corral/kit';
import type { Context } from '../../context/context.js';
import type { PartialLine } from './partial-line.js';

export function listClusterNames({ home }: Context): readonly string[] {
  return tryOrUndefined(() => Cluster.list(home)) ?? [];
}

/** Includes the roles. Unless the line or `CORRAL_NAME` selects a cluster, lists the nodes of all. */
export function listNodeNames(line: PartialLine, context: Context): readonly string[] {
  const clusters = listClusterNames(context);
  const selected =
    line.clusterName ??
    line.positionals.find((arg) => clusters.includes(arg)) ??
    context.environment['CORRAL_NAME'] ??
    '';
  const nodes = clusters
    .filter((name) => selected === '' || name === selected)
    .flatMap((name) => tryOrUndefined(() => new Cluster(context.home, name).plan.nodes) ?? []);
  return [...new Set([...nodes.map(({ name }) => name), ...roleTargets])];
}
