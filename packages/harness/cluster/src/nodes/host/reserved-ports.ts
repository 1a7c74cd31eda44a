// The ports on 127.0.0.1 that belong to a cluster, even while it is stopped.
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import { readPlans } from '../../model/state/cluster-state.js';

export function reservedPorts({
  discoveryPort,
  nodes,
  ports = [],
  publishedPorts = [],
}: ClusterPlan): ReadonlySet<number> {
  const portMaps = nodes.flatMap(({ published = {}, proxyPorts = {} }) => [published, proxyPorts]);
  return new Set([
    discoveryPort,
    ...ports,
    ...portMaps.flatMap((portMap) => Object.values(portMap)),
    ...publishedPorts.map(({ hostPort }) => hostPort),
  ]);
}

/** Returns the ports of all clusters in `home`. Probing cannot find those of a stopped cluster. */
export function readReservedPorts(home: string): ReadonlySet<number> {
  return new Set(readPlans(home).flatMap((plan) => [...reservedPorts(plan)]));
}
