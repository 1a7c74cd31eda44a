// Applies a changed cloud-config at a node's next start, keeping its etcd data.
import { existsSync } from 'node:fs';
import { ClusterError } from '@corral/kit';
import { agentTtlWarnings } from './agent-ttl.js';
import { checkCentralNodes } from './check-central-nodes.js';
import {
  markCloudConfigNodeSpecific,
  hasUnknownKeys,
  validateCloudConfig,
  locateSetting,
  readCloudConfig,
} from '../plan/cloud-config.js';
import { mapLocalHosts, nodeUrls } from '../store-settings/store-urls.js';
import {
  requestedCloudConfig,
  centralNodes,
  planRoleCloudConfigs,
  withCorralOptions,
  withStoreOverrides,
} from './plan.js';
import type { CloudConfigFile, ClusterPlan, ClusterSpec, NodePlan } from '../plan/cluster-plan.js';
import { slotOf } from '../plan/node-slots.js';
import { withComposeContainers } from './compose-changes.js';
import { withChangedHostname } from './hostnames.js';
import { withAddedRules } from './node-rules.js';
import { loopbackWarnings } from './loopback-warnings.js';
import { storeVariables } from '../store-settings/store-settings.js';
import {
  findChangedSettings,
  planDiscoveryOptions,
  requestedSettings,
  withSettings,
} from '../store-settings/requested-settings.js';
import { effectiveFailover } from '../store-settings/failover-setting.js';
import { outsideEtcdWarnings } from '../store-settings/outside-etcd.js';
import { servesV3 } from '../store-settings/v3-setting.js';
import { planToSpec, suggestRecreate } from './up-command.js';
import { validateSettings } from '../store-settings/check-settings.js';
import type { WithValidators } from '../plan/validators.js';
import { checkMountPaths } from '../mounts/mount-paths.js';

export type ReloadedNode = { readonly node: NodePlan; readonly warnings: readonly string[] };

/** Settings that an existing member must keep, or it would lose its data or its peers would not find it. */
const identityVariables = ['ETCD_DATA_DIR', 'ETCD_WAL_DIR', 'ETCD_LISTEN_PEER_URLS'] as const;

/**
 * Returns the node with the current contents of its cloud-config file. If that file is gone, the node keeps
 * its previous contents, so that its data stays reachable. An invalid file is treated likewise, unless
 * `rejectsInvalid` is set: then this throws ClusterError E_CLOUD_CONFIG.
 */
export function reloadNodeConfig(
  plan: ClusterPlan,
  node: NodePlan,
  {
    validators,
    rejectsInvalid = false,
  }: WithValidators & { readonly rejectsInvalid?: boolean } = {},
): ReloadedNode {
  const { file, path, text } = node.cloudConfig;
  if (path === undefined) return { node, warnings: [] };
  try {
    const current = readCloudConfig(file, path);
    return current.text === text
      ? { node, warnings: [] }
      : withCloudConfig(plan, node, current, { validators });
  } catch (error) {
    if (!(error instanceof ClusterError) || (rejectsInvalid && existsSync(path))) throw error;
    const fallbackText = `${node.name} keeps its previous cloud-config until it is restarted with a valid one`;
    return { node, warnings: [`${error.message}; ${fallbackText}`] };
  }
}

/**
 * Validates a new cloud-config for an existing node, and returns the node's updated plan. Throws ClusterError
 * E_CLOUD_CONFIG.
 */
export function withCloudConfig(
  plan: ClusterPlan,
  node: NodePlan,
  cloudConfig: CloudConfigFile,
  { ignoreUnknown = false, validators }: { readonly ignoreUnknown?: boolean } & WithValidators = {},
): ReloadedNode {
  const withFile = { ...node, cloudConfig };
  const changed =
    node.ownCloudConfig === undefined ? withFile : markCloudConfigNodeSpecific(withFile);
  // Reject unknown keys as `up` does, unless the node's previous file already had some.
  const warnings = validateCloudConfig(changed, {
    ignoreUnknown: ignoreUnknown || hasUnknownKeys(node, { validators }),
    validators,
  });
  const withHostname = withChangedHostname(changed, plan);
  const central = centralNodes(plan.nodes).map((other) =>
    other.name === node.name ? withHostname : other,
  );
  const configured = withStoreOverrides(withHostname, plan.meeting, central, plan.outsideEtcd);
  if (node.role === 'central') checkCentralNodes({ nodes: [configured.node] });
  checkPortsPublished(configured.node, plan);
  checkMountPaths(plan, configured.node);
  const preserved = node.role === 'central' ? findPreservedSettings(node, configured.node) : {};
  return {
    node: { ...configured.node, store: { ...configured.node.store, ...preserved } },
    warnings: [
      ...[...warnings, ...configured.warnings].map(({ text }) => text),
      ...outsideEtcdWarnings(plan, configured.node),
      ...loopbackWarnings(plan, changed),
      ...agentTtlWarnings(changed),
      ...Object.keys(preserved).map(
        (name) =>
          `${locateSetting(withHostname, name)} a member that already has data keeps its ${name}`,
      ),
    ],
  };
}

