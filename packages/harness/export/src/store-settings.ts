// Computes the etcd environment variables of a node. They are the same for all container targets,
// where nodes reach each other by host name.
import type { ExportedCluster, ExportedNode, TlsFiles } from './exported-cluster.js';
import { dataDirToMount, initialDataDir } from './initial-data.js';
import { tlsDir, tlsFileNames } from './tls-files.js';

export type Environment = Readonly<Record<string, string>>;

/** Returns the host name at which others reach a node, such as `n1` or `n1.store.example`. */
type HostResolver = (node: ExportedNode) => string;

export const volumeDir = '/var/lib/etcd';
/**
 * etcd's data directory. It is a subdirectory of the volume, because etcd wants its data directory to be
 * private, and the root of some volumes is not empty.
 */
export const storeDataDir = `${volumeDir}/data`;

export const membersOf = ({ nodes }: ExportedCluster): readonly ExportedNode[] =>
  nodes.filter(({ role }) => role === 'member');

export const proxiesOf = ({ nodes }: ExportedCluster): readonly ExportedNode[] =>
  nodes.filter(({ role }) => role === 'proxy');

export function clientPort({ clientPorts: [port = 2379] }: ExportedNode): number {
  return port;
}

export function peerPort({ peerPorts: [port = 2380] }: ExportedNode): number {
  return port;
}

export function clientUrl(node: ExportedNode, host: string): string {
  return `${node.clientTls === undefined ? 'http' : 'https'}://${host}:${clientPort(node)}`;
}

/**
 * Returns the host name for reaching a node from the same machine. With TLS, the host must be `localhost`,
 * which is the name in the certificates.
 */
export function loopbackHost({ clientTls }: ExportedNode): string {
  return clientTls === undefined ? '127.0.0.1' : 'localhost';
}

export function peerUrl(node: ExportedNode, host: string): string {
  return `${node.peerTls === undefined ? 'http' : 'https'}://${host}:${peerPort(node)}`;
}

export function initialCluster(cluster: ExportedCluster, getHost: HostResolver): string {
  return membersOf(cluster)
    .map((node) => `${node.name}=${peerUrl(node, getHost(node))}`)
    .join(',');
}

/**
 * Returns the environment variables that configure etcd on `node`. Empty for the proxy of a real etcd, which
 * `storeCommand` configures instead.
 */
export function storeEnvironment(
  cluster: ExportedCluster,
  node: ExportedNode,
  getHost: HostResolver,
): Environment {
  const { store, token } = cluster;
  const isMember = node.role === 'member';
  if (!isMember && store.kind === 'etcd') return {};
  const host = getHost(node);
  return {
    ETCD_NAME: node.name,
    ...(isMember
      ? {
          ETCD_ADVERTISE_CLIENT_URLS: clientUrl(node, host),
          ETCD_INITIAL_ADVERTISE_PEER_URLS: peerUrl(node, host),
          ETCD_LISTEN_PEER_URLS: peerUrl(node, '0.0.0.0'),
          ETCD_INITIAL_CLUSTER_STATE: 'new',
          ETCD_INITIAL_CLUSTER_TOKEN: token,
          ...(dataDirToMount(cluster) === undefined ? {} : { ETCD_INITIAL_DATA: initialDataDir }),
        }
      : { ETCD_PROXY: 'on' }),
    ETCD_INITIAL_CLUSTER: initialCluster(cluster, getHost),
    ETCD_LISTEN_CLIENT_URLS: clientUrl(node, '0.0.0.0'),
    ETCD_DATA_DIR: storeDataDir,
    ...apiSettings(cluster),
    ...tlsSettings('ETCD_', cluster, node.clientTls),
    ...tlsSettings('ETCD_PEER_', cluster, node.peerTls),
    ...node.settings,
  };
}

/** Enables the store's non-default API if the cluster serves it: v2 for a real etcd, and v3 for Corral's store. */
export function apiSettings({ store }: ExportedCluster): Environment {
  if (store.kind === 'etcd') return store.servesV2 ? { ETCD_ENABLE_V2: 'true' } : {};
  return store.servesV3 ? { ETCD_ENABLE_V3: 'true' } : {};
}

function tlsSettings(
  prefix: string,
  cluster: ExportedCluster,
  tls: TlsFiles | undefined,
): Environment {
  if (tls === undefined) return {};
  const names = tlsFileNames(cluster);
  const fileSetting = (variable: string, path: string | undefined): Environment =>
    path === undefined ? {} : { [`${prefix}${variable}`]: `${tlsDir}/${names.get(path) ?? ''}` };
  return {
    ...fileSetting('CERT_FILE', tls.certificate),
    ...fileSetting('KEY_FILE', tls.key),
    ...fileSetting('TRUSTED_CA_FILE', tls.trustedCa),
    ...(tls.checksClients ? { [`${prefix}CLIENT_CERT_AUTH`]: 'true' } : {}),
  };
}

/**
 * Returns the `etcd gateway` command for a proxy node of a real etcd. Returns undefined for all other nodes,
 * which use the image's default command.
 */
export function storeCommand(
  cluster: ExportedCluster,
  node: ExportedNode,
  getHost: HostResolver,
): readonly string[] | undefined {
  if (cluster.store.kind !== 'etcd' || node.role === 'member') return undefined;
  const members = membersOf(cluster).map((member) => `${getHost(member)}:${clientPort(member)}`);
  return [
    '/usr/local/bin/etcd',
    'gateway',
    'start',
    `--listen-addr=0.0.0.0:${clientPort(node)}`,
    `--endpoints=${members.join(',')}`,
  ];
}
