// Adjusts the status for members that were added but have never started. Corral's etcd gives such a member its
// vote only once it connects, whereas a real etcd counts it at once. The status shows the member as a missing
// voter in both cases, but must not report a lost quorum while writes still work.
import { hasConnectedLeader } from './status.js';
import type { ClusterStatus } from './status.js';

/** Whether writes work only because the members that have never started do not vote yet. */
export function hasQuorumOnlyWithoutUnstarted(
  status: Pick<ClusterStatus, 'nodes' | 'otherMembers' | 'etcd'>,
): boolean {
  const startedMembers = {
    nodes: status.nodes.filter(({ unstarted }) => unstarted !== true),
    otherMembers: (status.otherMembers ?? []).filter(({ name }) => name !== ''),
  };
  return (
    status.etcd === undefined && !hasConnectedLeader(status) && hasConnectedLeader(startedMembers)
  );
}

export function withUnstartedMembers(status: ClusterStatus): ClusterStatus {
  return status.state === 'no-quorum' && hasQuorumOnlyWithoutUnstarted(status)
    ? { ...status, state: 'degraded' }
    : status;
}
