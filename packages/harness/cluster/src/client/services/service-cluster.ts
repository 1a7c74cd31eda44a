// The subset of `Cluster` that is needed to run commands on nodes, and to wait for their units and ports.
import type { Timeline, WaitOptions } from '@corral/check';
import type { CheckedService } from '@corral/check/service';
import type { ClusterPlan } from '../../model/plan/cluster-plan.js';
import type { Environment } from '../../model/runtime/provider.js';
import type { ClusterStatus, NodeStatus } from '../../model/status/status.js';
import type { NodeAccess } from '../../nodes/access/access.js';
import type { Fleet } from '../fleet/fleet.js';

export type ServiceCluster = {
  readonly plan: ClusterPlan;
  status(options?: { readonly units: boolean; readonly fresh?: boolean }): Promise<ClusterStatus>;
  resolve(target: string, options?: { readonly units: boolean }): Promise<NodeStatus>;
  resolveAll(targets: string): Promise<readonly NodeStatus[]>;
  access(node: NodeStatus, environment: Environment): NodeAccess;
  fleet(): Fleet;
};

/** A cluster on which a check of the user's service can run. */
export type HostCluster = ServiceCluster &
  Pick<CheckedService, 'inject' | 'heal' | 'workload'> & {
    readonly name: string;
    readonly folder: string;
    readonly isTemporary: boolean;
    readonly timeline: Timeline;
    readonly waitFor: {
      unit(
        name: string,
        options: WaitOptions & { readonly nodes: string | readonly string[] },
      ): Promise<void>;
    };
    act(node: string, action: 'start'): Promise<unknown>;
    exec(
      node: string,
      command: readonly string[],
    ): Promise<{ readonly code: number; readonly stdout: string; readonly stderr: string }>;
  };
