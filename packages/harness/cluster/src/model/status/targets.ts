// Resolves the ways in which a user can refer to a node: by its name, a unique prefix of its name,
// or its role.
import { ClusterError } from '@corral/kit';
import type { StoreAddress } from '@corral/check';
import { clientEndpoint } from '@corral/check/faults';
import type { ClusterPlan } from '../plan/cluster-plan.js';
import { isCentral, leaderOf, votersOf, withExternalVoters } from './status.js';
import type { ClusterStatus, NodeStatus } from './status.js';

/**
 * Returns the node that `target` refers to. If there is none, throws ClusterError E_UNKNOWN_NODE with a list
 * of the valid names.
 */
export function resolveTarget(status: ClusterStatus, target: string): NodeStatus {
  const { nodes, leader, name } = status;
  const exact = nodes.find((node) => node.name === target);
  if (exact === undefined) rejectEtcdRole(status, target);
  const byRole = exact === undefined ? findByRole(status, target) : undefined;
  const prefixMatches = nodes.filter((node) => node.name.startsWith(target));
  const match = exact ?? byRole ?? (prefixMatches.length === 1 ? prefixMatches[0] : undefined);
  if (match !== undefined) return match;
  if (status.state === 'stopped' && roleTargets.includes(target)) {
    throw new ClusterError(
      'E_UNKNOWN_NODE',
      `"${name}" is stopped, so no node matches "${target}"`,
      {
        remedies: [`corral start ${name}`],
      },
    );
  }
  const names = nodes.map((node) => node.name).join(' ');
  const similar = nodes.find(
    (node) => node.name.at(-1) === target.at(-1) && node.name[0] === target[0],
  );
  const suggestion = similar === undefined ? '' : ` Did you mean ${similar.name}?`;
  const hint = target.includes(',')
    ? ' Specify a single node here.'
    : target === clientEndpoint
      ? ' "client" means the applications on this machine, and is only valid in link faults.'
      : suggestion;
  const externalLeader = target === 'leader' ? leaderOf(withExternalVoters(status)) : undefined;
  const problem =
    externalLeader !== undefined
      ? `The leader of "${name}" is the member ${externalLeader.name}, which is not a node.`
      : roleTargets.includes(target)
        ? `There is currently no ${target} in "${name}".`
        : `No node "${target}" in "${name}".`;
  throw new ClusterError(
    'E_UNKNOWN_NODE',
    `${problem}${hint} Nodes: ${names}; roles: leader(${leader ?? 'none'}) follower worker any`,
    { remedies: status.state === 'stopped' ? [`corral start ${name}`] : [] },
  );
}

/**
 * Resolves targets that are separated by commas, such as `leader,n3`, to distinct nodes. `all` means
 * every node, unless a node has that name. Throws ClusterError E_UNKNOWN_NODE.
 */
export function resolveTargets(status: ClusterStatus, list: string): readonly NodeStatus[] {
  const targets = list.split(',');
  if (targets.includes('')) {
    const message = `"${list}" is not a list of nodes: separate the names with single commas, as in n1,n2`;
    throw new ClusterError('E_UNKNOWN_NODE', message);
  }
  const isName = (target: string): boolean => status.nodes.some(({ name }) => name === target);
  const isMultiNodeRole = (target: string): boolean =>
    !isName(target) && target !== 'leader' && roleTargets.includes(target);
  const chosen = new Set(
    targets
      .filter((target) => !isMultiNodeRole(target))
      .flatMap((target) =>
        target === 'all' && !isName(target)
          ? status.nodes.filter(({ removed }) => removed !== true)
          : [resolveTarget(status, target)],
      ),
  );
  // Resolve `follower`, `worker` and `any` last, among the nodes that are not yet chosen, so that
  // `n2,follower` and `follower,follower` each mean two nodes.
  for (const role of targets.filter(isMultiNodeRole)) {
    const nodes = status.nodes.filter((node) => !chosen.has(node));
    const node = findByRole({ ...status, nodes }, role) ?? resolveTarget(status, role);
    if (chosen.has(node))
      throw new ClusterError(
        'E_UNKNOWN_NODE',
        `"${list}" names more nodes with the role ${role} than "${status.name}" has`,
      );
    chosen.add(node);
  }
  return status.nodes.filter((node) => chosen.has(node));
}

