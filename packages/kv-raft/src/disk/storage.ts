// The interface through which a member persists its Raft state. `FileStorage` is the real
// implementation, and tests and the simulator use an in-memory one. Asynchronous operations
// complete in call order.
import type { Counter, DurationHistogram } from '@corral/kit';
import type { Entry, HardState, NodeId, SnapshotMeta } from '@corral/raft';

/** How many log entries before a snapshot are retained for slightly lagging followers by default, as in etcd. */
export const catchUpEntries = 5_000;
/** Size limit for the retained entries, since a single entry can be a MiB. */
export const catchUpBytesMax = 32 * 1024 * 1024;

/** The cluster and member that own a data directory. IDs are hex without leading zeros, as etcd prints them. */
export type Identity = { readonly clusterId: string; readonly memberId: NodeId };

export type RecoveredState = {
  readonly identity: Identity;
  readonly hardState: HardState;
  readonly snapshot:
    | {
        readonly meta: SnapshotMeta;
        readonly chunks: Iterable<Uint8Array>;
        /** Total size of the chunks. If omitted, the snapshot is assumed to be small. */
        readonly bytes?: number;
      }
    | undefined;
  /** Contiguous entries, starting no later than the snapshot index + 1. */
  readonly entries: readonly Entry[];
};

/** A group commit, which is saved with a single durable write. */
export type SaveBatch = {
  /** Non-empty runs of contiguous entries. A later run may overwrite indexes of an earlier one. */
  readonly runs: readonly (readonly Entry[])[];
  /** The latest hard state. Always set if the batch has entries. */
  readonly hardState: HardState | undefined;
  /** A snapshot from the leader that this batch installs. Its file is already on disk. */
  readonly installed: SnapshotMeta | undefined;
};

/** Writes a local or received snapshot to disk. Call `write` for each chunk, then `finish` or `abandon`. */
export interface SnapshotWriter {
  write(chunk: Uint8Array): Promise<void>;
  /** Syncs and renames the file, then syncs the directory. Does not write the snapshot's WAL marker. */
  finish(): Promise<void>;
  abandon(): Promise<void>;
}

export interface Storage {
  /** Resolves when the batch is durable. Rejects with StorageFailure, after which the process must exit. */
  save(batch: SaveBatch): Promise<void>;
  createSnapshot(meta: SnapshotMeta): Promise<SnapshotWriter>;
  /**
   * Commits a finished local snapshot by writing its marker to the WAL. Older segments and
   * snapshots may then be purged.
   */
  commitSnapshot(meta: SnapshotMeta): Promise<void>;
  /** Reads a snapshot in chunks, to send it to a follower or to restore one that was just received. */
  readSnapshot(meta: SnapshotMeta): AsyncIterable<Uint8Array>;
  /**
   * Registers a listener for when the disk fills up or has space again. Writes should be rejected
   * while it is full. If the disk is already full, the listener is called immediately.
   */
  onSpace(listener: (state: 'full' | 'ok') => void): void;
  /**
   * Registers a listener for permanent disk failure, after which the process must exit. This can
   * happen with no save in progress, for example while preparing the next segment.
   */
  onFailure(listener: (error: unknown) => void): void;
  /**
   * Whether a durable write to the log is in progress. False while a save only waits for disk space
   * or for the next segment.
   */
  isSyncing?(): boolean;
  readonly stats: StorageStats;
  close(): Promise<void>;
}

export type StorageStats = {
  readonly fsyncs: number;
  readonly lastFsyncMs: number;
  readonly lastSavedIndex: number;
};

export type StorageMetrics = {
  readonly walFsyncs: DurationHistogram;
  readonly walBytes: Counter;
  readonly snapshotSaves: DurationHistogram;
  readonly snapshotFsyncs: DurationHistogram;
};
