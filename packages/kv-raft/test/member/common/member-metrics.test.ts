// Tests that a member's metrics have etcd's names, and an initial value wherever etcd has one.
import { expect, it } from 'vitest';
import { MemberMetrics } from '../../../src/member/common/member-metrics.js';

const slowBounds = ['0.001', '8.192'];
const fastBounds = ['0.0005', '2.048'];
const families = {
  etcd_wal_fsync_durations_seconds: slowBounds,
  etcd_disk_wal_fsync_duration_seconds: slowBounds,
  etcd_disk_wal_write_bytes_total: '0',
  etcd_snapshot_save_total_durations_seconds: slowBounds,
  etcd_debugging_snap_save_total_duration_seconds: slowBounds,
  etcd_snap_fsync_duration_seconds: slowBounds,
  etcd_debugging_snap_save_marshalling_duration_seconds: slowBounds,
  etcd_network_snapshot_receive_success: undefined,
  etcd_server_proposal_durations_seconds: slowBounds,
  etcd_server_proposal_failed_total: '0',
  etcd_server_proposals_failed_total: '0',
  etcd_server_read_indexes_failed_total: '0',
  etcd_server_slow_read_indexes_total: '0',
  etcd_server_heartbeat_send_failures_total: '0',
  etcd_server_learner_promote_successes: '0',
  etcd_rafthttp_message_sent_latency_seconds: fastBounds,
  etcd_rafthttp_message_sent_failed_total: undefined,
  etcd_network_peer_sent_failures_total: undefined,
  etcd_network_peer_sent_bytes_total: undefined,
  etcd_network_peer_received_bytes_total: undefined,
};

it("renders each metric with etcd's names, initial value and bucket range", () => {
  const metrics = new MemberMetrics();
  const { walFsyncs, snapshotSaves, proposals, messagesSent } = metrics;
  for (const durations of [walFsyncs, snapshotSaves, proposals, messagesSent]) durations.add(3);

  const lines = metrics.render();

  const names = lines.flatMap((line) => /^# TYPE (\S+)/.exec(line)?.[1] ?? []);
  const rendered = names.map((name) => {
    const bounds = lines.flatMap((line) =>
      line.startsWith(`${name}_bucket`) ? (/le="([\d.]+)"/.exec(line)?.[1] ?? []) : [],
    );
    const value = lines.find((line) => line.startsWith(`${name} `))?.split(' ')[1];
    return [name, bounds.length === 0 ? value : [bounds[0], bounds.at(-1)]];
  });
  expect(rendered).toEqual(Object.entries(families));
});
