// Which etcd's defaults a cluster's members have. It is decided when the cluster is created, and stored with its nodes.
// Older store programs ignore the variable, with a warning. Pure.
import type { ClusterPlan, NodePlan } from '../plan/cluster-plan.js';
import { builtInName, presets } from '../plan/presets.js';
import { storeSettings } from './store-settings.js';
import { servesV3 } from './v3-setting.js';

export const defaultsVariable = 'ETCD_DEFAULTS';

/**
 * What a member of a new cluster is told unless `--set` decides: 3.6, the version that it reports. Nothing, and so 2.3,
 * without the v3 API, or where the user's own cloud-config has `coreos.etcd2`, as on CoreOS.
 */
export function usualDefaults(node: NodePlan): '3.6' | undefined {
  const { from, variables } = storeSettings(node);
  const isBuiltIn = presets.some((one) => node.cloudConfig.file === builtInName(node.role, one));
  const isDecided = variables.has(defaultsVariable) || (from === 'etcd2' && !isBuiltIn);
  return isDecided || !servesV3({ nodes: [node] }) ? undefined : '3.6';
}

/** A node of a new cluster. */
export function withUsualDefaults(node: NodePlan): NodePlan {
  return withDefaults(node, node.environment[defaultsVariable] ?? usualDefaults(node));
}

/** A node that is added follows the members that are there, whichever release created them. */
export function withDefaultsOf({ nodes }: Pick<ClusterPlan, 'nodes'>, node: NodePlan): NodePlan {
  const member = nodes.find(({ role }) => role === 'central');
  return withDefaults(node, member?.environment[defaultsVariable]);
}

/** Workers are proxies, for which the two versions do not differ. */
function withDefaults(node: NodePlan, value: string | undefined): NodePlan {
  if (value === undefined || node.role === 'worker') return node;
  return { ...node, environment: { ...node.environment, [defaultsVariable]: value } };
}
