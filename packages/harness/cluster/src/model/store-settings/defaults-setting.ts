// Decides whether a cluster's members use the default settings of etcd 2.3 or 3.6. The choice is
// made when the cluster is created, and stored in each node's ETCD_DEFAULTS. Older builds of
// Corral's etcd ignore that variable, with a warning. Does no I/O.
import type { ClusterPlan, NodePlan } from '../plan/cluster-plan.js';
import { builtInName, presets } from '../plan/presets.js';
import { storeSettings } from './store-settings.js';
import { servesV3 } from './v3-setting.js';

export const defaultsVariable = 'ETCD_DEFAULTS';

/**
 * Returns ETCD_DEFAULTS for a member of a new cluster: normally 3.6, the version that the member
 * reports. Returns undefined if the cloud-config sets the variable itself. Undefined also selects
 * 2.3 for a member without the v3 API, and for a user's cloud-config with a `coreos.etcd2` section,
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

/** All members get the same defaults, so the file of one member can select 2.3 for the others. */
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

/** Skips workers: they run proxies, whose defaults are the same in both versions. */
function withDefaults(node: NodePlan, value: string | undefined): NodePlan {
  if (value === undefined || node.role === 'worker') return node;
  return { ...node, environment: { ...node.environment, [defaultsVariable]: value } };
}
