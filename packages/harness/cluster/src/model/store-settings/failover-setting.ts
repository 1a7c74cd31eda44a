// The failover mode. With `etcd`, clients see a leader failure as they would with a real etcd. With
// `quick`, as much of it as possible is hidden. Does no I/O.
import { ClusterError } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { ClusterPlan, ClusterSpec, Failover, NodePlan } from '../plan/cluster-plan.js';
import { storeVariables } from './store-settings.js';

const failoverModes: readonly Failover[] = ['etcd', 'quick'];

const failoverVariable = 'ETCD_FAILOVER';

/** Returns the failover mode that was explicitly requested, if any. Added nodes get the same mode. */
export function requestedFailover({ nodes }: Pick<ClusterPlan, 'nodes'>): Failover | undefined {
  const values = nodes.map(({ environment }) => environment[failoverVariable]);
  return failoverModes.find((mode) => values.includes(mode));
}

/** Returns the mode in effect, including one that a cloud-config sets. */
export function effectiveFailover({ etcd, nodes }: Pick<ClusterPlan, 'etcd' | 'nodes'>): Failover {
  const isQuick = (node: NodePlan): boolean =>
    storeVariables(node)?.get(failoverVariable) === 'quick';
  const isCorralEtcd = etcd === undefined;
  return isCorralEtcd && nodes.some((node) => node.role === 'central' && isQuick(node))
    ? 'quick'
    : 'etcd';
}

/** Whether the cluster could switch to `quick` failover: it runs Corral's etcd, and does not use that mode yet. */
export function canUseQuickFailover(plan: Pick<ClusterPlan, 'etcd' | 'nodes'>): boolean {
  return plan.etcd === undefined && effectiveFailover(plan) === 'etcd';
}

/** Returns the command that changes the mode without losing data. */
export function failoverCommand(cluster: string, failover: Failover): Remedy {
  return `corral stop ${cluster} && corral up ${cluster} --failover ${failover}`;
}

export function withFailover(node: NodePlan, failover: Failover): NodePlan {
  return { ...node, environment: { ...node.environment, [failoverVariable]: failover } };
}

/** Throws ClusterError E_CONFIG if the failover mode is unsupported by the chosen store. */
export function checkFailover({ failover, store }: ClusterSpec): void {
  if (failover === 'quick' && store === 'etcd') {
    const reason =
      "only works with Corral's etcd: a real etcd always waits for its election timeout";
    throw new ClusterError('E_CONFIG', `--failover quick ${reason}`, {
      option: { flag: 'failover', value: failover, reason },
      remedies: ['omit --failover', 'omit --store etcd'],
    });
  }
}
