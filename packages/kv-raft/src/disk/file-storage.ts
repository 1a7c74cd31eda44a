// Implements `Storage` on top of the WAL and snapshot files, and purges the files that are no
// longer needed.
import { join } from 'node:path';
import type { Clock, Logger, Timer } from '@corral/kit';
import type { SnapshotMeta } from '@corral/raft';
import type {
  Identity,
  SaveBatch,
  SnapshotWriter,
  Storage,
  StorageStats,
  StorageMetrics,
} from './storage.js';
import type { DiskFs } from './disk-fs.js';
import type { SnapshotMarker } from './record.js';
import type { ReserveFile } from './reserve.js';
import {
  createSnapshotFile,
  parseSnapshotName,
  readSnapshotFile,
  snapshotName,
} from './snapshot-file.js';
import type { Wal } from './wal.js';
import { requiredLevelForSnapshot } from './format-level.js';
import { hasExtraSections } from './state-snapshot.js';

type FileStorageOptions = {
  readonly fs: DiskFs;
  readonly wal: Wal;
  readonly snapDir: string;
  readonly identity: Identity;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The number of snapshot files to keep (0 = all). */
  readonly maxSnapshots: number;
  /** The number of WAL segments to keep (0 = all). */
  readonly maxWals: number;
  /** The committed snapshots, as recorded in the WAL. */
  readonly markers: readonly SnapshotMarker[];
  readonly reserve: ReserveFile;
  readonly release: () => void;
  readonly metrics?: StorageMetrics | undefined;
};

/** Always keep two snapshots, so that there is a fallback if the newest one is corrupt. */
const snapshotsMin = 2;
const spacePollIntervalMs = 1_000;

export class FileStorage implements Storage {
  readonly #options: FileStorageOptions;
  readonly #timer: Timer;
  readonly #spaceListeners: ((state: 'full' | 'ok') => void)[] = [];
  readonly #failureListeners: ((error: unknown) => void)[] = [];
  /** File names of the snapshots that the WAL records as committed. Recovery can only use these. */
  readonly #committedSnapshots: Set<string>;
  /** The format level needed to read each snapshot that this process wrote, by file name. */
  readonly #snapshotLevels = new Map<string, number>();
  #space: 'full' | 'ok' = 'ok';
  #reserveFill: Promise<unknown> | undefined;
  #failure: unknown;
  #snapshotCounter = 0;

  constructor(options: FileStorageOptions) {
    this.#options = options;
    this.#committedSnapshots = new Set(options.markers.map(snapshotName));
    const pollSpace = (): void => this.#pollSpace();
    this.#timer = options.clock.every(spacePollIntervalMs, pollSpace, { background: true });
  }

  get stats(): StorageStats {
    return this.#options.wal.stats;
  }

  isSyncing(): boolean {
    return this.#options.wal.isSyncing;
  }

  async save(batch: SaveBatch): Promise<void> {
    const { installed } = batch;
    if (installed === undefined) return this.#options.wal.save(batch);
    const name = snapshotName(installed);
    await this.#options.wal.save(batch, this.#snapshotLevels.get(name));
    this.#committedSnapshots.add(name);
  }

  async createSnapshot(meta: SnapshotMeta): Promise<SnapshotWriter> {
    const { fs, snapDir: dir, identity, clock, metrics } = this.#options;
    this.#snapshotCounter += 1;
    const startedAt = clock.now();
    const token = String(this.#snapshotCounter);
    const timing = { clock, fsyncs: metrics?.snapshotFsyncs };
    const writer = await createSnapshotFile({ fs, dir, identity, meta, token, timing });
    let isFirstChunk = true;
    return {
      ...writer,
      write: (chunk) => {
        if (isFirstChunk)
          this.#snapshotLevels.set(
            snapshotName(meta),
            requiredLevelForSnapshot(meta, hasExtraSections(chunk)),
          );
        isFirstChunk = false;
        return writer.write(chunk);
      },
      async finish() {
        await writer.finish();
        metrics?.snapshotSaves.add(clock.now() - startedAt);
      },
    };
  }

  async commitSnapshot(meta: SnapshotMeta): Promise<void> {
    await this.#options.wal.markSnapshot({ index: meta.index, term: meta.term });
    this.#committedSnapshots.add(snapshotName(meta));
    await this.#purge();
  }

  async *readSnapshot(meta: SnapshotMeta): AsyncIterable<Uint8Array> {
    const { fs, snapDir, identity } = this.#options;
    const path = join(snapDir, snapshotName(meta));
    for await (const item of readSnapshotFile(fs, path, identity)) {
      if ('chunk' in item) yield item.chunk;
    }
  }

  onSpace(listener: (state: 'full' | 'ok') => void): void {
    this.#spaceListeners.push(listener);
    if (this.#space === 'full') listener('full');
  }

  onFailure(listener: (error: unknown) => void): void {
    this.#failureListeners.push(listener);
    if (this.#failure !== undefined) listener(this.#failure);
  }

  /** Called by the WAL when it fails permanently. */
  reportFailure(error: unknown): void {
    this.#failure = error;
    for (const listener of this.#failureListeners) listener(error);
  }

  /** Called by the WAL when it runs out of space for its next segment, and when space is available again. */
  reportSpace(state: 'full' | 'ok'): void {
    this.#space = state;
    for (const listener of this.#spaceListeners) listener(state);
    if (state === 'ok') this.#fillReserve();
  }

  /** Creates the reserve file in the background, so that it does not delay serving requests. */
  #fillReserve(): void {
    this.#reserveFill = this.#options.reserve.fill();
  }

  #pollSpace(): void {
    if (this.#reserveFill === undefined) this.#fillReserve();
    void this.#options.wal.checkSpace().catch(() => undefined);
  }

  async close(): Promise<void> {
    this.#timer.cancel();
    await this.#reserveFill;
    await this.#options.wal.close();
    this.#options.release();
  }

  /**
   * Removes obsolete snapshots and WAL segments. The second-newest committed snapshot is the
   * fallback for recovery, so only the segments that it covers are removed. Snapshots that were
   * received but never installed do not count as committed.
   */
  async #purge(): Promise<void> {
    const { fs, snapDir, maxSnapshots, maxWals, wal, logger } = this.#options;
    const files = (await fs.list(snapDir)).flatMap((name) => {
      const parsed = parseSnapshotName(name);
      return parsed === undefined ? [] : [{ name, index: parsed.index }];
    });
    const committed = files
      .filter(({ name }) => this.#committedSnapshots.has(name))
      .sort((a, b) => b.index - a.index);
    const [newest = { index: 0 }, fallback] = committed;
    const abandoned = files.filter(
      ({ name, index }) => !this.#committedSnapshots.has(name) && index < newest.index,
    );
    const keepCount = Math.max(snapshotsMin, maxSnapshots);
    const obsolete = maxSnapshots === 0 ? [] : [...committed.slice(keepCount), ...abandoned];
    for (const { name } of obsolete) await fs.remove(join(snapDir, name));
    if (fallback === undefined || maxWals === 0) return;
    await wal.removeSegmentsBefore(fallback.index + 1, maxWals);
    logger.debug('purged old snapshots', { snapshots: obsolete.length });
  }
}
