// Takes snapshots of the replicated state without stalling the event loop. The state is frozen with
// copy-on-write and written chunk by chunk. The log is compacted only after the snapshot is
// durable.
import type { Clock, Logger } from '@corral/kit';
import type { RaftNode } from '@corral/raft';
import type { Applier } from '../state/applier.js';
import type { MemberMetrics } from '../common/member-metrics.js';
import { NoSpaceError } from '../../disk/errors.js';
import {
  entryOverheadBytes,
  smallSnapshotBytes,
  snapshotThresholdBytes,
} from '../common/limits.js';
import { catchUpBytesMax } from '../../disk/storage.js';
import type { SnapshotWriter, Storage } from '../../disk/storage.js';

type SnapshotterOptions = {
  readonly applier: Pick<
    Applier,
    'appliedIndex' | 'appliedBytes' | 'isBusy' | 'snapshotMeta' | 'beginSnapshot'
  >;
  readonly storage: Pick<Storage, 'createSnapshot' | 'commitSnapshot'>;
  readonly clock: Pick<Clock, 'now'>;
  readonly logger: Logger;
  readonly metrics?: Pick<MemberMetrics, 'snapshotMaking' | 'snapshotsInstalled'> | undefined;
  /** The number of applied entries that triggers a snapshot. */
  readonly snapshotCount: number;
  /** The maximum number of entries that the log retains after a snapshot. */
  readonly keptEntries: number;
  /** The Raft core, whose log is compacted once a snapshot is durable. */
  readonly core: Pick<RaftNode, 'compact' | 'tailStart'>;
  readonly onFailure: (error: unknown) => void;
};

/** Serializing a chunk of this size takes about a millisecond. */
const chunkBytes = 128 * 1024;

/**
 * Whether the `entries` and `bytes` applied since the last snapshot justify a new one. The
 * thresholds grow with the size of the last snapshot (`lastBytes`). Otherwise a large store would
 * spend more and more time on snapshots.
 */
export function isSnapshotDue(
  { entries, bytes, lastBytes }: { entries: number; bytes: number; lastBytes: number },
  snapshotCount: number,
): boolean {
  // Limit the data in the log to half the size of the state, because the log is kept in memory and
  // read at every start.
  if (bytes > Math.max(snapshotThresholdBytes, lastBytes / 2)) return true;
  // Also limit the log, including the overhead of each entry, to the full size of the state. This
  // limit applies to many small entries. It is higher because a snapshot of many small keys is
  // slower to take.
  if (bytes + entries * entryOverheadBytes > Math.max(snapshotThresholdBytes, lastBytes))
    return true;
  return entries > snapshotCount && (lastBytes <= smallSnapshotBytes || bytes > lastBytes / 2);
}

export class Snapshotter {
  readonly #options: SnapshotterOptions;
  #lastIndex: number;
  /**
   * The applied index when a snapshot last failed for lack of disk space. The next attempt waits
   * until enough entries have been applied after it.
   */
  #failedIndex = 0;
  #appliedBytesAtLastAttempt = 0;
  #lastBytes: number;
  #pendingSnapshot: Promise<void> | undefined;
  #isClosed = false;

  constructor(
    options: SnapshotterOptions,
    lastSnapshot: { readonly index: number; readonly bytes: number },
  ) {
    this.#options = options;
    this.#lastIndex = lastSnapshot.index;
    this.#lastBytes = lastSnapshot.bytes;
  }

  /** Called when a snapshot from the leader has been installed. */
  onInstalled(index: number, bytes: number): void {
    this.#lastIndex = index;
    this.#lastBytes = bytes;
    this.#options.metrics?.snapshotsInstalled.add();
  }

  /** Starts a snapshot if enough has been applied since the last one. */
  maybeStart(): void {
    const { applier, snapshotCount } = this.#options;
    if (this.#pendingSnapshot !== undefined || this.#isClosed || applier.isBusy) return;
    const baseIndex = Math.max(this.#lastIndex, this.#failedIndex);
    const bytes = applier.appliedBytes - this.#appliedBytesAtLastAttempt;
    const entries = applier.appliedIndex - baseIndex;
    if (!isSnapshotDue({ entries, bytes, lastBytes: this.#lastBytes }, snapshotCount)) return;
    this.#appliedBytesAtLastAttempt = applier.appliedBytes;
    this.#pendingSnapshot = this.#takeSnapshot()
      .catch((error: unknown) => this.#onError(error))
      .finally(() => {
        this.#pendingSnapshot = undefined;
      });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#pendingSnapshot;
  }

  async #takeSnapshot(): Promise<void> {
    const { applier, storage, clock, logger, metrics, core, keptEntries } = this.#options;
    const meta = applier.snapshotMeta;
    const source = applier.beginSnapshot();
    let writer: SnapshotWriter | undefined;
    let bytes = 0;
    let serializationMs = 0;
    const nextChunk = (): Uint8Array | undefined => {
      const startedAt = clock.now();
      const chunk = source.next(chunkBytes);
      serializationMs += clock.now() - startedAt;
      return chunk;
    };
    try {
      writer = await storage.createSnapshot(meta);
      let chunk = nextChunk();
      while (chunk !== undefined) {
        if (this.#isClosed) {
          source.cancel();
          await writer.abandon();
          return;
        }
        await writer.write(chunk);
        bytes += chunk.length;
        chunk = nextChunk();
      }
      metrics?.snapshotMaking.add(serializationMs);
      await writer.finish();
    } catch (error) {
      source.cancel();
      await writer?.abandon().catch(() => undefined);
      throw error;
    }
    if (meta.index <= this.#lastIndex) return;
    await storage.commitSnapshot(meta);
    this.#lastIndex = meta.index;
    this.#lastBytes = bytes;
    core.compact(meta, core.tailStart(meta.index, keptEntries, catchUpBytesMax));
    logger.info('saved snapshot', { index: meta.index, term: meta.term });
  }

  /**
   * Handles a failed snapshot. A full disk only postpones it, and the log keeps growing. Any other
   * error is fatal.
   */
  #onError(error: unknown): void {
    const { applier, logger, onFailure } = this.#options;
    if (!(error instanceof NoSpaceError)) {
      onFailure(error);
      return;
    }
    this.#failedIndex = applier.appliedIndex;
    logger.warn('no space for a snapshot; the log keeps its entries', { index: this.#failedIndex });
  }
}
