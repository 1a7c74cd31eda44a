// A bootstrap plan gives a new member its ID and its initial member list. These come from
// --initial-cluster, from discovery, or from the running cluster that the member joins. (etcd 2.3
// documentation, clustering.md)
import type { NodeId } from '@corral/raft';
import { BootstrapError } from '@corral/server-kit';
import type { ServerConfig } from '../config/config.js';
import { compareIds, clusterId, memberId } from '../member/common/ids.js';

export type BootstrapMember = {
  readonly id: NodeId;
  readonly name: string;
  readonly peerUrls: readonly string[];
};

export type BootstrapPlan =
  | {
      readonly kind: 'new';
      readonly clusterId: string;
      readonly memberId: NodeId;
      /** Sorted by numeric ID. */
      readonly members: readonly BootstrapMember[];
    }
  /** Join a running cluster. The member starts with an empty log and catches up from the leader. */
  | {
      readonly kind: 'join';
      readonly clusterId: string;
      readonly memberId: NodeId;
      readonly members: readonly BootstrapMember[];
    }
  /** The cluster found through discovery is full, so run as a proxy for its members. */
  | { readonly kind: 'proxy'; readonly peerUrls: readonly string[] };

/** Plans a new cluster whose members are known. Throws BootstrapError. */
export function planNewCluster(
  config: Pick<ServerConfig, 'name' | 'initialAdvertisePeerUrls'>,
  cluster: ReadonlyMap<string, readonly string[]>,
  token: string,
): BootstrapPlan & { readonly kind: 'new' } {
  const localPeerUrls = checkLocalPeerUrls(config, cluster);
  const members = toBootstrapMembers(cluster, token);
  const ids = members.map((member) => member.id);
  return {
    kind: 'new',
    clusterId: clusterId(ids),
    memberId: memberId(localPeerUrls, token),
    members,
  };
}

/** Returns the members of an initial cluster, sorted by ID. Throws BootstrapError if a URL appears twice. */
export function toBootstrapMembers(
  cluster: ReadonlyMap<string, readonly string[]>,
  token: string,
): BootstrapMember[] {
  const seenUrls = new Set<string>();
  for (const url of [...cluster.values()].flat()) {
    if (seenUrls.has(url)) {
      throw new BootstrapError(
        'E_BOOTSTRAP_FLAGS',
        `initial cluster ${formatInitialCluster(cluster)} has duplicate url`,
      );
    }
    seenUrls.add(url);
  }
  return [...cluster]
    .map(([name, peerUrls]) => ({ id: memberId(peerUrls, token), name, peerUrls }))
    .sort((a, b) => compareIds(a.id, b.id));
}

/** Returns this member's peer URLs in `cluster`. Throws unless they match the URLs that it advertises. */
function checkLocalPeerUrls(
  config: Pick<ServerConfig, 'name' | 'initialAdvertisePeerUrls'>,
  cluster: ReadonlyMap<string, readonly string[]>,
): readonly string[] {
  const { name, initialAdvertisePeerUrls: advertised } = config;
  const localPeerUrls = cluster.get(name);
  if (localPeerUrls === undefined) {
    throw new BootstrapError(
      'E_BOOTSTRAP_FLAGS',
      `couldn't find local name "${name}" in the initial cluster configuration`,
    );
  }
  if ([...localPeerUrls].sort().join() === [...advertised].sort().join()) return localPeerUrls;
  const expectedEntries = advertised.map((url) => `${name}=${url}`).join(',');
  throw new BootstrapError(
    'E_BOOTSTRAP_FLAGS',
    `--initial-cluster must include ${expectedEntries} given --initial-advertise-peer-urls=` +
      `${advertised.join(',')}. Forgot to set --initial-cluster or --initial-advertise-peer-urls? ` +
      'If you want to use discovery service, please set --discovery flag',
  );
}

function formatInitialCluster(cluster: ReadonlyMap<string, readonly string[]>): string {
  return [...cluster].flatMap(([name, urls]) => urls.map((url) => `${name}=${url}`)).join(',');
}
