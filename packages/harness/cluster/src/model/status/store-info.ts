// The fields of a cluster's status that describe how its store is configured.
import type { ClusterPlan } from '../plan/cluster-plan.js';
import type { ClusterStatus } from './status.js';
import { effectiveFailover } from '../store-settings/failover-setting.js';
import { servesV3 } from '../store-settings/v3-setting.js';

type StoreInfo = Pick<ClusterStatus, 'data' | 'etcd' | 'failover' | 'ports' | 'replace' | 'v3'>;

/** Caches the result for each plan, because the status is requested often and scanning cloud-configs is slow. */
const cache = new WeakMap<ClusterPlan, StoreInfo>();

export function getStoreInfo(plan: ClusterPlan): StoreInfo {
  const { data, etcd, ports, replace } = plan;
  return cache.getOrInsertComputed(plan, () => ({
    ...(etcd === undefined ? {} : { etcd }),
    ...(replace && { replace }),
    ...(data === undefined ? {} : { data }),
    ...(ports === undefined ? {} : { ports }),
    ...(servesV3(plan) ? { v3: true } : {}),
    ...(effectiveFailover(plan) === 'quick' ? { failover: 'quick' as const } : {}),
  }));
}
