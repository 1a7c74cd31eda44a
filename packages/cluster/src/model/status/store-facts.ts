// The fields of a cluster's status that describe how its store is configured.
import type { ClusterPlan } from '../plan/cluster-plan.js';
import type { ClusterStatus } from './status.js';
import { failoverOf } from '../store-settings/failover-setting.js';
import { servesV3 } from '../store-settings/v3-setting.js';

type StoreFacts = Pick<ClusterStatus, 'data' | 'etcd' | 'failover' | 'ports' | 'v3'>;

/** The status is requested often, and reading long cloud-configs is slow. */
const known = new WeakMap<ClusterPlan, StoreFacts>();

export function storeFacts(plan: ClusterPlan): StoreFacts {
  const { data, etcd, ports } = plan;
  const facts: StoreFacts = known.get(plan) ?? {
    ...(etcd === undefined ? {} : { etcd }),
    ...(data === undefined ? {} : { data }),
    ...(ports === undefined ? {} : { ports }),
    ...(servesV3(plan) ? { v3: true } : {}),
    ...(failoverOf(plan) === 'quick' ? { failover: 'quick' as const } : {}),
  };
  known.set(plan, facts);
  return facts;
}
