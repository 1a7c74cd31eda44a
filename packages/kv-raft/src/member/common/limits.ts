// Fixed limits of a member, which no flag changes.

/** How many bytes of new log entries trigger a snapshot. `isSnapshotDue` raises this threshold for large states. */
export const snapshotThresholdBytes = 64 * 1024 * 1024;
/**
 * A state up to this size is cheap to save, so it gets a snapshot every `--snapshot-count` entries.
 * A larger state may wait longer.
 */
export const smallSnapshotBytes = 4 * 1024 * 1024;
/** The approximate memory that an entry uses in addition to its data. */
export const entryOverheadBytes = 200;
export const pendingBytesMax = 128 * 1024 * 1024;

/**
 * How long a request may wait, even while there is no leader. The value is etcd 2.3's, which is
 * long enough to outlast a slow start or an election.
 */
export function requestTimeoutMs(electionTimeoutMs: number): number {
  return 5_000 + 2 * electionTimeoutMs;
}
