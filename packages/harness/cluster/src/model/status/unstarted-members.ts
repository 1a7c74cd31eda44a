// Corral's etcd gives an added member its vote only once it connects, whereas real etcd counts it at once. The
// status counts such a member as a missing voter with both, but must not claim that working writes are impossible.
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
