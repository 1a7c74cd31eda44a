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
import type { Marker } from './record.js';
import type { Reserve } from './reserve.js';
import {
  createSnapshotFile,
  parseSnapshotName,
  readSnapshotFile,
  snapshotName,
} from './snapshots.js';
import type { Wal } from './wal.js';
import { levelOfSnapshot } from './entry-level.js';
import { hasSections } from './state-snapshot.js';

export type FileStorageOptions = {
  readonly fs: DiskFs;
  readonly wal: Wal;
  readonly snapFolder: string;
  readonly identity: Identity;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The number of files to keep. 0 keeps all of them. */
  readonly maxSnapshots: number;
  readonly maxWals: number;
  /** The committed snapshots, as recorded in the WAL. */
  readonly markers: readonly Marker[];
  readonly reserve: Reserve;
  readonly release: () => void;
  readonly metrics?: StorageMetrics | undefined;
};

/** Always keep two snapshots, so that there is a fallback if the newest one is corrupt. */
const snapshotsMin = 2;
const spaceLookMs = 1_000;

export class FileStorage implements Storage {
  readonly #options: FileStorageOptions;
  readonly #timer: Timer;
  readonly #listeners: ((state: 'full' | 'ok') => void)[] = [];
  readonly #failureListeners: ((error: unknown) => void)[] = [];
  /** File names of the committed snapshots. Only these can serve as a fallback. */
  readonly #marked: Set<string>;
  /** The format level needed to read each snapshot that this process wrote, by file name. */
  readonly #levels = new Map<string, number>();
  #space: 'full' | 'ok' = 'ok';
  #filling: Promise<unknown> | undefined;
  #failure: unknown;
  #tokens = 0;

  constructor(options: FileStorageOptions) {
    this.#options = options;
    this.#marked = new Set(options.markers.map(snapshotName));
    const look = (): void => this.#look();
    this.#timer = options.clock.every(spaceLookMs, look, { background: true });
  }

  get stats(): StorageStats {
    return this.#options.wal.stats;
  }

  async save(batch: SaveBatch): Promise<void> {
    const { installed } = batch;
    if (installed === undefined) return this.#options.wal.save(batch);
    const name = snapshotName(installed);
    await this.#options.wal.save(batch, this.#levels.get(name));
    this.#marked.add(name);
  }

  async createSnapshot(meta: SnapshotMeta): Promise<SnapshotWriter> {
    const { fs, snapFolder: folder, identity, clock, metrics } = this.#options;
    this.#tokens += 1;
    const startedAt = clock.now();
    const token = String(this.#tokens);
    const timing = { clock, fsyncs: metrics?.snapshotFsyncs };
    const writer = await createSnapshotFile({ fs, folder, identity, meta, token, timing });
    let isFirst = true;
    return {
      ...writer,
      write: (chunk) => {
        if (isFirst)
          this.#levels.set(snapshotName(meta), levelOfSnapshot(meta, hasSections(chunk)));
        isFirst = false;
        return writer.write(chunk);
      },
      async finish() {
        await writer.finish();
        metrics?.snapshotSaves.add(clock.now() - startedAt);
      },
    };
  }

  async commitSnapshot(meta: SnapshotMeta): Promise<void> {
    await this.#options.wal.mark({ index: meta.index, term: meta.term });
    this.#marked.add(snapshotName(meta));
    await this.#purge();
  }

  async *readSnapshot(meta: SnapshotMeta): AsyncIterable<Uint8Array> {
    const { fs, snapFolder, identity } = this.#options;
    const path = join(snapFolder, snapshotName(meta));
    for await (const part of readSnapshotFile(fs, path, identity)) {
      if ('chunk' in part) yield part.chunk;
    }
  }

  onSpace(listener: (state: 'full' | 'ok') => void): void {
    this.#listeners.push(listener);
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
    for (const listener of this.#listeners) listener(state);
    if (state === 'ok') this.#fillReserve();
  }

  /** Fills the reserve in the background, so the member can serve before the reserve exists. */
  #fillReserve(): void {
    this.#filling = this.#options.reserve.fill();
  }

  #look(): void {
    if (this.#filling === undefined) this.#fillReserve();
    void this.#options.wal.lookForSpace().catch(() => undefined);
  }

  async close(): Promise<void> {
    this.#timer.cancel();
    await this.#filling;
    await this.#options.wal.close();
    this.#options.release();
  }

  /**
   * Removes obsolete snapshots, and the segments whose entries are covered by the fallback
   * snapshot. Snapshot files without a WAL marker (received but never installed) do not count as
   * fallbacks.
   */
  async #purge(): Promise<void> {
    const { fs, snapFolder, maxSnapshots, maxWals, wal, logger } = this.#options;
    const files = (await fs.list(snapFolder)).flatMap((name) => {
      const parsed = parseSnapshotName(name);
      return parsed === undefined ? [] : [{ name, index: parsed.index }];
    });
    const marked = files
      .filter(({ name }) => this.#marked.has(name))
      .sort((a, b) => b.index - a.index);
    const [newest = { index: 0 }, fallback] = marked;
    const useless = files.filter(
      ({ name, index }) => !this.#marked.has(name) && index < newest.index,
    );
    const keep = Math.max(snapshotsMin, maxSnapshots);
    const surplus = maxSnapshots === 0 ? [] : [...marked.slice(keep), ...useless];
    for (const { name } of surplus) await fs.remove(join(snapFolder, name));
    if (fallback === undefined || maxWals === 0) return;
    await wal.dropBefore(fallback.index + 1, maxWals);
    logger.debug('purged old snapshots', { snapshots: surplus.length });
  }
}
