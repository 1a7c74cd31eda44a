// The choices for a new cluster that do not depend on its kind of nodes: a token, and ports of 127.0.0.1 that
// it keeps.
import { createHash } from 'node:crypto';
import { ClusterError, systemClock } from '@corral/kit';
import type { makePlan } from '../../model/make-plan/plan.js';
import type { RealEtcd } from '../../model/plan/cluster-plan.js';
import { isFree } from './preflight.js';

/** The name and the time, which tell a cluster also from older ones of the same name: `default-mjf3k2a1`. */
export function newToken(name: string): string {
  return `${name}-${Math.floor(systemClock.wallTime()).toString(36)}`;
}

/** For `makePlan`. `used` are the ports of other clusters of this home. */
export async function chooseShared(
  home: string,
  name: string,
  used: Set<number>,
  etcd: RealEtcd | undefined,
): Promise<Omit<Parameters<typeof makePlan>[1], 'number'>> {
  return {
    discoveryPort: await freePort(`${home}/${name}/discovery`, used),
    token: newToken(name),
    createdAt: new Date(systemClock.wallTime()).toISOString(),
    etcd,
  };
}

/** Below the range that outgoing connections are given. (ip(7), ip_local_port_range) */
const portMin = 20_000;
const portMax = 31_999;

/** The same one for the same seed, if it is free. Throws ClusterError E_PORT_TAKEN. */
export async function freePort(seed: string, used: Set<number>): Promise<number> {
  const count = portMax - portMin + 1;
  const first = createHash('sha256').update(seed).digest().readUInt32BE(0) % count;
  for (let i = 0; i < count; i += 1) {
    const port = portMin + ((first + i) % count);
    if (used.has(port) || !(await isFree('127.0.0.1', port))) continue;
    used.add(port);
    return port;
  }
  throw new ClusterError(
    'E_PORT_TAKEN',
    `no free port on 127.0.0.1 between ${portMin} and ${portMax}`,
    {
      remedies: [
        'corral ls  # shows the clusters, which use some of these ports',
        'ss -ltn  # shows all ports in use',
      ],
    },
  );
}
