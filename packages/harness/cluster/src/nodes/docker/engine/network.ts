// Creates and removes a cluster's private Docker network. Corral chooses the subnet itself, and
// finds the network again by its labels.
import type { Subnet } from '@corral/flannel/subnet';
import { ClusterError, shellQuote, tryOrUndefined } from '@corral/kit';
import type Docker from 'dockerode';
import { createNetwork, engineErrorMessage, engineStatusCode } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { clusterNetwork, macAddress } from '../../../model/plan/addresses.js';
import type { ClusterPlan } from '../../../model/plan/cluster-plan.js';
import { parseSubnets } from '../../../model/plan/subnet-option.js';
import type { TakenAddresses } from '../../../model/runtime/taken-addresses.js';
import {
  belongsToCluster,
  planFromLabels,
  clusterFilter,
  clusterLabel,
  homeLabel,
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
    const takenAddresses: TakenAddresses = { number: plan.number, subnet };
    await rejectClaimedSubnet(engine, key, takenAddresses);
    const reason = engineErrorMessage(error);
    throw new ClusterError('E_FAILED', `cannot create the network ${subnet}: ${reason}`, {
      cause: error,
      // Docker says that the ranges overlap, and Podman that the subnet is already used.
      details: /overlap|already used/.test(reason) ? { takenAddresses } : {},
      remedies: ['corral gc', 'docker network ls  # shows the existing networks'],
    });
  }
}

/**
 * Throws ClusterError E_FAILED if another cluster has the same number, and so the same ports. Docker only
 * prevents that if the subnets are the same too. Call this once the cluster's own network exists, so that at
 * least one of two concurrent boots sees the other.
 */
export async function requireUniqueNumber(
  engine: Engine,
  key: ClusterKey,
  { number }: ClusterPlan,
): Promise<void> {
  const other = (await listEngineNetworks(engine, key)).find(
    ({ clusterNumber, isReplaced }) => clusterNumber === number && !isReplaced,
  );
  if (other === undefined) return;
  const takenAddresses: TakenAddresses = { number };
  throw new ClusterError(
    'E_FAILED',
    `the ports of "${key.name}" belong to the cluster of the Docker network ${other.name}`,
    { details: { takenAddresses }, remedies: ['docker network ls  # shows the existing networks'] },
  );
}

/**
 * Connects the stopped containers to the cluster's current network. They refer to their network by its ID,
 * which changes if `docker network prune` removes the network and `ensureNetwork` creates it again. Throws
 * ClusterError E_FAILED.
 */
export async function reconnectContainers({ docker }: Engine, key: ClusterKey): Promise<void> {
  const name = resourceName(key, undefined);
  const network = docker.getNetwork(name);
  const filters = JSON.stringify({ ...clusterFilter(key), status: ['exited'] });
  try {
    const { Id: networkId } = await network.inspect();
    for (const { Id, NetworkSettings } of await docker.listContainers({ all: true, filters })) {
      // Podman may report the network's name as its ID.
      if (['', name, networkId].includes(NetworkSettings.Networks[name]?.NetworkID ?? '')) continue;
      const info = await docker.getContainer(Id).inspect();
      const endpoint = info.NetworkSettings.Networks[name] as Docker.EndpointSettings;
      const { IPAMConfig, Aliases } = endpoint;
      // A stopped container does not report its MAC address. Docker 28.0 to 29.2 ignores the address in this
      // request, and picks a random one at each start.
      const MacAddress = macAddress(IPAMConfig?.IPv4Address ?? '');
      await network.connect({ Container: Id, EndpointConfig: { IPAMConfig, Aliases, MacAddress } });
    }
  } catch (error) {
    const message = `cannot connect the nodes to the network ${name}: ${engineErrorMessage(error)}`;
    throw new ClusterError('E_FAILED', message, { cause: error });
  }
}

/**
 * Throws ClusterError E_FAILED if the network of another cluster has the subnet. A cluster in another Corral
 * home can take the subnet after `docker network prune` has removed a stopped cluster's network.
 */
async function rejectClaimedSubnet(
  { docker }: Engine,
  key: ClusterKey,
  takenAddresses: TakenAddresses,
): Promise<void> {
  const { subnet } = takenAddresses;
  const networks = await docker.listNetworks().catch(() => []);
  const network = networks.find(({ IPAM }) =>
    IPAM?.Config?.some((config) => config.Subnet === subnet),
  );
  const { [clusterLabel]: name, [homeLabel]: home } = network?.Labels ?? {};
  if (network === undefined || name === undefined || home === undefined || home === key.home)
    return;
  throw new ClusterError(
    'E_FAILED',
    `cannot create the network ${subnet}: it is in use by the cluster "${name}" in ${home}`,
    {
      details: { otherCluster: name, otherHome: home, takenAddresses },
      remedies: [
        `CORRAL_HOME=${shellQuote(home)} corral stop ${shellQuote(name)} && docker network rm ${shellQuote(network.Name)}  # keeps its data`,
      ],
    },
  );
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

/** Returns the MAC addresses of the running and paused containers on the cluster's network, by IP address. */
export async function readMacAddresses(
  { docker }: Engine,
  key: ClusterKey,
): Promise<ReadonlyMap<string, string>> {
  const info = await docker.getNetwork(resourceName(key, undefined)).inspect();
  return new Map(
    Object.values(info.Containers ?? {}).map(({ IPv4Address, MacAddress }) => [
      IPv4Address.replace(/\/\d+$/, ''),
      MacAddress,
    ]),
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
