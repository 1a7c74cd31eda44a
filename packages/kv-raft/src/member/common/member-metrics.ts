// The counters and histograms that a member serves at /metrics. They have the names of etcd 2.3,
// and also those of etcd 3.4 where it has an equivalent. (etcd 2.3 documentation, metrics.md)
import { Counter, DurationHistogram, exponentialBuckets } from '@corral/kit';

/** 1 ms to 8 s, for disk operations and proposals. */
const slowBuckets = exponentialBuckets(0.001, 14);
/** 0.5 ms to 2 s, for peer messages. */
const fastBuckets = exponentialBuckets(0.0005, 13);

export class MemberMetrics {
  readonly walFsyncs = new DurationHistogram(
    slowBuckets,
    'etcd_wal_fsync_durations_seconds',
    'etcd_disk_wal_fsync_duration_seconds',
  ).fromZero();
  readonly walBytes = new Counter('etcd_disk_wal_write_bytes_total').fromZero();
  /**
   * Time to save a local or received snapshot, from writing the first byte until the file is
   * durable under its final name.
   */
  readonly snapshotSaves = new DurationHistogram(
    slowBuckets,
    'etcd_snapshot_save_total_durations_seconds',
    'etcd_debugging_snap_save_total_duration_seconds',
  ).fromZero();
  readonly snapshotFsyncs = new DurationHistogram(
    slowBuckets,
    'etcd_snap_fsync_duration_seconds',
  ).fromZero();
  /** Time spent serializing the state for a local snapshot. */
  readonly snapshotMaking = new DurationHistogram(
    slowBuckets,
    'etcd_debugging_snap_save_marshalling_duration_seconds',
  ).fromZero();
  /** Snapshots that this member received from a leader and installed. */
  readonly snapshotsInstalled = new Counter('etcd_network_snapshot_receive_success');
  /** Time from a request until it is applied on this member. */
  readonly proposals = new DurationHistogram(
    slowBuckets,
    'etcd_server_proposal_durations_seconds',
  ).fromZero();
  /** Proposals that were rejected or got no response. A proposal that timed out may still be applied. */
  readonly proposalsFailed = new Counter(
    'etcd_server_proposal_failed_total',
    'etcd_server_proposals_failed_total',
  ).fromZero();
  /** ReadIndex requests that failed because the leader was lost. */
  readonly readsFailed = new Counter('etcd_server_read_indexes_failed_total').fromZero();
  /** ReadIndex requests that timed out, or that were retried and got more than one response. */
  readonly readsSlow = new Counter('etcd_server_slow_read_indexes_total').fromZero();
  /** Heartbeats that the leader sent more than two intervals after the previous one. */
  readonly heartbeatsLate = new Counter('etcd_server_heartbeat_send_failures_total').fromZero();
  /** Learners promoted while this member was the leader. */
  readonly promotions = new Counter('etcd_server_learner_promote_successes').fromZero();
  readonly messagesSent = new DurationHistogram(
    fastBuckets,
    'etcd_rafthttp_message_sent_latency_seconds',
  );
  readonly messagesFailed = new Counter('etcd_rafthttp_message_sent_failed_total');
  readonly peerFailures = new Counter('etcd_network_peer_sent_failures_total');
  readonly peerBytesSent = new Counter('etcd_network_peer_sent_bytes_total');
  readonly peerBytesReceived = new Counter('etcd_network_peer_received_bytes_total');

  render(): string[] {
    return [
      this.walFsyncs,
      this.walBytes,
      this.snapshotSaves,
      this.snapshotFsyncs,
      this.snapshotMaking,
      this.snapshotsInstalled,
      this.proposals,
      this.proposalsFailed,
      this.readsFailed,
      this.readsSlow,
      this.heartbeatsLate,
      this.promotions,
      this.messagesSent,
      this.messagesFailed,
      this.peerFailures,
      this.peerBytesSent,
      this.peerBytesReceived,
    ].flatMap((metric) => metric.render());
  }
}
