// Finds the address on the host that forwards to a published port of a node.
import { ClusterError } from '@corral/kit';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';

export type PublishedAddress = {
  readonly host: string;
  readonly port: number;
  /** The host and the port together, as `host:port`. */
  readonly address: string;
};

const host = '127.0.0.1';

export function findPublishedAddress(
  { publishedPorts = [] }: ClusterPlan,
  node: string,
  port: number,
): PublishedAddress | undefined {
  const match = publishedPorts.find((entry) => entry.node === node && entry.port === port);
  return match && { host, port: match.hostPort, address: `${host}:${match.hostPort}` };
}

/** Like `findPublishedAddress`, but throws ClusterError E_NODE_LACKS if the port is not published. */
export function requirePublishedAddress(
  plan: ClusterPlan,
  node: string,
  port: number,
): PublishedAddress {
  const address = findPublishedAddress(plan, node, port);
  if (address !== undefined) return address;
  const ports = (plan.publishedPorts ?? []).map((entry) => `${entry.node}:${entry.port}`);
  throw new ClusterError(
    'E_NODE_LACKS',
    `${node}:${port} is not published (published ports: ${ports.join(', ') || 'none'}); use a node's name, and list the port under "publish" in the spec or the cluster file`,
  );
}
