// Explains why the own layer of a Compose container is not on its node's disk, where a power loss would reach it.
import type { Remedy } from '@corral/kit';
import type { ClusterPlan } from '../plan/cluster-plan.js';
import { composeDiskMarker, composeLayerDir } from '../plan/compose-plan.js';

export type LayerObstacle = { readonly reason: string; readonly remedy: Remedy };

/** Prints a line if the node has created its container, and has not moved the container's layer to the disk. */
export const layerOffDiskScript = `[ -e ${composeDiskMarker} ] && [ ! -e ${composeLayerDir} ] && echo`;

/** `output` is that of `layerOffDiskScript`. Returns undefined if the layer is on the disk. */
export function findLayerObstacle(
  { name, compose }: Pick<ClusterPlan, 'name' | 'compose'>,
  output: string,
): LayerObstacle | undefined {
  if ((compose?.layout ?? 0) < 3)
    return { reason: 'an older release created the cluster', remedy: formatRecreateRemedy(name) };
  if (output === '') return undefined;
  return {
    reason: "the node's Docker cannot use the overlay2 storage driver",
    remedy: "use ext4 or XFS for the data directory of the host's Docker",
  };
}

export function formatRecreateRemedy(cluster: string): Remedy {
  return `corral up ${cluster} --recreate  # deletes the cluster's data`;
}
