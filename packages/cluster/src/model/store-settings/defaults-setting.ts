// Decides which etcd version's defaults a cluster's members use. The choice is made when the
// cluster is created, and stored with its nodes. Older builds of Corral's etcd ignore the variable,
// with a warning. Pure.
import type { ClusterPlan, NodePlan } from '../plan/cluster-plan.js';
import { builtInName, presets } from '../plan/presets.js';
import { storeSettings } from './store-settings.js';
import { servesV3 } from './v3-setting.js';

export const defaultsVariable = 'ETCD_DEFAULTS';

/**
 * Returns the defaults for a member of a new cluster, unless `--set` overrides them: 3.6, the
 * version that the member reports. Returns undefined, which means 2.3, if there is no v3 API, or if
 * the user's own cloud-config has a `coreos.etcd2` section, as on CoreOS.
 */
export function chooseDefaultsVersion(node: NodePlan): '3.6' | undefined {
  const { from, variables } = storeSettings(node);
  const isBuiltIn = presets.some(
    (preset) => node.cloudConfig.file === builtInName(node.role, preset),
  );
  const isDecided = variables.has(defaultsVariable) || (from === 'etcd2' && !isBuiltIn);
  return isDecided || !servesV3({ nodes: [node] }) ? undefined : '3.6';
}

/** Sets the defaults version of a node in a new cluster. */
export function withInitialDefaults(node: NodePlan): NodePlan {
  return withDefaults(node, node.environment[defaultsVariable] ?? chooseDefaultsVersion(node));
}

/** Gives an added node the same defaults as the existing members, whichever release created them. */
export function withInheritedDefaults(
  { nodes }: Pick<ClusterPlan, 'nodes'>,
  node: NodePlan,
): NodePlan {
  const member = nodes.find(({ role }) => role === 'central');
  return withDefaults(node, member?.environment[defaultsVariable]);
}

/** Workers are skipped, because the two versions do not differ for proxies. */
function withDefaults(node: NodePlan, value: string | undefined): NodePlan {
  if (value === undefined || node.role === 'worker') return node;
  return { ...node, environment: { ...node.environment, [defaultsVariable]: value } };
}
