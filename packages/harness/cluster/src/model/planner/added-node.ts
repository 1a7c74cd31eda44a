// Plans a node that is added to a running cluster, and validates its cloud-config before anything
// changes.
import { ClusterError } from '@corral/kit';
import { readCloudConfig, locateSetting, validateCloudConfig } from '../plan/cloud-config.js';
import type { CloudConfigFile, ClusterPlan, NodePlan, Role } from '../plan/cluster-plan.js';
import { nodesSharingFile } from '../plan/node-slots.js';
import { outsideEtcdWarnings } from '../store-settings/outside-etcd.js';
import { validateSettings } from '../store-settings/check-settings.js';
import { storeVariables } from '../store-settings/store-settings.js';
import { findForeignHosts, nodeUrls } from '../store-settings/store-urls.js';
import { agentTtlWarnings } from './agent-ttl.js';
import { checkCentralNodes } from './check-central-nodes.js';
import { loopbackWarnings } from './loopback-warnings.js';
import { centralNodes, planAddedNode, withStoreOverrides } from './plan.js';
import type { WithValidators } from '../plan/validators.js';

/** A cloud-config for the added node alone. */
export type NodeFileRequest = {
  readonly cloudConfig: CloudConfigFile;
  /** Reports unknown keys as warnings instead of errors. */
  readonly ignoreUnknown: boolean;
};

/**
 * Plans and validates a new node. Without `request`, the node gets the cloud-config of its role. Throws
 * ClusterError E_CONFIG or E_CLOUD_CONFIG.
 */
export function prepareAddedNode(
  plan: ClusterPlan,
  role: Role,
  request?: NodeFileRequest,
  { validators }: WithValidators = {},
): { readonly node: NodePlan; readonly warnings: readonly string[] } {
  if (request === undefined && nodesSharingFile(plan.nodes, role).length > 0) {
    return { node: planAddedNode(plan, role), warnings: [] };
  }
  // No existing node has booted with the new node's cloud-config, so the file must be validated now.
  const currentPlan = request === undefined ? withCurrentRoleFile(plan, role) : plan;
  const node = planAddedNode(currentPlan, role, request?.cloudConfig);
  const fileWarnings = validateCloudConfig(node, { ignoreUnknown: true, ...request, validators });
  checkCentralNodes({ nodes: [node] });
  if (role === 'central') checkOwnIdentity(node, plan);
  const nodes = [...plan.nodes, node];
  const store = withStoreOverrides(node, plan.meeting, centralNodes(nodes), plan.outsideEtcd);
  const settingWarnings = validateSettings([node], {
    store: plan.etcd && 'etcd',
    replace: plan.replace,
    validators,
  });
  const warnings = [
    ...[...fileWarnings, ...store.warnings, ...settingWarnings].map(({ text }) => text),
    ...outsideEtcdWarnings({ ...plan, nodes }, node),
    ...loopbackWarnings(plan, node),
    ...agentTtlWarnings(node),
  ];
  return { node, warnings };
}

/** Returns the name of a new member according to its own cloud-config, or undefined if it has no such file. */
export function readOwnMemberName(node: NodePlan): string | undefined {
  const variables = node.ownCloudConfig && storeVariables(node);
  return variables && (variables.get('ETCD_NAME') ?? node.name);
}

/**
 * Rereads the role's cloud-config from disk. Nodes reread their file at each start, so the stored text may be
 * outdated if no node uses it.
 */
function withCurrentRoleFile(plan: ClusterPlan, role: Role): ClusterPlan {
  const stored = plan.roleCloudConfigs?.[role];
  if (stored?.path === undefined) return plan;
  try {
    return { ...plan, roleCloudConfigs: { [role]: readCloudConfig(stored.file, stored.path) } };
  } catch {
    // Keep the stored text. The node will report the unreadable file when it starts.
    return plan;
  }
}

/**
 * Rejects a new member whose own cloud-config has a wrong peer address, or a member name that is taken. Such a
 * member would be registered but could not start, which may cost the cluster its quorum.
 */
function checkOwnIdentity(node: NodePlan, plan: ClusterPlan): void {
  const name = readOwnMemberName(node);
  if (name === undefined) return;
  const [foreignHost] = findForeignHosts(nodeUrls(node).peer, [node], node);
  if (foreignHost !== undefined) {
    throw new ClusterError(
      'E_CLOUD_CONFIG',
      `${locateSetting(node, 'ETCD_LISTEN_PEER_URLS')} ${foreignHost} is not the node's address`,
      { remedies: ['use $private_ipv4 or 0.0.0.0 in the cloud-config'] },
    );
  }
  const owner = centralNodes(plan.nodes).find(
    (member) => storeVariables(member)?.get('ETCD_NAME') === name,
  );
  if (owner === undefined) return;
  throw new ClusterError(
    'E_CLOUD_CONFIG',
    `${locateSetting(node, 'ETCD_NAME')} the member on ${owner.name} is already named ${name}`,
    { remedies: ['set another name in the etcd2 section'] },
  );
}
