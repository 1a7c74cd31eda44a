// Fixed limits of a member, which no flag changes.

/** A snapshot is due after this many bytes of entries, unless the last snapshot was larger. */
export const snapshotThresholdBytes = 64 * 1024 * 1024;
/** A state up to this size is snapshotted every `--snapshot-count` entries, however small the entries are. */
export const smallSnapshotBytes = 4 * 1024 * 1024;
/** The approximate memory that an entry uses in addition to its data. */
export const entryOverheadBytes = 200;
/** The maximum total size of pending proposals. */
export const pendingBytesMax = 128 * 1024 * 1024;

/**
 * The request timeout, which also applies while there is no leader. It matches etcd 2.3, so that a
 * request can outlast a slow start or an election.
 */
export function requestTimeoutMs(electionTimeoutMs: number): number {
  return 5_000 + 2 * electionTimeoutMs;
}
