// Chooses the values that a new cluster needs on either runtime: a token, and fixed ports on 127.0.0.1.
import { createHash } from 'node:crypto';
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

/** `usedPorts` holds the ports of the other clusters in `home`. */
export async function choosePlanInputs(
  home: string,
  name: string,
  usedPorts: Set<number>,
  etcd: RealEtcd | undefined,
): Promise<Omit<Parameters<typeof makePlan>[1], 'number'>> {
  return {
    discoveryPort: await allocatePort(`${home}/${name}/discovery`, usedPorts),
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

/**
 * Picks a free port and adds it to `usedPorts`. The same seed yields the same port if that port is
 * free. Throws ClusterError E_PORT_TAKEN.
 */
export async function allocatePort(seed: string, usedPorts: Set<number>): Promise<number> {
  const count = portMax - portMin + 1;
  const startOffset = createHash('sha256').update(seed).digest().readUInt32BE(0) % count;
  for (let i = 0; i < count; i += 1) {
    const port = portMin + ((startOffset + i) % count);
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