/**
 * Replaces `worker` in a list of nodes to heal with the names of all workers. Elsewhere the role means
 * one running worker, which is never the one that a fault has taken down.
 */
export function expandWorkers(list: string, { nodes }: Pick<ClusterPlan, 'nodes'>): string {
  const workers = nodes.filter((node) => !isCentral(node)).map(({ name }) => name);
  if (workers.length === 0 || nodes.some(({ name }) => name === 'worker')) return list;
  return list
    .split(',')
    .flatMap((target) => (target === 'worker' ? workers : target))
    .join(',');
}

/**
 * Returns the name and client URL of each target. `targets` defaults to the central nodes that vote. Throws
 * ClusterError.
 */
export function listStoreAddresses(
  status: ClusterStatus,
  targets: readonly string[] | undefined,
): readonly StoreAddress[] {
  const nodes = targets?.map((target) => resolveTarget(status, target)) ?? votersOf(status.nodes);
  return nodes.map(({ name, clientUrls: [url] }) => {
    if (url !== undefined) return { name, url };
    if (status.state !== 'stopped') {
      throw new ClusterError('E_FAILED', `${name} does not run a store`);
    }
    throw new ClusterError(
      'E_FAILED',
      `"${status.name}" is stopped, so there is no member to connect to`,
      {
        remedies: [`corral start ${status.name}`],
      },
    );
  });
}

/**
 * Returns the client proxy's URLs, so that link faults on `client` affect applications on the host.
 * Falls back to the node's own URL if it has no proxy, and for https, because
 * certificates name the node and not its proxy.
 */
export function urlsForClients({
  doorUrls: proxyUrls,
  clientUrls,
}: Pick<NodeStatus, 'doorUrls' | 'clientUrls'>): readonly string[] {
  return clientUrls.map((url, index) =>
    url.startsWith('https:') ? url : (proxyUrls?.[index] ?? url),
  );
}

/** Role names that users can give in place of a node name. */
export const roleTargets: readonly string[] = ['leader', 'follower', 'worker', 'any'];

/** On a Compose cluster, these roles would select Corral's own etcd node, and a fault there tests nothing. */
function rejectEtcdRole({ nodes }: ClusterStatus, target: string): void {
  const names = nodes.flatMap(({ name, service }) => (service === undefined ? [] : name));
  if (names.length === 0 || !['leader', 'follower'].includes(target)) return;
  throw new ClusterError(
    'E_UNKNOWN_NODE',
    `Corral does not know which of your services is the ${target}. Nodes: ${names.join(' ')}`,
  );
}

function findByRole({ nodes, leader }: ClusterStatus, role: string): NodeStatus | undefined {
  const running = nodes.filter((node) => node.state === 'running' && node.removed !== true);
  switch (role) {
    case 'leader':
      return nodes.find((node) => node.name === leader);
    case 'worker':
      return running.find((node) => !isCentral(node));
    case 'follower': {
      const nonLeaders = votersOf(running).filter((node) => node.name !== leader);
      const followers = nonLeaders.filter((node) => node.raft !== null);
      // Prefer a member without faults. A partitioned member follows no leader, and may not have
      // noticed yet.
      const follower = followers.find((node) => node.faults.length === 0) ?? followers[0];
      // If the leader is known, assume that a slow member is a follower too.
      return follower ?? nonLeaders.find((node) => leader !== null && node.slowToAnswer === true);
    }
    case 'any':
      return running.find(({ service }) => service !== undefined) ?? running[0];
    default:
      return undefined;
  }
}
