// Describes how the user's own containers can reach a cluster of container nodes, and reconnects those
// containers when the cluster's network is recreated.
import type Docker from 'dockerode';
import { connectEngine, engineErrorMessage } from '@corral/images/engine';
import { ClusterError } from '@corral/kit';
import { clusterNetwork } from '../model/plan/addresses.js';
import { engineVariables, hasIsolatedNetwork } from '../model/plan/cluster-plan.js';
import type { ClusterPlan } from '../model/plan/cluster-plan.js';
import { nameFlag } from '../model/status/missing-nodes.js';
import { currentUrls } from '../model/store-settings/observed-store.js';
import {
  clusterLabel,
  planFromLabels,
  resourceName,
  toClusterKey,
} from '../nodes/docker/engine/labels.js';
import type { UpOptions } from '../model/planner/up-options.js';

type ClientNetwork = {
  /** The name of the Docker network. */
  readonly network: string;
  readonly endpoints: readonly string[];
  /** Whether the client URLs in the member list work in the container. See member-routes.ts. */
  readonly canSync: boolean;
};

/** One of the user's own containers that is connected to a cluster's Docker network. */
type JoinedContainer = {
  readonly name: string;
  readonly aliases: readonly string[];
  /** The address that the user chose with `--ip`, if any. */
  readonly address: string | undefined;
  /** The plan of the cluster that the container had joined. */
  readonly plan: ClusterPlan;
};

/**
 * Returns the Docker network and the endpoints through which a container can reach the cluster. The endpoints
 * are in the order of `nodeNames`. Throws ClusterError E_CONFIG for process nodes.
 */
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

/**
 * Lists the user's containers on the cluster's network, including stopped containers. The list is empty for
 * process nodes, and if Docker is unreachable.
 */
export async function listJoinedContainers(plan: ClusterPlan): Promise<readonly JoinedContainer[]> {
  try {
    const { docker, network } = await findNetwork(plan);
    const joined: JoinedContainer[] = [];
    for (const { Id, Labels, NetworkSettings } of await docker.listContainers({ all: true })) {
      if (!(network in NetworkSettings.Networks) || Labels[clusterLabel] === plan.name) continue;
      // Inspect the container, because `listContainers` omits the network aliases. This fails if the
      // container has been removed since it was listed.
      const info = await docker
        .getContainer(Id)
        .inspect()
        .catch(() => undefined);
      if (info === undefined) continue;
      const endpoint: Docker.EndpointSettings | undefined = info.NetworkSettings.Networks[network];
      joined.push({
        name: info.Name.replace(/^\//, ''),
        aliases: endpoint?.Aliases ?? [],
        address: endpoint?.IPAMConfig?.IPv4Address,
        plan,
      });
    }
    return joined;
  } catch {
    return [];
  }
}

/**
 * Connects `containers` to the cluster's new network. Warns about each container that cannot be reconnected,
 * or whose endpoints have changed. Never throws.
 */
export async function rejoinContainers(
  plan: ClusterPlan,
  containers: readonly JoinedContainer[],
  onProgress?: UpOptions['onProgress'],
): Promise<void> {
  const endpoints = listClientUrls(plan);
  for (const container of containers) {
    const warn = (text: string): void =>
      onProgress?.({ kind: 'warning', text: `the container ${container.name} ${text}` });
    try {
      await reconnect(plan, container);
      if (listClientUrls(container.plan).every((url) => endpoints.includes(url))) continue;
      warn(
        `was reconnected, but the endpoints have changed: see "corral env --container${nameFlag(plan.name)}"`,
      );
    } catch (error) {
      warn(`was disconnected, and cannot be reconnected: ${engineErrorMessage(error)}`);
    }
  }
}

/**
 * Finds the cluster's Docker network by its labels. The network's name cannot be derived from `plan`, because
 * the name depends on the Corral home directory.
 */
async function findNetwork(
  plan: ClusterPlan,
): Promise<{ readonly docker: Docker; readonly network: string }> {
  if (plan.runtime === 'docker') {
    const { docker } = await connectEngine(engineVariables(plan) ?? {});
    const filters = JSON.stringify({ label: [`${clusterLabel}=${plan.name}`] });
    for (const { Name: network, Labels: labels = {} } of await docker.listNetworks({ filters })) {
      const { number, createdAt } = planFromLabels(labels, []);
      if (number === plan.number && createdAt === plan.createdAt) return { docker, network };
    }
  }
  throw new Error(`"${plan.name}" has no Docker network`);
}

function listClientUrls({ nodes }: ClusterPlan): readonly string[] {
  return nodes.flatMap((node) => currentUrls(node).client.slice(0, 1));
}

async function reconnect(plan: ClusterPlan, container: JoinedContainer): Promise<void> {
  const { name, aliases, address } = container;
  const { docker, network: networkName } = await findNetwork(plan);
  const network = docker.getNetwork(networkName);
  // Disconnect first. A stopped container still refers to the removed network, which keeps it from starting.
  await network.disconnect({ Container: name, Force: true }).catch(() => undefined);
  const keepsAddress =
    address !== undefined && clusterNetwork(plan).subnet === clusterNetwork(container.plan).subnet;
  await network.connect({
    Container: name,
    EndpointConfig: {
      Aliases: [...aliases],
      ...(keepsAddress && { IPAMConfig: { IPv4Address: address } }),
    },
  });
}