/** Returns the old values of the `identityVariables` that the new file would change. */
function findPreservedSettings(
  oldNode: NodePlan,
  newNode: NodePlan,
): Readonly<Record<string, string>> {
  const [before, after] = [storeVariables(oldNode), storeVariables(newNode)];
  const normalize = (value = ''): string => mapLocalHosts(value, newNode.address);
  return Object.fromEntries(
    identityVariables
      .filter((name) => normalize(before?.get(name)) !== normalize(after?.get(name)))
      .map((name) => [name, before?.get(name) ?? '']),
  );
}

/**
 * Throws if the node's container publishes none of its client ports. Published ports are fixed when
 * the container is created.
 */
function checkPortsPublished(node: NodePlan, plan: ClusterPlan): void {
  const { published } = node;
  const ports = nodeUrls(node).client.map((url) => new URL(url).port);
  if (published === undefined || ports.length === 0) return;
  if (ports.some((port) => published[port] !== undefined)) return;
  const location = locateSetting(node, 'ETCD_LISTEN_CLIENT_URLS');
  const message = `${location} the container of ${node.name} does not publish port ${ports.join(', ')}`;
  const nodes = plan.nodes.map((other) => (other.name === node.name ? node : other));
  const spec = planToSpec({ ...plan, nodes });
  const roleFile = node.ownCloudConfig === undefined ? { [node.role]: node.cloudConfig } : {};
  const newSpec = { ...spec, cloudConfigs: { ...spec.cloudConfigs, ...roleFile } };
  throw new ClusterError('E_CLOUD_CONFIG', message, {
    remedies: [suggestRecreate(newSpec)],
  });
}

/** Applies the requested files and settings to the plan of a stopped cluster. Throws ClusterError. */
export function withCloudConfigs(
  storedPlan: ClusterPlan,
  spec: ClusterSpec,
): { readonly plan: ClusterPlan; readonly warnings: readonly string[] } {
  const warnings = new Set<string>();
  const { failover, outsideEtcd, allowHostEtcd } = spec;
  const plan = {
    ...withComposeContainers(storedPlan, spec),
    ...(outsideEtcd && { outsideEtcd }),
    ...(allowHostEtcd !== undefined && { allowHostEtcd }),
  };
  const requested = {
    enableV3: spec.enableV3 === true && !servesV3(plan),
    failover: failover === effectiveFailover(plan) ? undefined : failover,
  };
  const nodesWithSettings = plan.nodes.map((node) => {
    const getsOwnFile = spec.cloudConfigs[slotOf(node)] !== undefined;
    const configured = withCorralOptions(
      getsOwnFile ? markCloudConfigNodeSpecific(node) : node,
      requested,
    );
    return spec.set === undefined ? configured : withSettings(configured, spec.set);
  });
  // Update `nodes` in place, so that each node is checked against the new files of the nodes before it.
  const nodes = [...nodesWithSettings];
  for (const [i, node] of nodesWithSettings.entries()) {
    const reloaded = withRequestedFile({ ...plan, nodes }, node, spec);
    for (const warning of reloaded.warnings) warnings.add(warning);
    nodes[i] = reloaded.node;
  }
  for (const { text } of validateSettings(nodes, { ...spec, from: plan.data?.path }))
    warnings.add(text);
  const { ports } = spec;
  const newPlan = {
    ...withAddedRules(plan, spec),
    nodes,
    ...planRoleCloudConfigs(spec, plan),
    ...planDiscoveryOptions(spec, plan),
    ...(ports && { ports }),
  };
  if (plan.outsideEtcd !== storedPlan.outsideEtcd) {
    for (const text of nodes.flatMap((node) => outsideEtcdWarnings(newPlan, node)))
      warnings.add(text);
  }
  return { plan: newPlan, warnings: [...warnings] };
}

/** Returns the warnings about `spec.set` for a running cluster. Throws ClusterError as `validateSettings` does. */
export function checkChangedSettings(plan: ClusterPlan, spec: ClusterSpec): readonly string[] {
  if (findChangedSettings(spec.set ?? {}, plan).length === 0) return [];
  const nodes = plan.nodes.map((node) => withSettings(node, spec.set ?? {}));
  const set = { ...requestedSettings(plan), ...spec.set };
  const warnings = validateSettings(nodes, { ...spec, set, from: plan.data?.path });
  return [...new Set(warnings.map(({ text }) => text))];
}

function withRequestedFile(plan: ClusterPlan, node: NodePlan, spec: ClusterSpec): ReloadedNode {
  const isOwn = node.ownCloudConfig !== undefined;
  const target = isOwn ? slotOf(node) : node.role;
  const file = isOwn ? spec.cloudConfigs[target] : requestedCloudConfig(spec, node.role, plan);
  if (file === undefined || spec.kept?.includes(target) === true) return { node, warnings: [] };
  if (file.text === node.cloudConfig.text)
    return { node: { ...node, cloudConfig: file }, warnings: [] };
  // Keep the old text if the node already uses this built-in file. The user requested no change, and the text
  // differs only because another version of Corral generated it.
  const isBuiltIn = spec.cloudConfigs[target] === undefined;
  if (isBuiltIn && file.file === node.cloudConfig.file) return { node, warnings: [] };
  return withCloudConfig(plan, node, file, spec);
}
