// Metrics of the v3 store, under the names that etcd's dashboards and alerts use. Both the 3.4 and
// the 3.5 names are exported.
import { renderMetricFamily } from '@corral/kit';
import { features } from '../../config/features.js';
import type { V3Member } from './calls/v3-member.js';
import type { WatchStats } from './calls/watches.js';

export function renderStoreMetrics(member: V3Member, watches: WatchStats): string[] {
  const { backend, counters, limits, databaseBytes, databaseBytesInUse, machine, durations } =
    member;
  const { store } = machine;
  const gaugeValues: Readonly<Record<string, number>> = {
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
    etcd_disk_defrag_inflight: durations.activeDefragmentations > 0 ? 1 : 0,
  };
  const counterValues: Readonly<Record<string, number>> = {
    ...withDebuggingAlias('put_total', counters.puts),
    ...withDebuggingAlias('range_total', counters.ranges),
    ...withDebuggingAlias('delete_total', counters.deletions),
    ...withDebuggingAlias('txn_total', counters.transactions),
    etcd_debugging_mvcc_events_total: counters.events,
    etcd_debugging_lease_granted_total: counters.leasesGranted,
    etcd_debugging_lease_renewed_total: counters.leasesRenewed,
    etcd_debugging_lease_revoked_total: counters.leasesRevoked,
    etcd_debugging_server_lease_expired_total: counters.leasesExpired,
  };
  return [
    ...Object.entries(gaugeValues).flatMap(([name, value]) =>
      renderMetricFamily(name, 'gauge', [['', value]]),
    ),
    ...Object.entries(counterValues).flatMap(([name, value]) =>
      renderMetricFamily(name, 'counter', [['', value]]),
    ),
    ...durations.render(),
  ];
}

/** Renders one gauge per feature gate. `enabled` holds the names of the enabled ones, as on the command line. */
export function renderFeatures(enabled: ReadonlySet<string>): string[] {
  const samples = features.map(({ name, stage }) => {
    const labels = `name="${name}",stage="${stage.toUpperCase()}"`;
    return [labels, enabled.has(name) ? 1 : 0] as const;
  });
  return renderMetricFamily('etcd_server_feature_enabled', 'gauge', samples);
}

function withDebuggingAlias(name: string, value: number): Readonly<Record<string, number>> {
  return { [`etcd_mvcc_${name}`]: value, [`etcd_debugging_mvcc_${name}`]: value };
}
