// Creates and removes a cluster's private Docker network. Corral chooses the subnet itself, and
// finds the network again by its labels.
import { networkInterfaces } from 'node:os';
import { ClusterError } from '@corral/kit';
import { createNetwork, engineErrorMessage, engineStatusCode } from '@corral/images/engine';
import type { Engine } from '@corral/images/engine';
import { clusterNetwork } from '../../../model/plan/addresses.js';
import type { ClusterPlan } from '../../../model/plan/cluster-plan.js';
import { clusterFilter, resourceName, networkLabels } from './labels.js';
import type { ClusterKey } from './labels.js';

/** Throws ClusterError E_FAILED. */
export async function ensureNetwork(
  engine: Engine,
  key: ClusterKey,
  plan: ClusterPlan,
): Promise<void> {
  const { subnet, engineRange, gateway } = clusterNetwork(plan.number);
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

/** Whether a container on the network has an address that Docker chose. Corral's own have fixed ones. */
export async function hasClientContainers(
  { docker }: Engine,
  key: ClusterKey,
  plan: ClusterPlan,
): Promise<boolean> {
  const { prefix } = clusterNetwork(plan.number);
  const info = await docker.getNetwork(resourceName(key, undefined)).inspect();
  return Object.values(info.Containers ?? {}).some(
    ({ IPv4Address }) => !IPv4Address.startsWith(`${prefix}.`),
  );
}

/** Does nothing if the network does not exist. */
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

/** Returns the cluster numbers whose subnet would overlap a Docker network or a network of the host. */
export async function findUsedClusterNumbers({ docker }: Engine): Promise<ReadonlySet<number>> {
  const networks = await docker.listNetworks();
  const subnets = networks.flatMap((network) =>
    (network.IPAM?.Config ?? []).flatMap(({ Subnet }) => (Subnet === undefined ? [] : [Subnet])),
  );
  const hostSubnets = Object.values(networkInterfaces()).flatMap((addresses) =>
    (addresses ?? []).flatMap(({ cidr, family }) =>
      family === 'IPv4' && cidr !== null ? [cidr] : [],
    ),
  );
  const ranges = [...subnets, ...hostSubnets].flatMap(parseCidr);
  const usedNumbers = new Set<number>();
  for (let number = 2; number <= 250; number += 1) {
    const [range] = parseCidr(clusterNetwork(number).subnet);
    if (range === undefined) continue;
    if (ranges.some((used) => used.first <= range.last && range.first <= used.last)) {
      usedNumbers.add(number);
    }
  }
  return usedNumbers;
}

/** Returns the address range of an IPv4 CIDR as a one-element list, or an empty list for other input. */
function parseCidr(cidr: string): readonly { readonly first: number; readonly last: number }[] {
  const match = /^(\d+)\.(\d+)\.(\d+)\.(\d+)\/(\d+)$/.exec(cidr);
  if (match === null) return [];
  const [a = 0, b = 0, c = 0, d = 0, bits = 0] = match.slice(1).map(Number);
  const size = 2 ** (32 - bits);
  const address = ((a * 256 + b) * 256 + c) * 256 + d;
  const first = address - (address % size);
  return [{ first, last: first + size - 1 }];
}
