// The write side of the WAL. Performs one durable write at a time, in the order requested. A write
// that runs out of space is retried, and any other failure is permanent.
import { join } from 'node:path';
import { SerialQueue, errorMessage } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { HardState } from '@corral/raft';
import type { Identity, SaveBatch, StorageStats, StorageMetrics } from './storage.js';
import type { DiskFile, DiskFs } from './disk-fs.js';
import { NoSpaceError, StorageFailure } from './errors.js';
import type { LogEndMarker } from './log-end-marker.js';
import { encodeBatch, encodeMarker, encodeRecord, recordType } from './record.js';
import type { EncodedRecord, SnapshotMarker } from './record.js';
import type { SegmentInfo } from './replay.js';
import type { ReserveFile } from './reserve.js';
import { SegmentPreallocator, encodeSegmentHeader, segmentName } from './segment.js';
import { requiredLevelForEntries } from './format-level.js';
import { SpaceManager } from './space-manager.js';
import type { FullDiskPolicy } from './space-manager.js';

export type WalOptions = {
  readonly fs: DiskFs;
  readonly dir: string;
  readonly identity: Identity;
  readonly format: number;
  /** Awaited before writing the first segment in a newer format, which older versions cannot read. */
  readonly beforeFormatUpgrade: () => Promise<void>;
  readonly clock: Clock;
  readonly segmentBytes: number;
  /** The last segment, opened for durable writes. */
  readonly file: DiskFile;
  readonly fileBytes: number;
  readonly segments: readonly SegmentInfo[];
  readonly tail: { readonly offset: number; readonly sequence: number; readonly crc: number };
  readonly lastIndex: number;
  /** The latest hard state in the log. It is repeated at the start of each new segment. */
  readonly hardState: HardState | undefined;
  /** The committed snapshots. The latest ones are repeated at the start of each new segment. */
  readonly markers: readonly SnapshotMarker[];
  readonly logEndMarker: LogEndMarker;
  readonly reserve: ReserveFile;
  /** The size of the reserve file. On a full disk, an emergency segment can be at most this large. */
  readonly reserveBytes: number;
  readonly onSpace: (state: 'full' | 'ok') => void;
  /** Called when the WAL fails permanently, even if no save is in progress. */
  readonly onFailure: (failure: StorageFailure) => void;
  readonly metrics?: StorageMetrics | undefined;
  /** Throws if another process now holds the log directory. */
  readonly confirmHeld?: (() => void) | undefined;
};

/** How many snapshot markers each new segment repeats. Recovery does not rely on older snapshots. */
const retainedMarkersMax = 8;
/** The smallest segment that is worth creating. */
const segmentBytesMin = 64 * 1024;

export class Wal {
  readonly #options: WalOptions;
  readonly #preallocator: SegmentPreallocator;
  readonly #spaceManager: SpaceManager;
  #file: DiskFile;
  #format: number;
  /** The preallocated size of the current segment. */
  #capacity: number;
  #hardState: HardState | undefined;
  #recentMarkers: readonly SnapshotMarker[];
  /** Whether anything was written since the log was opened. If so, a clean shutdown appends a closing record. */
  #hasWritten = false;
  #segments: SegmentInfo[];
  #offset: number;
  #sequence: number;
  #crc: number;
  #lastIndex: number;
  readonly #writes = new SerialQueue();
  #failure: StorageFailure | undefined;
  #isSyncing = false;
  #fsyncs = 0;
  #lastFsyncMs = 0;

  constructor(options: WalOptions) {
    this.#options = options;
    this.#file = options.file;
    this.#capacity = options.fileBytes;
    this.#format = options.format;
    this.#segments = [...options.segments];
    this.#offset = options.tail.offset;
    this.#sequence = options.tail.sequence;
    this.#crc = options.tail.crc;
    this.#lastIndex = options.lastIndex;
    this.#hardState = options.hardState;
    this.#recentMarkers = options.markers.slice(-retainedMarkersMax);
    this.#spaceManager = new SpaceManager(options);
    const { fs, dir, segmentBytes } = options;
    const onSpace = (state: 'full' | 'ok'): void => this.#spaceManager.reportSegmentSpace(state);
    const onFailure = (error: unknown): void => {
      this.#fail(error);
    };
    this.#preallocator = new SegmentPreallocator({ fs, dir, segmentBytes, onSpace, onFailure });
  }

  /** Whether a write waits for a sync: of a record, the version marker, or a new segment's header or name. */
  get isSyncing(): boolean {
    return this.#isSyncing;
  }

  get stats(): StorageStats {
    return {
      fsyncs: this.#fsyncs,
      lastFsyncMs: this.#lastFsyncMs,
      lastSavedIndex: this.#lastIndex,
    };
  }

  /**
   * Resolves when the batch is durable, and rejects with StorageFailure. `format` is the level
   * needed to read the snapshot that the batch installs, if any.
   */
  save(batch: SaveBatch, format = 0): Promise<void> {
    return this.#enqueue('wait', () => this.#writeBatch(batch, format));
  }

