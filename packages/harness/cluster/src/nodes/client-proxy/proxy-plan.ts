// Computes the address of a node's client proxy and the targets of its ports. Does no I/O.
import {
  clientProxyAddress,
  publicPortUrl,
  portBehindPublicPort,
} from '../../model/plan/client-proxy-addresses.js';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import { currentClientPorts, currentUrls } from '../../model/store-settings/observed-store.js';
import type { ClientProxyPlan } from './client-proxy.js';

type ClusterInfo = Pick<ClusterPlan, 'runtime' | 'number'>;

/**
 * Plans the address and the ports of the node's client proxy. Returns undefined if the host cannot reach an
 * etcd member on the node.
 */
export function planClientProxy(cluster: ClusterInfo, node: NodePlan): ClientProxyPlan | undefined {
  if (node.openDoor !== undefined) {
    const to = { host: node.address, port: portBehindPublicPort };
    return { host: '0.0.0.0', targets: [{ port: node.openDoor.port, to }] };
  }
  const targets = currentClientPorts(node).flatMap((clientPort) => {
    const port = toProxyPort(node, clientPort);
    if (port === undefined) return [];
    if (cluster.runtime === 'process')
      return [{ port, to: { host: node.address, port: clientPort } }];
    const to = findContainerPort(node, clientPort);
    return to === undefined ? [] : [{ port, to }];
  });
  const host = node.proxyPorts === undefined ? clientProxyAddress(cluster, node) : '127.0.0.1';
  return targets.length === 0 ? undefined : { host, targets };
}

export function clientProxyUrls(cluster: ClusterInfo, node: NodePlan): readonly string[] {
  if (node.openDoor !== undefined) return [publicPortUrl(node.openDoor)];
  const proxyPlan = planClientProxy(cluster, node);
  if (proxyPlan === undefined) return [];
  return currentUrls(node).client.flatMap((url) => {
    const port = toProxyPort(node, parsePort(url));
    const isServed = proxyPlan.targets.some((target) => target.port === port);
    return isServed ? [`${new URL(url).protocol}//${proxyPlan.host}:${port}`] : [];
  });
}

/**
 * Returns the address at which the host reaches `port` of the node's container, or undefined if there is
 * none. Published ports are fixed when the container is created. A port that the user configured later is
 * therefore reachable only if the host has a route to the container's own address.
 */
export function findContainerPort(
  { published, observedSettings, proxyPorts, address }: NodePlan,
  port: number,
): { readonly host: string; readonly port: number } | undefined {
  if (published?.[port] !== undefined) return { host: '127.0.0.1', port: published[port] };
  const isRouted = proxyPorts === undefined;
  return observedSettings !== undefined && isRouted ? { host: address, port } : undefined;
}

function toProxyPort({ proxyPorts }: NodePlan, clientPort: number): number | undefined {
  return proxyPorts === undefined ? clientPort : proxyPorts[clientPort];
}

function parsePort(url: string): number {
  return Number(new URL(url).port);
}
