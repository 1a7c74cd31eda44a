// Plans how a member joins a running cluster that has already added it, and checks that a member of
// a new cluster has not been bootstrapped before.
import { fetchCluster } from '@corral/etcd-client';
import type { Dialling } from '@corral/kit';
import { BootstrapError } from '@corral/server-kit';
import type { ServerConfig } from '../config/config.js';
import type { BootstrapPlan } from './plan.js';
import { bootstrappedBefore } from '../member/ids.js';

const joinTimeoutMs = 10_000;
const checkTimeoutMs = 1_000;

/** Handles --initial-cluster-state existing. Throws BootstrapError (E_JOIN) with etcd's messages. */
export async function planJoin(
  config: ServerConfig,
  dialling: Dialling,
): Promise<BootstrapPlan & { readonly kind: 'join' }> {
  if (config.discovery !== undefined) {
    throw new BootstrapError(
      'E_BOOTSTRAP_FLAGS',
      'discovery URL should not be set when joining existing initial cluster',
    );
  }
  const { initialCluster, name, initialAdvertisePeerUrls: own } = config;
  if (!initialCluster.has(name)) {
    throw new BootstrapError(
      'E_BOOTSTRAP_FLAGS',
      `couldn't find local name "${name}" in the initial cluster configuration`,
    );
  }
  const others = [...initialCluster]
    .filter(([other]) => other !== name)
    .flatMap(([, urls]) => urls);
  const remote = await fetchCluster(others, { timeoutMs: joinTimeoutMs, ...dialling });
  if (remote === undefined) {
    throw new BootstrapError(
      'E_JOIN',
      'cannot fetch cluster info from peer urls: could not retrieve cluster information from the ' +
        'given urls',
    );
  }
  if (remote.members.length !== initialCluster.size) {
    throw new BootstrapError(
      'E_JOIN',
      `error validating peerURLs: member count is unequal: the cluster has ` +
        `${remote.members.length} members, --initial-cluster lists ${initialCluster.size}. List ` +
        'all members as "etcdctl member add" printed them',
    );
  }
  const key = (urls: readonly string[]): string => [...urls].sort().join();
  const byUrls = new Map(remote.members.map((member) => [key(member.peerUrls), member]));
  const members = [...initialCluster].map(([memberName, peerUrls]) => {
    const member = byUrls.get(key(peerUrls));
    if (member !== undefined) return { id: member.id, name: memberName, peerUrls };
    throw new BootstrapError(
      'E_JOIN',
      `error validating peerURLs: unmatched member while checking PeerURLs: ` +
        `${peerUrls.join(',')} (${memberName}) is not in the cluster`,
    );
  });
  const self = byUrls.get(key(own));
  if (self === undefined) {
    throw new BootstrapError(
      'E_JOIN',
      `error validating peerURLs: ${own.join(',')} is not a member. Add it first: etcdctl member ` +
        `add ${name} ${own[0] ?? ''}`,
    );
  }
  if (self.clientUrls.length > 0) throw bootstrappedBefore(self.id);
  return { kind: 'join', clusterId: remote.clusterId, memberId: self.id, members };
}

/**
 * Asks the other members of a new cluster whether this member has run before. A member that lost
 * its data must not rejoin under the same ID, or it could vote twice in one term.
 */
export async function refuseIfBootstrapped(
  plan: BootstrapPlan & { readonly kind: 'new' },
  dialling: Dialling,
): Promise<void> {
  const others = plan.members
    .filter((member) => member.id !== plan.memberId)
    .flatMap((member) => member.peerUrls);
  if (others.length === 0) return;
  const remote = await fetchCluster(others, { timeoutMs: checkTimeoutMs, ...dialling });
  const self = remote?.members.find((member) => member.id === plan.memberId);
  if (self === undefined || self.clientUrls.length === 0) return;
  throw bootstrappedBefore(plan.memberId);
}
