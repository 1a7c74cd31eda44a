// Finds a cluster's Docker resources by their labels, regardless of which process created them.
// Used to recover clusters and to remove them.
import type Docker from 'dockerode';
import type { Engine } from '@corral/images/engine';
import { ClusterError, systemClock } from '@corral/kit';
import type { ClusterPlan, NodePlan } from '../../../model/plan/cluster-plan.js';
import {
  clusterFilter,
  clusterLabel,
  pinnedImageLabel,
  homeFilter,
  nodeLabel,
  planFromLabels,
} from './labels.js';
import type { ClusterKey, Labels } from './labels.js';
import { removeNetwork } from './network.js';
import { removeContainer, removeVolume } from './removal.js';
import { diskFilesDir, liftDiskLimit } from './disk-tool.js';

/**
 * Rebuilds cluster plans from Docker's labels, for the clusters in `home` that have a network and at least
 * one node. If a cluster's plan cannot be read, its entry has only the name.
 */
export async function recoverPlans(
  { docker }: Engine,
  home: string,
): Promise<readonly (Partial<ClusterPlan> & Pick<ClusterPlan, 'name'>)[]> {
  const filters = JSON.stringify(homeFilter(home));
  const networks = await docker.listNetworks({ filters });
  const containers = await docker.listContainers({ all: true, filters });
  const nodes = containers.filter(({ Labels }) => nodeLabel in Labels);
  return networks.flatMap(({ Name: network, Labels: labels = {} }) => {
    const name = labels[clusterLabel] ?? '';
    const clusterNodes = nodes.filter(({ Labels }) => Labels[clusterLabel] === name);
    if (clusterNodes.length === 0) return [];
    try {
      const plan = planFromLabels(
        labels,
        clusterNodes.map(({ Labels }) => Labels),
      );
      // A label cannot change, so it has the address from before any `ip-change` fault.
      const withCurrentAddress = (node: NodePlan): NodePlan => {
        const container = clusterNodes.find(({ Labels }) => Labels[nodeLabel] === node.name);
        const endpoint: Docker.EndpointSettings | undefined =
          node.compose && container?.NetworkSettings.Networks[network];
        return { ...node, address: endpoint?.IPAMConfig?.IPv4Address ?? node.address };
      };
      return [{ ...plan, nodes: plan.nodes.map(withCurrentAddress) }];
    } catch (error) {
      if (error instanceof ClusterError) return [{ name }];
      throw error;
    }
  });
}

/**
 * Lists the clusters in `home` that have Docker resources (`all`), and those that have a network
 * and a node (`recoverable`).
 */
export async function listClusterNames(
  engine: Engine,
  home: string,
): Promise<{ readonly all: readonly string[]; readonly recoverable: readonly string[] }> {
  const { containers, volumes, networks } = await listAll(engine, homeFilter(home));
  const clusterNames = (
    list: readonly { readonly Labels?: Labels | undefined }[],
  ): readonly string[] => list.flatMap(({ Labels: labels }) => labels?.[clusterLabel] ?? []);
  const withNetwork = clusterNames(networks);
  const nodes = clusterNames(containers.filter(({ Labels: labels }) => nodeLabel in labels));
  const all = [...withNetwork, ...clusterNames(containers), ...clusterNames(volumes)];
  return {
    all: [...new Set(all)],
    recoverable: withNetwork.filter((name) => nodes.includes(name)),
  };
}

/** Whether any node of the cluster is running, paused or restarting. */
export async function hasRunningNode(engine: Engine, key: ClusterKey): Promise<boolean> {
  const nodes = await listNodes(engine, key);
  return nodes.some(({ State: state }) => ['running', 'paused', 'restarting'].includes(state));
}

/** Returns the pinned image if all the cluster's nodes have the same one, so that a new node can use it too. */
export async function findCommonPinnedImage(
  engine: Engine,
  key: ClusterKey,
): Promise<string | undefined> {
  const nodes = await listNodes(engine, key);
  const images = new Set(nodes.map(({ Labels: labels }) => labels[pinnedImageLabel]));
  return images.size === 1 ? [...images][0] : undefined;
}

