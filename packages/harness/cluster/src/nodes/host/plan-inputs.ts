// Chooses the values that a new cluster needs on either runtime: a token, and fixed ports on 127.0.0.1.
import { ClusterError, systemClock } from '@corral/kit';
import type { makePlan } from '../../model/planner/plan.js';
import type { RealEtcd } from '../../model/plan/cluster-plan.js';
import { isPortFree } from './preflight.js';

/**
 * Returns a token such as `default-mjf3k2a1`. The timestamp distinguishes the cluster from earlier
 * ones with the same name.
 */
export function newToken(name: string): string {
  return `${name}-${Math.floor(systemClock.wallTime()).toString(36)}`;
}

/**
 * Chooses a new cluster's discovery port and token. `usedPorts` holds the ports of the other clusters in the
 * same CORRAL_HOME.
 */
export async function choosePlanInputs(
  firstPort: number,
  name: string,
  usedPorts: Set<number>,
  etcd: RealEtcd | undefined,
): Promise<Omit<Parameters<typeof makePlan>[1], 'number'>> {
  return {
    discoveryPort: await allocatePort(firstPort, usedPorts),
    token: newToken(name),
    createdAt: new Date(systemClock.wallTime()).toISOString(),
    etcd,
  };
}

/**
 * Ports are allocated below the range of ephemeral ports, which outgoing connections use. (ip(7),
 * ip_local_port_range)
 */
const portMin = 20_000;
const portMax = 31_999;
const portCount = portMax - portMin + 1;
/** A cluster that needs more than its share of a block continues with the next ports that look free. */
const portsPerClusterNumber = 48;
const portsPerProcessCluster = 8;

/**
 * Returns the first port to try for a process cluster. A port looks free to other clusters until the daemon
 * binds it, so it is derived from the cluster's number, which is already locked. A container cluster may have
 * the same number, so a process cluster uses the end of that number's block.
 */
export function firstProcessPort(clusterNumber: number): number {
  return firstContainerPort(clusterNumber) + portsPerClusterNumber - portsPerProcessCluster;
}

/**
 * Returns the first port to try for a container cluster. It starts a block that is derived from the
 * cluster's number, which is unique on the engine as long as the cluster's network exists. Probing alone would
 * not be enough, because a stopped cluster's ports look free to other users and other Corral homes.
 */
export function firstContainerPort(clusterNumber: number): number {
  return portMin + (clusterNumber - 1) * portsPerClusterNumber;
}

/**
 * Picks the next free port from `firstPort` on, and adds it to `usedPorts`. Throws ClusterError E_PORT_TAKEN.
 */
export async function allocatePort(firstPort: number, usedPorts: Set<number>): Promise<number> {
  for (let i = 0; i < portCount; i += 1) {
    const port = portMin + ((firstPort - portMin + i) % portCount);
    if (usedPorts.has(port) || !(await isPortFree('127.0.0.1', port))) continue;
    usedPorts.add(port);
    return port;
  }
  throw new ClusterError(
    'E_PORT_TAKEN',
    `no free port on 127.0.0.1 between ${portMin} and ${portMax}`,
    {
      remedies: [
        'corral ls  # shows the clusters, which use some of these ports',
        process.platform === 'linux'
          ? 'ss -ltn  # shows all ports in use'
          : 'check the ports in use with netstat -an',
      ],
    },
  );
}
