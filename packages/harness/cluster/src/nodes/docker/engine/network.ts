// Creates and removes a cluster's private Docker network. Corral chooses the subnet itself, and
// finds the network again by its labels.
import type { Subnet } from '@corral/flannel/internal/subnet';
import { ClusterError, tryOrUndefined } from '@corral/kit';
import { createNetwork, engineErrorMessage, engineStatusCode } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { clusterNetwork } from '../../../model/plan/addresses.js';
import type { ClusterPlan } from '../../../model/plan/cluster-plan.js';
import { parseSubnets } from '../../../model/plan/subnet-option.js';
import {
  belongsToCluster,
  planFromLabels,
  clusterFilter,
  resourceName,
  networkLabels,
} from './labels.js';
import type { ClusterKey } from './labels.js';

export type EngineNetwork = {
  readonly name: string;
  readonly ranges: readonly Subnet[];
  /** The name of the network's interface on the daemon's host. */
  readonly bridge?: string | undefined;
  /** Set if the network belongs to a cluster, in any Corral home. */
  readonly clusterNumber?: number | undefined;
  /** Whether `--recreate` removes the network before the planned cluster boots. */
  readonly isReplaced: boolean;
};

/** Creates the cluster's network, unless it exists. Throws ClusterError E_FAILED. */
export async function ensureNetwork(
  engine: Engine,
  key: ClusterKey,
  plan: ClusterPlan,
): Promise<void> {
  const { subnet, engineRange, gateway } = clusterNetwork(plan);
  const existing = await engine.docker.listNetworks({
    filters: JSON.stringify(clusterFilter(key)),
  });
  if (existing.length > 0) return;
  try {
    await createNetwork(engine, {
      Name: resourceName(key, undefined),
      Driver: 'bridge',
      CheckDuplicate: true,
      Labels: networkLabels(key, plan),
      IPAM: {
        Driver: 'default',
        // Omit IPRange on Podman, which would reject the static node addresses because they are
        // outside that range.
        Config: [
          { Subnet: subnet, Gateway: gateway, ...(!engine.isPodman && { IPRange: engineRange }) },
        ],
      },
    });
  } catch (error) {
    throw new ClusterError(
      'E_FAILED',
      `cannot create the network ${subnet}: ${engineErrorMessage(error)}`,
      {
        cause: error,
        remedies: ['corral gc', 'docker network ls  # shows the existing networks'],
      },
    );
  }
}

/**
 * Whether a container of the user has joined the cluster's network. Such a container has an address that
 * Docker chose, whereas Corral's containers have fixed addresses.
 */
export async function hasClientContainers(
  { docker }: Engine,
  key: ClusterKey,
  plan: ClusterPlan,
): Promise<boolean> {
  const { prefix } = clusterNetwork(plan);
  const info = await docker.getNetwork(resourceName(key, undefined)).inspect();
  return Object.values(info.Containers ?? {}).some(
    ({ IPv4Address }) => !IPv4Address.startsWith(`${prefix}.`),
  );
}

/** Disconnects all containers from the network, and removes it. Does nothing if the network does not exist. */
export async function removeNetwork({ docker }: Engine, name: string): Promise<void> {
  const network = docker.getNetwork(name);
  try {
    const info = await network.inspect();
    const containerIds = Object.keys(info.Containers ?? {});
    await Promise.all(
      containerIds.map((container) =>
        network.disconnect({ Container: container, Force: true }).catch(() => undefined),
      ),
    );
    await network.remove();
  } catch (error) {
    if (engineStatusCode(error) === 404) return;
    throw new ClusterError(
      'E_FAILED',
      `cannot remove the network ${name}: ${engineErrorMessage(error)}`,
      {
        cause: error,
        remedies: ['corral gc'],
      },
    );
  }
}

/** Lists all networks of the engine. `key` identifies the cluster that is being planned, if any. */
export async function listEngineNetworks(
  { docker }: Engine,
  key?: ClusterKey,
): Promise<readonly EngineNetwork[]> {
  return (await docker.listNetworks()).map(({ Id, Name, Driver, IPAM, Labels, Options }) => ({
    name: Name,
    ranges: parseSubnets((IPAM?.Config ?? []).flatMap((config) => config.Subnet ?? [])),
    bridge:
      Driver === 'bridge'
        ? (Options?.['com.docker.network.bridge.name'] ?? `br-${Id.slice(0, 12)}`)
        : undefined,
    clusterNumber: tryOrUndefined(() => planFromLabels(Labels ?? {}, []).number),
    isReplaced: key !== undefined && belongsToCluster(key, Labels),
  }));
}
