// Tells a container of the user how to reach a cluster of container nodes.
import { ClusterError } from '@corral/kit';
import { hasIsolatedNetwork } from '../model/plan/cluster-plan.js';
import type { ClusterPlan } from '../model/plan/cluster-plan.js';
import { nameFlag } from '../model/status/missing-nodes.js';
import { currentUrls } from '../model/store-settings/observed-store.js';
import { resourceName, toClusterKey } from '../nodes/docker/engine/labels.js';

export type ClientNetwork = {
  /** The name of the Docker network. */
  readonly network: string;
  readonly endpoints: readonly string[];
  /** Whether the client URLs in the member list work in the container. See member-routes.ts. */
  readonly canSync: boolean;
};

/** The endpoints are in the order of `nodeNames`. Throws ClusterError E_CONFIG for process nodes. */
export function describeClientNetwork(
  { plan, folder }: { readonly plan: ClusterPlan; readonly folder: string },
  nodeNames: readonly string[],
): ClientNetwork {
  const { name } = plan;
  if (plan.runtime !== 'docker') {
    throw new ClusterError(
      'E_CONFIG',
      `"${name}" has process nodes, so it has no Docker network that a container could join`,
      {
        remedies: [
          `eval "$(corral env${nameFlag(name)})"  # these endpoints work with docker run --network host`,
          'corral up OTHER-NAME --runtime docker',
        ],
      },
    );
  }
  return {
    network: resourceName(toClusterKey({ dir: folder, name }), undefined),
    endpoints: [...new Set(nodeNames)]
      .flatMap((nodeName) => plan.nodes.filter((node) => node.name === nodeName))
      .flatMap((node) => currentUrls(node).client.slice(0, 1)),
    canSync: !hasIsolatedNetwork(plan),
  };
}
