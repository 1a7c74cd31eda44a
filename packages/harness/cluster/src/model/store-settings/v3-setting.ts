// Determines whether a cluster serves the v3 API, and enables that API in Corral's etcd. Does no I/O.
import type { Remedy } from '@corral/kit';
import type { ApiName } from '@corral/check';
import type { ClusterPlan, NodePlan } from '../plan/cluster-plan.js';
import { storeSettings, storeVariables } from './store-settings.js';

const enableV3Variable = 'ETCD_ENABLE_V3';

/** These variables override the node's cloud-config. */
const v3Environment = { [enableV3Variable]: 'true' } as const;

/** Whether Corral enabled the v3 API through the nodes' environment. Added nodes then get it too. */
export function isV3Requested({ nodes }: Pick<ClusterPlan, 'nodes'>): boolean {
  return nodes.some(
    ({ environment }) => environment[enableV3Variable] === v3Environment[enableV3Variable],
  );
}

/** Whether all members serve the v3 API, however it was enabled. A real etcd always does. */
export function servesV3({ etcd, nodes }: Pick<ClusterPlan, 'etcd' | 'nodes'>): boolean {
  const isEnabled = (node: NodePlan): boolean =>
    /^(1|t|T|true|TRUE|True)$/.test(storeVariables(node)?.get(enableV3Variable) ?? '');
  return etcd !== undefined || nodes.every((node) => node.role === 'worker' || isEnabled(node));
}

/** The APIs that clients can rely on. A real etcd may lack v2. */
export function listServedApis(plan: Pick<ClusterPlan, 'etcd' | 'nodes'>): readonly ApiName[] {
  if (plan.etcd !== undefined) return ['v3'];
  return servesV3(plan) ? ['v2', 'v3'] : ['v2'];
}

/** Returns the command that enables the v3 API without losing data. */
export function enableV3Command(cluster: string): Remedy {
  return `corral stop ${cluster} && corral up ${cluster} --enable-v3`;
}

export function withV3(node: NodePlan): NodePlan {
  return { ...node, environment: { ...node.environment, ...v3Environment } };
}

export function getsV3ByDefault(node: NodePlan): boolean {
  return !storeSettings(node).variables.has(enableV3Variable);
}
