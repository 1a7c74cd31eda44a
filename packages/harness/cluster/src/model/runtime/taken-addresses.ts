// Identifies the error of a new cluster whose addresses were taken after its plan was chosen. The daemon
// then removes the cluster, and the command plans it again.
import { ClusterError } from '@corral/kit';
import type { ClusterPlan } from '../plan/cluster-plan.js';

/** The error has these in `details.takenAddresses`. The subnet is absent if only the number was taken. */
export type TakenAddresses = Pick<ClusterPlan, 'number' | 'subnet'>;

export function findTakenAddresses(error: unknown): TakenAddresses | undefined {
  return error instanceof ClusterError
    ? (error.details['takenAddresses'] as TakenAddresses | undefined)
    : undefined;
}
