// Decides whether a cluster's members use the default settings of etcd 2.3 or 3.6. The choice is
// made when the cluster is created, and stored in each node's ETCD_DEFAULTS. Older builds of
// Corral's etcd ignore that variable, with a warning. Does no I/O.
import { getUserData } from '../plan/cloud-config.js';
import type { ClusterPlan, NodePlan } from '../plan/cluster-plan.js';
import { storeSettings, storeVariables } from './store-settings.js';

export const defaultsVariable = 'ETCD_DEFAULTS';

/**
 * Returns ETCD_DEFAULTS for a member of a new cluster: 3.6, with which it rejects a membership change that
 * would lose the quorum. Returns undefined if the cloud-config sets the variable itself, or turns that check
 * off. The latter needs the defaults of 2.3, because coreos-cloudinit does not pass on a false option.
 */
export function chooseDefaultsVersion(node: NodePlan): '3.6' | undefined {
  const data = getUserData(node);
  const isLax = data.kind === 'cloud-config' && data.config.disablesStrictReconfigCheck === true;
  return isLax || storeSettings(node).variables.has(defaultsVariable) ? undefined : '3.6';
}

/** Sets ETCD_DEFAULTS on the members of a new cluster. */
export function withInitialDefaults(members: readonly NodePlan[]): NodePlan[] {
  return members.map((node) =>
    withDefaults(node, node.environment[defaultsVariable] ?? chooseDefaultsVersion(node)),
  );
}

/**
 * Gives an added node the same defaults as the existing members, whichever release created them, unless its
 * cloud-config chooses them.
 */
export function withInheritedDefaults(
  { nodes }: Pick<ClusterPlan, 'nodes'>,
  node: NodePlan,
): NodePlan {
  const member = nodes.find(({ role }) => role === 'central');
  if (member === undefined || chooseDefaultsVersion(node) === undefined) return node;
  return withDefaults(node, storeVariables(member)?.get(defaultsVariable));
}

/** Sets ETCD_DEFAULTS on a node. Skips workers, because a proxy has the same defaults in etcd 2.3 and 3.6. */
function withDefaults(node: NodePlan, value: string | undefined): NodePlan {
  if (value === undefined || node.role === 'worker') return node;
  return { ...node, environment: { ...node.environment, [defaultsVariable]: value } };
}
