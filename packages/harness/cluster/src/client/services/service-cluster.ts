// The subset of `Cluster` that is needed to run commands on nodes, and to wait for their units and ports.
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import type { Environment } from '../../model/runtime/provider.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import type { NodeAccess } from '../../nodes/access/access.js';
import type { Fleet } from '../fleet/fleet.js';

export type ServiceCluster = {
  readonly plan: ClusterPlan;
  status(options?: { readonly units: boolean }): Promise<ClusterStatus>;
  resolve(target: string, options?: { readonly units: boolean }): Promise<NodeStatus>;
  resolveAll(targets: string): Promise<readonly NodeStatus[]>;
  access(node: NodeStatus, environment: Environment): NodeAccess;
  fleet(): Fleet;
};
