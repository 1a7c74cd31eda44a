// Chooses the adapter for a cluster's etcd implementation.
import type { ClusterPlan } from '../plan/cluster-plan.js';
import type { StoreAdapter } from './store-adapter.js';
import { v2Adapter } from './v2-adapter.js';
import { v3Adapter } from './v3-adapter.js';

export function getStoreAdapter({ etcd }: Pick<ClusterPlan, 'etcd'>): StoreAdapter {
  return etcd === undefined ? v2Adapter : v3Adapter;
}
