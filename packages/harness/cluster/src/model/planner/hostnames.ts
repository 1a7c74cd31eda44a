// Applies the `hostname` of a cloud-config to its node, and rejects names that are invalid or not
// unique. Does no I/O.
import { ClusterError } from '@corral/kit';
import { findKeyLine, getConfiguredHostname } from '../plan/cloud-config.js';
import type { ClusterPlan, NodePlan } from '../plan/cluster-plan.js';
import { cloudConfigOption, countKeys, nodesSharingFile, slotOf } from '../plan/node-slots.js';

/** A valid hostname (RFC 1123). It also becomes the name of the node and of its directory. */
const hostnamePattern = /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/;
/** Names that commands interpret as something other than a node name. */
const reservedNamePattern = /^(leader|follower|worker|any|discovery|\d+)$/;

/** Renames each node of a new cluster to the `hostname` in its cloud-config. */
export function applyHostnames(nodes: readonly NodePlan[]): readonly NodePlan[] {
  const namedNodes = nodes.map((node) => {
    checkNotShared(node, nodes);
    return rename(node);
  });
  const names = namedNodes.map(({ name }) => foldCase(name));
  const duplicate = names.find((name, i) => names.indexOf(name) !== i);
  if (duplicate === undefined) return namedNodes;
  const owners = namedNodes
    .filter(({ name }) => foldCase(name) === duplicate)
    .map((node) => `${slotOf(node)} (${node.cloudConfig.file})`);
  throw new ClusterError('E_CONFIG', `two nodes are named ${duplicate}: ${owners.join(' and ')}`, {
    remedies: ['set a unique hostname in each cloud-config, other than n1 n2 w1 w2'],
  });
}

export function nameAddedNode(node: NodePlan, { nodes }: ClusterPlan): NodePlan {
  const count = countFileUsers(node, [...nodes, node]);
  if (getConfiguredHostname(node) !== '' && count > 1) {
    throw new ClusterError('E_CLOUD_CONFIG', describeSharedHostname(node, count), {
      remedies: ['--cloud-config FILE  # gives the new node a file of its own'],
    });
  }
  checkNotTaken(node, nodes);
  return rename(node);
}

/** Applies the `hostname` in the changed file of an existing node, which keeps its name. */
export function withChangedHostname(node: NodePlan, { nodes }: ClusterPlan): NodePlan {
  const hostname = getConfiguredHostname(node);
  if (hostname === '') return node;
  checkNotShared(node, nodes);
  checkNotTaken(node, nodes);
  return { ...node, hostname };
}

function rename(node: NodePlan): NodePlan {
  const hostname = getConfiguredHostname(node);
  if (hostname === '') return node;
  if (hostnamePattern.test(hostname) && !reservedNamePattern.test(hostname)) {
    return { ...node, name: hostname, hostname };
  }
  throw new ClusterError(
    'E_CLOUD_CONFIG',
    `${node.cloudConfig.file} sets hostname: ${hostname}, which is not a valid node name`,
    {
      remedies: [
        'use at most 63 letters, digits, ".", "-" and "_", and not a role name such as leader',
      ],
    },
  );
}

function checkNotShared(node: NodePlan, nodes: readonly NodePlan[]): void {
  const count = countFileUsers(node, nodes);
  if (getConfiguredHostname(node) === '' || count === 1) return;
  const option = cloudConfigOption(slotOf(node), node.cloudConfig.file);
  throw new ClusterError('E_CLOUD_CONFIG', describeSharedHostname(node, count), {
    remedies: [
      'remove hostname from the file',
      `give the file to one node: ${option}`,
      `use the file for the only node of its role: --${countKeys[node.role]} 1`,
    ],
  });
}

function countFileUsers(node: NodePlan, nodes: readonly NodePlan[]): number {
  return node.ownCloudConfig === undefined ? nodesSharingFile(nodes, node.role).length : 1;
}

function describeSharedHostname(node: NodePlan, count: number): string {
  const { file, text } = node.cloudConfig;
  return (
    `${file} sets hostname: ${getConfiguredHostname(node)} but is used for ${count} nodes, ` +
    `which would all have the same name (line ${findKeyLine(text, 'hostname')})`
  );
}

function checkNotTaken(node: NodePlan, nodes: readonly NodePlan[]): void {
  const hostname = getConfiguredHostname(node);
  const isTaken = (other: NodePlan): boolean =>
    other.number !== node.number &&
    [other.name, other.hostname].map(foldCase).includes(foldCase(hostname));
  if (!nodes.some(isTaken)) return;
  const { file, text } = node.cloudConfig;
  throw new ClusterError(
    'E_CLOUD_CONFIG',
    `${file}:${findKeyLine(text, 'hostname')} sets hostname: ${hostname}, but another node has that name`,
    { remedies: ['set a unique hostname in the file'] },
  );
}

/**
 * Normalizes a node name for comparison. Outside Linux, case is ignored, because each node has a directory
 * with its name and the file system of macOS is case-insensitive.
 */
function foldCase(name: string): string {
  return process.platform === 'linux' ? name : name.toLowerCase();
}
