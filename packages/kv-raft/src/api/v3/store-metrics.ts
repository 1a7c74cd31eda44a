// Metrics of the v3 store, under the names that etcd's dashboards and alerts use. Both the 3.4 and
// the 3.5 names are exported.
import { renderFamily } from '@corral/kit';
import { features } from '../../config/features.js';
import type { V3Member } from './calls/v3-member.js';
import type { WatchStats } from './calls/watches.js';

export function renderStoreMetrics(member: V3Member, watches: WatchStats): string[] {
  const { backend, counts, limits, databaseBytes, databaseBytesInUse, machine, times } = member;
  const { store } = machine;
  const gauges: Readonly<Record<string, number>> = {
    etcd_mvcc_db_total_size_in_bytes: databaseBytes,
    etcd_mvcc_db_total_size_in_use_in_bytes: databaseBytesInUse,
    etcd_debugging_mvcc_db_total_size_in_bytes: databaseBytes,
    // 0 means no limit.
    etcd_server_quota_backend_bytes: Number.isFinite(limits.storeBytes) ? limits.storeBytes : 0,
    etcd_server_is_learner: backend.isLearner ? 1 : 0,
    etcd_debugging_mvcc_keys_total: store.keys,
    etcd_debugging_mvcc_current_revision: store.revision,
    etcd_debugging_mvcc_compact_revision: store.compactRevision,
    etcd_debugging_mvcc_watch_stream_total: watches.streams,
    etcd_debugging_mvcc_watcher_total: watches.watchers,
    etcd_debugging_mvcc_slow_watcher_total: watches.slowWatchers,
    etcd_debugging_mvcc_pending_events_total: watches.pendingEvents,
    etcd_debugging_mvcc_total_put_size_in_bytes: store.putBytes,
    etcd_debugging_auth_revision: machine.auth.revision,
    etcd_disk_defrag_inflight: times.activeDefragmentations > 0 ? 1 : 0,
  };
  const counters: Readonly<Record<string, number>> = {
    ...withDebuggingAlias('put_total', counts.puts),
    ...withDebuggingAlias('range_total', counts.ranges),
    ...withDebuggingAlias('delete_total', counts.deletions),
    ...withDebuggingAlias('txn_total', counts.transactions),
    etcd_debugging_mvcc_events_total: counts.events,
    etcd_debugging_lease_granted_total: counts.leasesGranted,
    etcd_debugging_lease_renewed_total: counts.leasesRenewed,
    etcd_debugging_lease_revoked_total: counts.leasesRevoked,
    etcd_debugging_server_lease_expired_total: counts.leasesExpired,
  };
  return [
    ...Object.entries(gauges).flatMap(([name, value]) =>
      renderFamily(name, 'gauge', [['', value]]),
    ),
    ...Object.entries(counters).flatMap(([name, value]) =>
      renderFamily(name, 'counter', [['', value]]),
    ),
    ...times.render(),
  ];
}

/** Renders one gauge per feature gate. `enabled` holds the names of the enabled ones, as on the command line. */
export function renderFeatures(enabled: ReadonlySet<string>): string[] {
  const samples = features.map(({ name, stage }) => {
    const labels = `name="${name}",stage="${stage.toUpperCase()}"`;
    return [labels, enabled.has(name) ? 1 : 0] as const;
  });
  return renderFamily('etcd_server_feature_enabled', 'gauge', samples);
}

function withDebuggingAlias(name: string, value: number): Readonly<Record<string, number>> {
  return { [`etcd_mvcc_${name}`]: value, [`etcd_debugging_mvcc_${name}`]: value };
}