  markSnapshot(marker: SnapshotMarker): Promise<void> {
    return this.#enqueue('fail', async () => {
      // On a full disk, fail instead of waiting. Without its marker, the snapshot is just ignored,
      // and the log keeps the entries that it covers.
      await this.#write('fail', recordType.snapshotMarker, encodeMarker(marker));
      this.#addRecentMarker(marker);
      this.#markLogEnd({ sync: true });
    });
  }

  /**
   * Tries to preallocate the next segment and refill the reserve, if needed, and so updates the
   * disk-full state.
   */
  async checkSpace(): Promise<void> {
    await this.#preallocator.checkSpace();
    await this.#spaceManager.checkSpace();
  }

  /**
   * Deletes segments that have no entries at or above `index`, but keeps at least `keepCount`
   * segments. The deletions are not synced. If a crash undoes them, the next purge repeats them.
   */
  async removeSegmentsBefore(index: number, keepCount: number): Promise<void> {
    const { fs, dir } = this.#options;
    const firstNeeded = this.#segments.findLastIndex(({ firstIndex }) => firstIndex <= index);
    const count = Math.max(0, Math.min(firstNeeded, this.#segments.length - keepCount));
    for (const { name } of this.#segments.splice(0, count)) {
      const path = join(dir, name);
      if (await fs.exists(`${path}.broken`)) await fs.remove(`${path}.broken`);
      await fs.remove(path);
    }
  }

  /**
   * Appends an empty record, then closes the log. At the next startup, that record proves that
   * everything before it was acknowledged, so corruption there is not mistaken for a torn tail.
   */
  async close(): Promise<void> {
    this.#spaceManager.close();
    await this.#writes.idle();
    if (this.#hasWritten && this.#failure === undefined) {
      this.#markLogEnd({ sync: false });
      await this.#writeCloseRecord();
    }
    await this.#options.logEndMarker.close();
    await this.#preallocator.close().catch(() => undefined);
    await this.#file.close();
  }

  async #writeCloseRecord(): Promise<void> {
    const parts = encodeBatch({ hardState: this.#hardState, installed: undefined, runs: [] });
    const record = this.#encode(recordType.batch, parts);
    // The closing record is best effort, because no client is waiting for it.
    if (this.#fits(record)) await this.#append('fail', record).catch(() => undefined);
  }

  #enqueue(policy: FullDiskPolicy, write: () => Promise<void>): Promise<void> {
    return this.#writes.run(async () => {
      if (this.#failure !== undefined) throw this.#failure;
      try {
        await write();
      } catch (error) {
        throw policy === 'fail' && error instanceof NoSpaceError ? error : this.#fail(error);
      }
    });
  }

  async #writeBatch(batch: SaveBatch, formatMin: number): Promise<void> {
    const format = Math.max(formatMin, ...batch.runs.map(requiredLevelForEntries));
    if (format > this.#format) {
      await this.#spaceManager.run('wait', () => this.#sync(this.#options.beforeFormatUpgrade));
      this.#format = format;
      await this.#rotateSegment('wait');
    }
    await this.#write('wait', recordType.batch, encodeBatch(batch));
    const previous = this.#hardState;
    this.#hardState = batch.hardState ?? previous;
    // Update the log end marker after a new term or vote. Do not sync the marker, because that would compete
    // with the election's own disk writes.
    if (this.#hardState?.term !== previous?.term || this.#hardState?.vote !== previous?.vote)
      this.#markLogEnd({ sync: false });
    if (batch.installed !== undefined) {
      this.#markLogEnd({ sync: true });
      this.#lastIndex = batch.installed.index;
      this.#addRecentMarker({ index: batch.installed.index, term: batch.installed.term });
    }
    const lastEntry = batch.runs.at(-1)?.at(-1);
    if (lastEntry !== undefined) this.#lastIndex = lastEntry.index;
  }

  #markLogEnd(options: { readonly sync: boolean }): void {
    const segment = this.#segments.at(-1)?.number ?? 0;
    this.#options.logEndMarker.advance({ segment, records: this.#sequence }, options);
  }

  #addRecentMarker(marker: SnapshotMarker): void {
    this.#recentMarkers = [...this.#recentMarkers, marker].slice(-retainedMarkersMax);
  }

  async #write(policy: FullDiskPolicy, type: number, parts: readonly Uint8Array[]): Promise<void> {
    let record = this.#encode(type, parts);
    if (!this.#fits(record)) {
      await this.#rotateSegment(policy);
      record = this.#encode(type, parts);
    }
    await this.#append(policy, record);
  }

  #encode(type: number, parts: readonly Uint8Array[]): EncodedRecord {
    return encodeRecord(type, this.#sequence, this.#crc, parts);
  }

  #fits({ bytes }: EncodedRecord): boolean {
    return this.#offset + bytes.length <= this.#capacity;
  }

  async #append(policy: FullDiskPolicy, { bytes, crc }: EncodedRecord): Promise<void> {
    const { clock, metrics } = this.#options;
    this.#hasWritten = true;
    const startedAt = clock.now();
    await this.#spaceManager.run(policy, () => this.#writeAtTail(bytes));
    this.#lastFsyncMs = clock.now() - startedAt;
    metrics?.walFsyncs.add(this.#lastFsyncMs);
    metrics?.walBytes.add('', bytes.length);
    this.#offset += bytes.length;
    this.#sequence += 1;
    this.#crc = crc;
    // Start preparing the next segment now, because this one may fill up before the next periodic
    // space check.
    if (this.#offset > this.#capacity * (3 / 4)) this.#preallocator.prepareFirst();
  }

  #writeAtTail(bytes: Uint8Array): Promise<void> {
    return this.#sync(() => this.#file.writeAt(bytes, this.#offset));
  }

  /** Sets `isSyncing` while `operation` runs, and counts it as one sync. */
  async #sync(operation: () => Promise<void>): Promise<void> {
    this.#isSyncing = true;
    try {
      await operation();
      this.#fsyncs += 1;
    } finally {
      this.#isSyncing = false;
    }
  }

  /**
   * Switches to a new segment. Its first records repeat the hard state and the snapshot markers, so
   * that the earlier segments can be deleted. The file gets its final name only once those records
   * are durable, so after a crash the old segment is still the last one.
   */
  async #rotateSegment(policy: FullDiskPolicy): Promise<void> {
    const { fs, dir, identity } = this.#options;
    const file = await this.#spaceManager.run(policy, () => this.#takeSegment());
    const number = (this.#segments.at(-1)?.number ?? -1) + 1;
    const firstIndex = this.#lastIndex + 1;
    const chain = { sequence: this.#sequence, crc: this.#crc };
    const header = { format: this.#format, identity, number, firstIndex, previousCrc: chain.crc };
    const buffers = [encodeSegmentHeader({ ...header, firstSequence: chain.sequence })];
    const segmentBytes = await file.size();
    const state = { hardState: this.#hardState, installed: undefined, runs: [], segmentBytes };
    const repeatedRecords: (readonly [number, readonly Uint8Array[]])[] = [
      [recordType.batch, encodeBatch(state)],
      ...this.#recentMarkers.map(
        (marker) => [recordType.snapshotMarker, encodeMarker(marker)] as const,
      ),
    ];
    for (const [type, parts] of repeatedRecords) {
      const { bytes, crc } = encodeRecord(type, chain.sequence, chain.crc, parts);
      buffers.push(bytes);
      chain.sequence += 1;
      chain.crc = crc;
    }
    const bytes = Buffer.concat(buffers);
    const name = segmentName(number, firstIndex);
    const tempPath = join(dir, SegmentPreallocator.temporaryName);
    try {
      await this.#spaceManager.run(policy, () => this.#sync(() => file.writeAt(bytes, 0)));
      await this.#spaceManager.run(policy, () => fs.rename(tempPath, join(dir, name)));
    } catch (error) {
      await file.close();
      // Discard the taken file and prepare a new one, so that the space checks resume.
      if (error instanceof NoSpaceError) this.#preallocator.prepareNext();
      throw error;
    }
    await this.#sync(() => fs.syncDirectory(dir));
    const previousFile = this.#file;
    this.#file = file;
    this.#capacity = segmentBytes;
    this.#segments.push({ name, number, firstIndex });
    this.#offset = bytes.length;
    this.#sequence = chain.sequence;
    this.#crc = chain.crc;
    this.#markLogEnd({ sync: true });
    await previousFile.close();
    this.#preallocator.prepareNext();
  }

  /**
   * Returns the preallocated segment. On a full disk, tries ever smaller sizes, starting with the
   * size of the reserve.
   */
  async #takeSegment(): Promise<DiskFile> {
    const { segmentBytes, reserveBytes } = this.#options;
    let file = await this.#preallocator.take();
    let bytes = Math.min(segmentBytes, reserveBytes);
    const bytesMin = Math.min(bytes, segmentBytesMin);
    for (; file === undefined && bytes > 0 && bytes >= bytesMin; bytes = Math.floor(bytes / 2)) {
      file = await this.#preallocator.take(bytes);
    }
    if (file !== undefined) return file;
    throw new NoSpaceError('E_NO_SPACE', 'there is no space for another segment');
  }

  #fail(error: unknown): StorageFailure {
    const failure = (this.#failure ??= new StorageFailure(
      'E_STORAGE_FAILED',
      `writing the log in ${this.#options.dir} failed: ${errorMessage(error)}. The ` +
        'server is stopping; start it again after you have fixed the disk problem',
      { cause: error },
    ));
    this.#options.onFailure(failure);
    return failure;
  }
}
