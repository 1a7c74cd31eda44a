// Whether a cluster, and a node in it, is as well as it was. Pure.
import { leaderOf } from '../../model/status/status.js';
import type { ClusterStatus } from '../../model/status/status.js';

/** There is a leader to measure others by. */
export function isJudgeable(status: ClusterStatus): boolean {
  return status.state !== 'no-quorum' && status.state !== 'stopped';
}

const ranks = { healthy: 3, degraded: 2, 'no-quorum': 1, stopped: 0 };

/** As many can be lost as before, and somebody leads. */
export function isAsWell(before: ClusterStatus, now: ClusterStatus): boolean {
  return (
    ranks[now.state] >= ranks[before.state] &&
    now.tolerates >= before.tolerates &&
    now.leader !== null
  );
}

/** A member that has applied this much counts as caught up: all that is committed now. */
export function committedIn(status: ClusterStatus): number {
  return Math.max(0, ...status.nodes.map((node) => node.raft?.commit ?? 0));
}

/** Why a central node is no full member yet; undefined when it follows or leads, and has applied `mark`. */
export function lagOf(status: ClusterStatus, name: string, mark: number): string | undefined {
  const node = status.nodes.find((one) => one.name === name);
  const leader = leaderOf(status.nodes);
  if (node === undefined) return 'no longer exists';
  if (node.state !== 'running') return `is ${node.state}`;
  if (node.role !== 'central') return undefined;
  const { raft } = node;
  if (raft === null) return node.slowToAnswer === true ? 'is slow to respond' : 'is not responding';
  if (leader === undefined) return 'has no leader';
  if (raft.role === 'candidate' || raft.term !== leader.raft?.term) {
    return `is not following ${leader.name}`;
  }
  if (node.waitsForQuorum === true) return 'is not serving clients yet';
  return raft.applied >= mark
    ? undefined
    : `has applied the log only up to index ${raft.applied} of ${mark}`;
}

/** Another member is slow to answer, too: then it is the machine, and not what one of them runs. */
export function isBusy({ nodes }: ClusterStatus, name: string): boolean {
  return nodes.some((node) => node.name !== name && node.slowToAnswer === true);
}

/** Tells in a few words how the cluster has become worse. */
export function describeLoss(before: ClusterStatus, now: ClusterStatus): string {
  if (now.leader === null) return 'there is no leader';
  const was = `${before.state}, can lose ${before.tolerates}`;
  return `the cluster is ${now.state}, can lose ${now.tolerates} (it was ${was})`;
}
