// Computes the address of a node's client proxy and the targets of its ports. Does no I/O.
import { platform } from 'node:os';
import {
  clientProxyAddress,
  publicPortUrl,
  portBehindPublicPort,
} from '../../model/plan/client-proxy-addresses.js';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import { nodeUrls, withHost } from '../../model/store-settings/store-urls.js';
import type { ClientProxyPlan } from './client-proxy.js';

type ClusterInfo = Pick<ClusterPlan, 'runtime' | 'number'>;

/**
 * Returns undefined if the host cannot reach an etcd member on the node, and on systems other than
 * Linux, where the proxies' extra loopback addresses would need setup.
 */
export function planClientProxy(
  cluster: ClusterInfo,
  node: NodePlan,
  platformName: string = platform(),
): ClientProxyPlan | undefined {
  if (platformName !== 'linux') return undefined;
  if (node.openDoor !== undefined) {
    const to = { host: node.address, port: portBehindPublicPort };
    return { host: '0.0.0.0', targets: [{ port: node.openDoor.port, to }] };
  }
  const ports = new Set(nodeUrls(node).client.map(parsePort));
  const targets = [...ports].flatMap((port) => {
    if (cluster.runtime === 'process') return [{ port, to: { host: node.address, port } }];
    const published = node.published?.[port];
    return published === undefined ? [] : [{ port, to: { host: '127.0.0.1', port: published } }];
  });
  return targets.length === 0 ? undefined : { host: clientProxyAddress(cluster, node), targets };
}

export function clientProxyUrls(cluster: ClusterInfo, node: NodePlan): readonly string[] {
  if (node.openDoor !== undefined) return [publicPortUrl(node.openDoor)];
  const proxyPlan = planClientProxy(cluster, node);
  return proxyPlan === undefined
    ? []
    : nodeUrls(node)
        .client.filter((url) => proxyPlan.targets.some(({ port }) => port === parsePort(url)))
        .map((url) => withHost(url, proxyPlan.host));
}

function parsePort(url: string): number {
  return Number(new URL(url).port);
}
