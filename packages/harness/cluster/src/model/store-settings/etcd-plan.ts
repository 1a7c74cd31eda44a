// The settings that a real etcd needs in addition to its cloud-config. Unlike Corral's etcd, it
// cannot route its peer traffic through the link relays by itself. It is therefore given hostnames
// such as `n2.corral`, which each node's hosts file resolves to the right relay. Does no I/O.
import { linkAddress, linkHost, linkHostname } from '../plan/addresses.js';
import type { ClusterPlan, NodePlan } from '../plan/cluster-plan.js';
import { mapLocalHosts, checkStoreUrls } from './store-urls.js';
import { storeSettings } from './store-settings.js';

/** The path of the host's etcd binary inside a node. The name does not clash with any of Corral's programs. */
export const etcdPathOnNode = {
  process: '/run/corral/etcd-server',
  docker: '/usr/lib/corral/etcd-server',
} as const;

/** Returns the environment variables for a node that runs a real etcd. Throws ClusterError E_CLOUD_CONFIG. */
export function planEtcd(
  node: NodePlan,
  central: readonly NodePlan[],
): Readonly<Record<string, string>> {
  const { enabledBy, variables } = storeSettings(node);
  if (enabledBy === undefined) return {};
  checkStoreUrls(node, variables);
  const urlSetting = (name: string, fallback: string): string =>
    mapLocalHosts(variables.get(name) ?? fallback, node.address);
  const clientUrls = urlSetting('ETCD_LISTEN_CLIENT_URLS', 'http://0.0.0.0:2379');
  // Disable discovery, because members would register their own addresses instead of those that
  // their peers must use.
  const commonSettings = { ETCD_DISCOVERY: '', ETCD_DISCOVERY_SRV: '', ETCD_NAME: node.name };
  if (node.role === 'worker') {
    const [first = ''] = clientUrls.split(',');
    return {
      ...commonSettings,
      ETCD_PROXY: 'on',
      ETCD_LISTEN_CLIENT_URLS: first,
      ETCD_INITIAL_CLUSTER: '',
    };
  }
  const members = central.map((member) => `${member.name}=${getPeerUrl(member)}`);
  return {
    ...commonSettings,
    ETCD_LISTEN_CLIENT_URLS: clientUrls,
    ETCD_ADVERTISE_CLIENT_URLS: clientUrls,
    ETCD_LISTEN_PEER_URLS: listenPeerUrls(node),
    ETCD_INITIAL_ADVERTISE_PEER_URLS: getPeerUrl(node),
    ETCD_INITIAL_CLUSTER: members.join(','),
    // Enable the v2 API for programs that need it, such as fleet. etcd 3.6 has removed that API, and ignores
    // the setting.
    ETCD_ENABLE_V2: 'true',
    // Log with parsable timestamps, as etcd 3.5 does by default.
    ETCD_LOGGER: 'zap',
  };
}

/** Returns the peer URL by which the other members know this node. */
export function getPeerUrl(node: NodePlan): string {
  const [listenUrl = ''] = listenPeerUrls(node).split(',');
  if (node.barePorts !== undefined) return listenUrl;
  const { protocol, port } = new URL(listenUrl);
  return `${protocol}//${linkHost(node)}:${port}`;
}

function listenPeerUrls(node: NodePlan): string {
  const urls = storeSettings(node).variables.get('ETCD_LISTEN_PEER_URLS') ?? 'http://0.0.0.0:2380';
  return mapLocalHosts(urls, node.address);
}

export type HostsEntry = { readonly name: string; readonly address: string };

/**
 * Returns the entries for the hosts file of `node`, two for each node in the cluster. A node's
 * hostname reaches all its ports directly. Its `NAME.corral` name leads through the link relays,
 * which forward only to a member's etcd and to fleetd, and is subject to link faults.
 */
export function listHostsEntries(
  { number }: Pick<ClusterPlan, 'number'>,
  node: string,
  nodes: readonly NodePlan[],
): readonly HostsEntry[] {
  const self = nodes.find(({ name }) => name === node);
  return nodes.flatMap((other) => [
    { name: other.hostname, address: other.address },
    {
      name: linkHostname(other.name),
      address:
        self === undefined || other === self
          ? other.address
          : linkAddress(number, self.number, other.number),
    },
  ]);
}
