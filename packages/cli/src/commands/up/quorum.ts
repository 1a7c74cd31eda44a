// Makes sure that a cluster that has just booted still has a quorum. An overloaded one can commit the
// boot's test write, and lose its leader right afterwards.
import {
  concurrentStartsMin,
  hasConnectedLeader,
  isCentral,
  listSlowNodes,
  nameFlag,
} from '@corral/cluster';
import type { Cluster, ClusterStatus } from '@corral/cluster';
import { ClusterError } from '@corral/kit';
import type { Clock } from '@corral/kit';

const quorumTimeoutMs = 60_000;
const pollIntervalMs = 500;

/**
 * Returns the status of a cluster that has just booted. A small cluster reuses the unit states that its nodes
 * reported during the boot, which saves querying them. In a larger cluster, nodes may have had to wait for
 * their turn to start, so those reports may be stale.
 */
export function readStatusAfterBoot(
  cluster: Pick<Cluster, 'plan' | 'status'>,
): Promise<ClusterStatus> {
  return cluster.status({ asTold: cluster.plan.nodes.length <= concurrentStartsMin });
}

/**
 * Whether the cluster is known to have no quorum. Returns false if Corral cannot reach one of the members,
 * because no amount of waiting would then show a quorum.
 */
export function lacksQuorum(status: ClusterStatus): boolean {
  return (
    !hasConnectedLeader(status) &&
    status.nodes.filter(isCentral).every(({ unreachable }) => unreachable === undefined)
  );
}

/** Returns the first status that has a quorum. Throws ClusterError E_NO_QUORUM. */
export async function waitForQuorum(
  cluster: Pick<Cluster, 'status'>,
  clock: Clock,
  signal: AbortSignal,
): Promise<ClusterStatus> {
  const deadline = clock.now() + quorumTimeoutMs;
  for (;;) {
    await clock.sleep(pollIntervalMs, { signal });
    // Poll without the status of units, because querying them would add load to an overloaded cluster.
    let status = await cluster.status({ units: false });
    if (!lacksQuorum(status)) status = await cluster.status();
    if (!lacksQuorum(status)) return status;
    if (status.state === 'stopped' || clock.now() >= deadline) throw noQuorumError(status);
  }
}

function noQuorumError(status: ClusterStatus): ClusterError {
  const slowNodes = listSlowNodes(status);
  const isSlow = slowNodes.length > 0;
  const reason = isSlow ? `slow to respond: ${slowNodes.join(' ')}` : `state: ${status.state}`;
  const message = `"${status.name}" booted, but then lost its quorum (${reason}). The cluster is kept`;
  return new ClusterError('E_NO_QUORUM', message, {
    remedies: [
      `corral status${nameFlag(status.name)}`,
      ...(isSlow ? (['use fewer workers, or a machine with more cores'] as const) : []),
    ],
  });
}
