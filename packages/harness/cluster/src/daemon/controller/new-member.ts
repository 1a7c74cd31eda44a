// Derives the URLs of a new central node from its cloud-config, and checks that a new node
// could talk to the members. Does no I/O.
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { ClusterError, tryOrUndefined } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import { getUserData } from '../../model/plan/cloud-config.js';
import type { ClusterPlan, NodePlan } from '../../model/plan/cluster-plan.js';
import { membersOf } from '../../model/status/status.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import type { StoreAdapter } from '../../model/store-adapters/store-adapter.js';
import { storeFileVariables, storeVariables } from '../../model/store-settings/store-settings.js';
import { mapLocalHosts, nodeUrls } from '../../model/store-settings/store-urls.js';

const peerTlsVariables = ['TRUSTED_CA_FILE', 'CA_FILE', 'CERT_FILE', 'AUTO_TLS'].map(
  (name) => `ETCD_PEER_${name}`,
);

/**
 * Returns the peer URL to register, and the URL settings that a member needs without discovery.
 * Throws ClusterError E_CLOUD_CONFIG if the node could not join. That must be known in advance,
 * because a member that never starts may cost the quorum that is needed to remove it again.
 */
export function planNewMember(
  node: NodePlan,
  status: ClusterStatus,
  store: Pick<StoreAdapter, 'getPeerUrl'>,
): { readonly peerUrl: string; readonly environment: Readonly<Record<string, string>> } {
  const settings = new Map([...(storeVariables(node) ?? []), ...storeFileVariables(node)]);
  const [advertised = store.getPeerUrl(node)] =
    settings.get('ETCD_INITIAL_ADVERTISE_PEER_URLS')?.split(',') ?? [];
  const peerUrl = mapLocalHosts(advertised.trim(), node.address);
  const tlsMembers = membersOf(status.nodes).filter(requiresPeerTls);
  if (tlsMembers.length > 0) requirePeerTlsSettings(node, tlsMembers);
  const { protocol, hostname } = new URL(peerUrl);
  const certFile = settings.get('ETCD_PEER_CERT_FILE');
  if (
    protocol === 'https:' &&
    certFile !== undefined &&
    !mayBeValidForHost(node, certFile, hostname)
  ) {
    throw cannotJoinError(node, `writes a certificate ${certFile} that is not for ${hostname}`, [
      `add ${hostname} to the alternative names of the certificate`,
    ]);
  }
  const environment = {
    ETCD_INITIAL_ADVERTISE_PEER_URLS: peerUrl,
    ...(!settings.has('ETCD_ADVERTISE_CLIENT_URLS') && {
      ETCD_ADVERTISE_CLIENT_URLS: nodeUrls(node).client.join(),
    }),
  };
  return { peerUrl, environment };
}

/**
 * Throws ClusterError E_CLOUD_CONFIG if the members were switched to peer TLS by hand, and the new worker's
 * proxy has no TLS settings to connect to them.
 */
export function checkNewWorker(node: NodePlan, plan: ClusterPlan, status: ClusterStatus): void {
  const members = membersOf(status.nodes);
  const runsProxy = plan.etcd === undefined && storeVariables(node) !== undefined;
  const isReconfigured = plan.nodes.some(({ observedSettings }) => observedSettings !== undefined);
  if (runsProxy && isReconfigured && members.length > 0 && members.every(requiresPeerTls))
    requirePeerTlsSettings(node, members);
}

function requiresPeerTls({ peerUrls }: NodeStatus): boolean {
  return peerUrls.length > 0 && peerUrls.every((url) => url.startsWith('https:'));
}

function requirePeerTlsSettings(node: NodePlan, tlsMembers: readonly NodeStatus[]): void {
  const settings = new Map([...(storeVariables(node) ?? []), ...storeFileVariables(node)]);
  if (peerTlsVariables.some((name) => settings.has(name))) return;
  const names = tlsMembers.map(({ name }) => name).join(' ');
  throw cannotJoinError(node, `has no peer certificates, but the peers of ${names} need TLS`, [
    'add the certificates and the peer TLS settings to a cloud-config, and pass it with --cloud-config FILE',
  ]);
}

/**
 * Whether the certificate in `certFile` may be valid for `host`. If the cloud-config does not contain the
 * certificate, the result is true, because a unit may create it during the boot.
 */
function mayBeValidForHost(node: NodePlan, certFile: string, host: string): boolean {
  const data = getUserData(node);
  const files = data.kind === 'cloud-config' ? data.config.writeFiles : [];
  const file = files.findLast(({ path }) => path === certFile);
  const certificate = tryOrUndefined(() => new X509Certificate(String(file?.content)));
  if (certificate === undefined) return true;
  return (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined;
}

function cannotJoinError(
  { name, cloudConfig }: NodePlan,
  problem: string,
  remedies: readonly Remedy[],
): ClusterError {
  const message = `${name} cannot join: its cloud-config (${cloudConfig.file}) ${problem}. The member list is unchanged`;
  return new ClusterError('E_CLOUD_CONFIG', message, { remedies });
}
