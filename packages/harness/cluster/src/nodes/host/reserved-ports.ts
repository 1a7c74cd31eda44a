// The ports on 127.0.0.1 that belong to a cluster, even while it is stopped.
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';

export function reservedPorts({
  discoveryPort,
  nodes,
  publishedPorts = [],
}: ClusterPlan): ReadonlySet<number> {
  const portMaps = nodes.flatMap(({ published = {}, proxyPorts = {} }) => [published, proxyPorts]);
  return new Set([
    discoveryPort,
    ...portMaps.flatMap((ports) => Object.values(ports)),
    ...publishedPorts.map(({ hostPort }) => hostPort),
  ]);
}
