// The health checks of a rollout, which compare a cluster and its nodes with their earlier state. Does no I/O.
import { isCentral, leaderOf } from '../../model/status/status.js';
import type { ClusterStatus } from '../../model/status/status.js';

/** A health check needs a leader to compare the other members with. */
export function canCheckHealth(status: ClusterStatus): boolean {
  return status.state !== 'no-quorum' && status.state !== 'stopped';
}

const stateRanks = { healthy: 3, degraded: 2, 'no-quorum': 1, stopped: 0 };

export function isAtLeastAsHealthy(before: ClusterStatus, now: ClusterStatus): boolean {
  return (
    stateRanks[now.state] >= stateRanks[before.state] &&
    now.tolerates >= before.tolerates &&
    now.leader !== null
  );
}

/** A member that has applied this index counts as caught up. */
export function highestCommitIndex(status: ClusterStatus): number {
  return Math.max(0, ...status.nodes.map((node) => node.raft?.commit ?? 0));
}

/**
 * Describes why a node is not ready yet. Returns undefined for a running worker, and for a member
 * that leads or follows and has applied `targetIndex`.
 */
export function describeLag(
  status: ClusterStatus,
  name: string,
  targetIndex: number,
): string | undefined {
  const node = status.nodes.find((candidate) => candidate.name === name);
  const leader = leaderOf(status.nodes);
  if (node === undefined) return 'no longer exists';
  if (node.state !== 'running') return `is ${node.state}`;
  if (!isCentral(node)) return undefined;
  const { raft } = node;
  if (raft === null) return node.slowToAnswer === true ? 'is slow to respond' : 'is not responding';
  if (leader === undefined) return 'has no leader';
  if (raft.role === 'candidate' || raft.term !== leader.raft?.term) {
    return `is not following ${leader.name}`;
  }
  if (node.waitsForQuorum === true) return 'is not serving clients yet';
  return raft.applied >= targetIndex
    ? undefined
    : `has applied the log only up to index ${raft.applied} of ${targetIndex}`;
}

/** If members other than `name` are slow to respond, the cause is probably load on the host, and not the change. */
export function isHostBusy({ nodes }: ClusterStatus, name: string): boolean {
  return nodes.some((node) => node.name !== name && node.slowToAnswer === true);
}

export function describeDegradation(before: ClusterStatus, now: ClusterStatus): string {
  if (now.leader === null) return 'there is no leader';
  const beforeText = `${before.state}, can lose ${before.tolerates}`;
  return `the cluster is ${now.state}, can lose ${now.tolerates} (it was ${beforeText})`;
}
