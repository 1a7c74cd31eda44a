// Pure functions that format a member's state for the HTTP handlers: the Raft status, counters, and
// /v2/stats/self.
import type { Status } from '@corral/raft';
import type { SelfStats } from './common/backend.js';
import type { RaftStats } from './raft/raft-stats.js';
import type { Storage } from '../disk/storage.js';

const capitalize = (word: string): string => word.slice(0, 1).toUpperCase() + word.slice(1);

/** The `raft.status` variable of `/debug/vars`, with etcd's field names. */
export function formatRaftStatus(status: Status): Readonly<Record<string, unknown>> {
  const progress = Object.fromEntries(
    [...status.progress].map(([id, { match, next, state }]) => [
      id,
      { match, next, state: `Progress${capitalize(state)}` },
    ]),
  );
  return {
    id: status.id,
    term: status.term,
    vote: status.vote ?? '0',
    commit: status.commit,
    lead: status.leader ?? '0',
    raftState: `State${capitalize(status.role)}`,
    // Omit the field for voters, so that their output matches etcd 2.3.
    ...(status.learners.includes(status.id) ? { learner: true } : {}),
    progress,
  };
}

/** Gauges and counters under etcd's metric names. Corral's own metrics start with `corral_`. */
export function collectCounters(state: {
  readonly status: Status;
  readonly leaderChanges: number;
  readonly pendingProposals: number;
  readonly isRestoring: boolean;
  readonly disk: Storage['stats'];
}): ReadonlyMap<string, number> {
  const { status, leaderChanges, pendingProposals, isRestoring, disk } = state;
  return new Map([
    ['etcd_server_has_leader', status.leader === undefined ? 0 : 1],
    ['etcd_server_is_leader', status.role === 'leader' ? 1 : 0],
    ['etcd_server_leader_changes_seen_total', leaderChanges],
    ['etcd_server_proposals_committed_total', status.commit],
    ['etcd_server_proposals_applied_total', status.applied],
    ['etcd_server_proposals_pending', pendingProposals],
    ['etcd_server_pending_proposal_total', pendingProposals],
    ['etcd_server_snapshot_apply_in_progress_total', isRestoring ? 1 : 0],
    ['etcd_wal_last_index_saved', disk.lastSavedIndex],
    ['corral_raft_log_entries', status.lastIndex - status.firstIndex + 1],
    ['corral_wal_fsyncs_total', disk.fsyncs],
  ]);
}

/** The data of `/v2/stats/self`. Times are wall-clock milliseconds, and rates are per second. */
export function buildSelfStats(
  identity: Pick<SelfStats, 'name' | 'id' | 'startTime' | 'leaderSince'>,
  stats: RaftStats,
): SelfStats {
  const sent = stats.sent.rates();
  const received = stats.received.rates();
  return {
    ...identity,
    recvAppendRequestCnt: stats.received.count,
    sendAppendRequestCnt: stats.sent.count,
    recvPkgRate: received.messages,
    recvBandwidthRate: received.bytes,
    sendPkgRate: sent.messages,
    sendBandwidthRate: sent.bytes,
  };
}
