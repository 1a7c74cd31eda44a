// Bootstrap steps that query other members: joining a running cluster, and checking that a member
// of a new cluster has not run before.
import { fetchCluster } from '@corral/etcd-client';
import type { DialOptions } from '@corral/kit';
import { BootstrapError } from '@corral/server-kit';
import type { ServerConfig } from '../config/config.js';
import type { BootstrapPlan } from './plan.js';
import { alreadyBootstrappedError } from '../member/common/ids.js';

const joinTimeoutMs = 10_000;
const bootstrapCheckTimeoutMs = 1_000;

/**
 * Plans how to join a running cluster that has already added this member
 * (`--initial-cluster-state existing`). Throws BootstrapError with etcd's messages.
 */
export async function planJoin(
  config: ServerConfig,
  dialOptions: DialOptions,
): Promise<BootstrapPlan & { readonly kind: 'join' }> {
  if (config.discovery !== undefined) {
    throw new BootstrapError(
      'E_BOOTSTRAP_FLAGS',
      'discovery URL should not be set when joining existing initial cluster',
    );
  }
  const { initialCluster, name, initialAdvertisePeerUrls: localPeerUrls } = config;
  if (!initialCluster.has(name)) {
    throw new BootstrapError(
      'E_BOOTSTRAP_FLAGS',
      `couldn't find local name "${name}" in the initial cluster configuration`,
    );
  }
  const otherPeerUrls = [...initialCluster]
    .filter(([otherName]) => otherName !== name)
    .flatMap(([, urls]) => urls);
  const remoteCluster = await fetchCluster(otherPeerUrls, {
    timeoutMs: joinTimeoutMs,
    ...dialOptions,
  });
  if (remoteCluster === undefined) {
    throw new BootstrapError(
      'E_JOIN',
      'cannot fetch cluster info from peer urls: could not retrieve cluster information from the ' +
        'given urls',
    );
  }
  if (remoteCluster.members.length !== initialCluster.size) {
    throw new BootstrapError(
      'E_JOIN',
      `error validating peerURLs: member count is unequal: the cluster has ` +
        `${remoteCluster.members.length} members, --initial-cluster lists ${initialCluster.size}. List ` +
        'all members as "etcdctl member add" printed them',
    );
  }
  const urlsKey = (urls: readonly string[]): string => [...urls].sort().join();
  const membersByUrls = new Map(
    remoteCluster.members.map((member) => [urlsKey(member.peerUrls), member]),
  );
  const members = [...initialCluster].map(([memberName, peerUrls]) => {
    const member = membersByUrls.get(urlsKey(peerUrls));
    if (member !== undefined) return { id: member.id, name: memberName, peerUrls };
    throw new BootstrapError(
      'E_JOIN',
      `error validating peerURLs: unmatched member while checking PeerURLs: ` +
        `${peerUrls.join(',')} (${memberName}) is not in the cluster`,
    );
  });
  const self = membersByUrls.get(urlsKey(localPeerUrls));
  if (self === undefined) {
    throw new BootstrapError(
      'E_JOIN',
      `error validating peerURLs: ${localPeerUrls.join(',')} is not a member. Add it first: etcdctl member ` +
        `add ${name} ${localPeerUrls[0] ?? ''}`,
    );
  }
  if (self.clientUrls.length > 0) throw alreadyBootstrappedError(self.id);
  return { kind: 'join', clusterId: remoteCluster.clusterId, memberId: self.id, members };
}

/**
 * Rejects if the other members report that this member has run before. A member that lost its data
 * must not rejoin under the same ID, or it could vote twice in one term.
 */
export async function rejectIfBootstrapped(
  plan: BootstrapPlan & { readonly kind: 'new' },
  dialOptions: DialOptions,
): Promise<void> {
  const otherPeerUrls = plan.members
    .filter((member) => member.id !== plan.memberId)
    .flatMap((member) => member.peerUrls);
  if (otherPeerUrls.length === 0) return;
  const remoteCluster = await fetchCluster(otherPeerUrls, {
    timeoutMs: bootstrapCheckTimeoutMs,
    ...dialOptions,
  });
  const self = remoteCluster?.members.find((member) => member.id === plan.memberId);
  if (self === undefined || self.clientUrls.length === 0) return;
  throw alreadyBootstrappedError(plan.memberId);
}
