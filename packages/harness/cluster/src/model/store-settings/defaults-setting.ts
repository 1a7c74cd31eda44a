// Decides whether a cluster's members use the default settings of etcd 2.3 or 3.6. The choice is
// made when the cluster is created, and stored in each node's ETCD_DEFAULTS. Older builds of
// Corral's etcd ignore that variable, with a warning. Does no I/O.
import type { ClusterPlan, NodePlan } from '../plan/cluster-plan.js';
import { builtInName, presets } from '../plan/presets.js';
import { storeSettings } from './store-settings.js';
import { servesV3 } from './v3-setting.js';

export const defaultsVariable = 'ETCD_DEFAULTS';

/**
 * Returns ETCD_DEFAULTS for a member of a new cluster: normally 3.6, the version that the member reports.
 * Returns undefined if the cloud-config sets the variable itself. Also returns undefined, which selects the
 * defaults of 2.3, if the member lacks the v3 API or if the user's cloud-config has a `coreos.etcd2` section,
 * as on CoreOS.
 */
export function chooseDefaultsVersion(node: NodePlan): '3.6' | undefined {
  const { enabledBy, variables } = storeSettings(node);
  const isBuiltIn = presets.some(
    (preset) => node.cloudConfig.file === builtInName(node.role, preset),
  );
  const isDecided = variables.has(defaultsVariable) || (enabledBy === 'etcd2' && !isBuiltIn);
  return isDecided || !servesV3({ nodes: [node] }) ? undefined : '3.6';
}

/**
 * Sets ETCD_DEFAULTS on the members of a new cluster. All members get the same defaults, so if the
 * cloud-config of one member implies the defaults of etcd 2.3, the other members use them too.
 */
export function withInitialDefaults(members: readonly NodePlan[]): NodePlan[] {
  const selectsOldDefaults = (node: NodePlan): boolean =>
    chooseDefaultsVersion(node) === undefined &&
    !storeSettings(node).variables.has(defaultsVariable);
  if (members.some(selectsOldDefaults)) return [...members];
  return members.map((node) =>
    withDefaults(node, node.environment[defaultsVariable] ?? chooseDefaultsVersion(node)),
  );
}

/** Gives an added node the same defaults as the existing members, whichever release created them. */
export function withInheritedDefaults(
  { nodes }: Pick<ClusterPlan, 'nodes'>,
  node: NodePlan,
): NodePlan {
  const member = nodes.find(({ role }) => role === 'central');
  return withDefaults(node, member?.environment[defaultsVariable]);
}

/** Sets ETCD_DEFAULTS on a node. Skips workers, because a proxy has the same defaults in etcd 2.3 and 3.6. */
function withDefaults(node: NodePlan, value: string | undefined): NodePlan {
  if (value === undefined || node.role === 'worker') return node;
  return { ...node, environment: { ...node.environment, [defaultsVariable]: value } };
}
