// Tests the Raft status and counters that a member reports at /debug/vars and /metrics.
import type { Status } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { collectCounters, formatRaftStatus } from '../../src/member/server-views.js';

const leaderless: Status = {
  id: 'a1',
  role: 'preCandidate',
  term: 3,
  vote: undefined,
  leader: undefined,
  commit: 7,
  applied: 6,
  firstIndex: 5,
  lastIndex: 9,
  stableIndex: 8,
  voters: ['a1', 'b2'],
  learners: ['c3'],
  progress: new Map(),
  transferee: undefined,
  pendingChange: undefined,
};
const leader: Status = {
  ...leaderless,
  role: 'leader',
  vote: 'a1',
  leader: 'a1',
  progress: new Map([
    ['b2', { match: 8, next: 9, state: 'replicate', inflight: 0, recentlyActive: true }],
  ]),
};

describe('formatRaftStatus', () => {
  const common = { id: 'a1', term: 3, commit: 7 };

  it.each([
    [
      'a leader',
      leader,
      {
        vote: 'a1',
        lead: 'a1',
        raftState: 'StateLeader',
        progress: { b2: { match: 8, next: 9, state: 'ProgressReplicate' } },
      },
    ],
    [
      'a member without a leader',
      leaderless,
      { vote: '0', lead: '0', raftState: 'StatePreCandidate', progress: {} },
    ],
    [
      'a learner',
      { ...leaderless, id: 'c3', role: 'follower' as const },
      {
        id: 'c3',
        vote: '0',
        lead: '0',
        raftState: 'StateFollower',
        learner: true,
        progress: {},
      },
    ],
  ])('formats the status of %s with etcd’s field names', (_label, status, expected) => {
    expect(formatRaftStatus(status)).toEqual({ ...common, ...expected });
  });
});

describe('collectCounters', () => {
  it('reports Raft, proposal and disk metrics', () => {
    const state = {
      leaderChanges: 2,
      pendingProposals: 4,
      isRestoring: true,
      disk: { fsyncs: 11, lastSavedIndex: 8, lastFsyncMs: 1 },
    };
    const common = {
      etcd_server_leader_changes_seen_total: 2,
      etcd_server_proposals_committed_total: 7,
      etcd_server_proposals_applied_total: 6,
      etcd_server_proposals_pending: 4,
      etcd_server_pending_proposal_total: 4,
      etcd_server_snapshot_apply_in_progress_total: 1,
      etcd_wal_last_index_saved: 8,
      corral_raft_log_entries: 5,
      corral_wal_fsyncs_total: 11,
    };

    const counters = [leader, leaderless].map((status) =>
      Object.fromEntries(collectCounters({ ...state, status })),
    );

    expect(counters).toEqual([
      { ...common, etcd_server_has_leader: 1, etcd_server_is_leader: 1 },
      { ...common, etcd_server_has_leader: 0, etcd_server_is_leader: 0 },
    ]);
  });
});
