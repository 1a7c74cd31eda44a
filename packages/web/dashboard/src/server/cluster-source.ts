// The subset of the `Cluster` API that the dashboard server uses.
import type { Cluster, Fleet, RequestFaultClient } from '@corral/cluster';

type UsedMembers =
  | ('name' | 'plan' | 'status' | 'watch' | 'events' | 'resolve' | 'access' | 'client')
  | ('faults' | 'inject' | 'heal' | 'act');

export type ClusterSource = Pick<Cluster, UsedMembers> & {
  fleet(): Pick<Fleet, 'status'>;
  readonly requests: Pick<RequestFaultClient, 'fail' | 'look' | 'forget'>;
};