/** Returns the node of each of the cluster's containers, or undefined for one such as that of the discovery service. */
export async function listContainerNodes(
  { docker }: Engine,
  key: ClusterKey,
): Promise<readonly (string | undefined)[]> {
  const filters = JSON.stringify(clusterFilter(key));
  const containers = await docker.listContainers({ all: true, filters });
  return containers.map(({ Labels: labels }) => labels[nodeLabel]);
}

function listNodes({ docker }: Engine, key: ClusterKey): Promise<Docker.ContainerInfo[]> {
  const filters = JSON.stringify({ label: [...clusterFilter(key).label, nodeLabel] });
  return docker.listContainers({ all: true, filters });
}

const destroyTimeoutMs = 15_000;

type ClusterResources = {
  readonly containers: readonly string[];
  readonly volumes: readonly string[];
  readonly networks: readonly string[];
};

export async function listResources(
  engine: Engine,
  filter: { readonly label: string[] },
): Promise<ClusterResources> {
  const { containers, volumes, networks } = await listAll(engine, filter);
  return {
    containers: containers.map(({ Id }) => Id),
    volumes: volumes.map(({ Name }) => Name),
    networks: networks.map(({ Id }) => Id),
  };
}

async function listAll(
  engine: Engine,
  filter: { readonly label: string[] },
): Promise<{
  readonly containers: readonly Docker.ContainerInfo[];
  readonly volumes: readonly Docker.VolumeInspectInfo[];
  readonly networks: readonly Docker.NetworkInspectInfo[];
}> {
  const filters = JSON.stringify(filter);
  const [containers, volumes, networks] = await Promise.all([
    engine.docker.listContainers({ all: true, filters }),
    listVolumes(engine, filter),
    engine.docker.listNetworks({ filters }),
  ]);
  return { containers, volumes, networks };
}

export async function listVolumes(
  { docker }: Engine,
  filter: { readonly label: string[] },
): Promise<readonly Docker.VolumeInspectInfo[]> {
  // Docker returns null if there are no volumes, although the types do not allow it.
  const response: { readonly Volumes: Docker.VolumeInspectInfo[] | null } =
    await docker.listVolumes({ filters: JSON.stringify(filter) });
  return response.Volumes ?? [];
}

/**
 * Lifts the I/O limits of the cluster's slow disks, because a program cannot be killed during a throttled
 * write.
 */
async function liftDiskLimits(engine: Engine, key: ClusterKey): Promise<void> {
  const lifts = (await listNodes(engine, key)).map(async ({ Id: id, Mounts: mounts }) => {
    if (!mounts.some(({ Destination: path }) => path === diskFilesDir)) return;
    await liftDiskLimit(engine, key, await engine.docker.getContainer(id).inspect());
  });
  await Promise.allSettled(lifts);
}

/**
 * Removes all Docker resources of the cluster, and returns them. Repeats until none is left, because a
 * resource can appear late if the process that requested it died while Docker was creating it. Throws
 * ClusterError E_FAILED if some remain.
 */
export async function destroyCluster(engine: Engine, key: ClusterKey): Promise<ClusterResources> {
  const removed: { containers: string[]; volumes: string[]; networks: string[] } = {
    containers: [],
    volumes: [],
    networks: [],
  };
  await liftDiskLimits(engine, key);
  const deadline = systemClock.now() + destroyTimeoutMs;
  for (;;) {
    const resources = await listResources(engine, clusterFilter(key));
    if (Object.values(resources).every((list) => list.length === 0)) return removed;
    if (systemClock.now() > deadline) break;
    await Promise.all(resources.containers.map((id) => removeContainer(engine, id)));
    await Promise.all(resources.networks.map((id) => removeNetwork(engine, id)));
    await Promise.all(resources.volumes.map((name) => removeVolume(engine, name)));
    for (const kind of ['containers', 'volumes', 'networks'] as const) {
      removed[kind].push(...resources[kind].filter((id) => !removed[kind].includes(id)));
    }
    // Docker does not wait for a removal that was already in progress, so pause before checking again.
    await systemClock.sleep(20);
  }
  throw new ClusterError(
    'E_FAILED',
    `"${key.name}" still has Docker resources that could not be removed`,
    {
      remedies: [`docker ps -a --filter label=${clusterLabel}=${key.name}`, 'corral gc'],
    },
  );
}
