// The environment variables through which `corral env` and `corral run` name the published ports.
import type { ClusterPlan } from '../model/plan/cluster-plan.js';

export const publishedPortPrefix = 'CORRAL_PUBLISHED_';

/** Returns a variable for each published port, for example `CORRAL_PUBLISHED_W1_8000=127.0.0.1:8080`. */
export function listPublishedVariables({
  publishedPorts = [],
}: ClusterPlan): readonly (readonly [name: string, value: string])[] {
  return publishedPorts.map(({ node, port, hostPort }) => [
    `${publishedPortPrefix}${node.toUpperCase().replaceAll(/\W/g, '_')}_${port}`,
    `127.0.0.1:${hostPort}`,
  ]);
}
