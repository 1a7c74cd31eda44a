// The labels on a cluster's Docker resources, which are the source of truth. They are enough to
// find a cluster and rebuild its plan after its state directory is lost. Images use different label
// names, because a container inherits its image's labels.
import { createHash } from 'node:crypto';
import { dirname } from 'node:path';
import { ClusterError, errorMessage } from '@corral/kit';
import type { ClusterPlan, NodePlan } from '../../../model/plan/cluster-plan.js';
import type { ClusterState } from '../../../model/state/cluster-state.js';
import { migratePlan } from '../../../model/state/migrate-plan.js';
import type { StoredPlan } from '../../../model/state/migrate-plan.js';

export const clusterLabel = 'io.corral.cluster';
/** The Corral home directory that the cluster belongs to. Clusters in different homes may have the same name. */
export const homeLabel = 'io.corral.home';
export const nodeLabel = 'io.corral.node';
/**
 * The image that the node is pinned to. Without this label, the node uses the image that matches
 * Corral's version.
 */
export const pinnedImageLabel = 'io.corral.node-image';
const planLabel = 'io.corral.plan';
const nodePlanLabel = 'io.corral.node-plan';
export const caCertLabel = 'io.corral.ca';
/**
 * Marks a node that reports the result of its boot on stdout. The label is inherited from the
 * image. Containers from earlier releases lack it, and print no report.
 */
export const reportsBootLabel = 'io.corral.tells-boot';
/** Marks a node whose image supports disk, power and clock faults. It is inherited from the image too. */
export const machineFaultsLabel = 'io.corral.machine-faults';
/** Marks an image that can mount the disks from `--disk`. */
export const disksLabel = 'io.corral.disks';

/**
 * Identifies a cluster in the leases of the layer store. Its value is the plan's `createdAt`, so that a new
 * cluster of the same name does not keep the old one's images in the store.
 */
export const leaseHolderLabel = 'io.corral.lease-holder';

export type ClusterKey = { readonly home: string; readonly name: string };

export function toClusterKey({ dir, name }: Pick<ClusterState, 'dir' | 'name'>): ClusterKey {
  return { home: dirname(dirname(dir)), name };
}

export type Labels = Readonly<Record<string, string>>;

export function clusterLabels({ home, name }: ClusterKey): Labels {
  return { [clusterLabel]: name, [homeLabel]: home };
}

/**
 * The network's labels store the cluster plan without its nodes. Each node's plan is stored in that
 * node's labels.
 */
export function networkLabels(key: ClusterKey, plan: ClusterPlan): Labels {
  return {
    ...clusterLabels(key),
    [planLabel]: JSON.stringify({ ...plan, nodes: [] }),
    [leaseHolderLabel]: plan.createdAt,
  };
}

export function nodeLabels(key: ClusterKey, node: NodePlan): Labels {
  return {
    ...clusterLabels(key),
    [nodeLabel]: node.name,
    [nodePlanLabel]: JSON.stringify(node),
  };
}

export function clusterFilter(key: ClusterKey): { readonly label: string[] } {
  return { label: Object.entries(clusterLabels(key)).map(([name, value]) => `${name}=${value}`) };
}

export function homeFilter(home: string): { readonly label: string[] } {
  return { label: [clusterLabel, `${homeLabel}=${home}`] };
}

/**
 * Rebuilds a cluster's plan from the labels of its network and nodes. Throws ClusterError E_CONFIG if they
 * are invalid.
 */
export function planFromLabels(network: Labels, nodes: readonly Labels[]): ClusterPlan {
  try {
    const plan = JSON.parse(network[planLabel] ?? '') as StoredPlan;
    const nodePlans = nodes
      .filter((labels) => labels[nodePlanLabel] !== undefined)
      .map((labels) => JSON.parse(labels[nodePlanLabel] ?? '') as NodePlan);
    // Deduplicate, because a node has two containers during an image change.
    const byNumber = new Map(nodePlans.map((node) => [node.number, node]));
    return migratePlan({
      ...plan,
      nodes: [...byNumber.values()].sort((a, b) => a.number - b.number),
    });
  } catch (error) {
    const name = network[clusterLabel] ?? '?';
    throw new ClusterError(
      'E_CONFIG',
      `the labels of cluster "${name}" cannot be read: ${errorMessage(error)}`,
      { cause: error },
    );
  }
}

/**
 * Returns the name of a cluster's container, volume or network. The name includes a hash of the Corral home
 * directory, because clusters in different homes (of other users or of tests) may share a name.
 */
export function resourceName({ home, name }: ClusterKey, suffix: string | undefined): string {
  const homeHash = createHash('sha256').update(home).digest('hex').slice(0, 6);
  return `corral-${name}-${homeHash}${suffix === undefined ? '' : `-${suffix}`}`;
}

export function belongsToCluster(key: ClusterKey, labels: Labels | undefined): boolean {
  return labels?.[clusterLabel] === key.name && labels[homeLabel] === key.home;
}
