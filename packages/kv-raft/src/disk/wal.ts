// The append side of the log: one durable write at a time, in the order in which they were asked for.
// A write without space is tried again; any other failure is final.
import { join } from 'node:path';
import { errorMessage } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { HardState } from '@corral/raft';
import type { Identity, SaveBatch, StorageStats, StorageMetrics } from './storage.js';
import type { DiskFile, DiskFs } from './disk-fs.js';
import { NoSpaceError, StorageFailure } from './errors.js';
import { encodeBatch, encodeMarker, encodeRecord, recordType } from './record.js';
import type { EncodedRecord, Marker } from './record.js';
import type { SegmentInfo } from './replay.js';
import type { Reserve } from './reserve.js';
import { SegmentPipeline, encodeSegmentHead, segmentName } from './segment.js';
import { levelOfEntries } from './entry-level.js';
import { Space } from './space.js';
import type { Patience } from './space.js';

export type WalOptions = {
  readonly fs: DiskFs;
  readonly folder: string;
  readonly identity: Identity;
  /** Of the last segment. */
  readonly format: number;
  /** Awaited before the first segment of a newer format, which older versions cannot read. */
  readonly beforeNewer: () => Promise<void>;
  readonly clock: Clock;
  readonly segmentBytes: number;
  /** The last segment, opened for durable writes, and its size. */
  readonly file: DiskFile;
  readonly fileBytes: number;
  readonly segments: readonly SegmentInfo[];
  readonly tail: { readonly offset: number; readonly sequence: number; readonly crc: number };
  readonly lastIndex: number;
  /** The newest hard state and snapshot markers that the log holds; each new segment repeats them. */
  readonly hardState: HardState | undefined;
  readonly markers: readonly Marker[];
  readonly reserve: Reserve;
  /** What it gives back: the size of a last segment on a full disk. */
  readonly reserveBytes: number;
  readonly onSpace: (state: 'full' | 'ok') => void;
  /** The log cannot go on; called also when nobody waits for a save. */
  readonly onFailure: (failure: StorageFailure) => void;
  readonly metrics?: StorageMetrics | undefined;
  /** Throws when the log belongs to another process by now. */
  readonly confirmHeld?: (() => void) | undefined;
};

/** Markers that a new segment repeats; snapshots older than these are not relied on. */
const markersKept = 8;
/** A segment smaller than this is of no use. */
const segmentBytesMin = 64 * 1024;

export class Wal {
  readonly #options: WalOptions;
  readonly #pipeline: SegmentPipeline;
  readonly #space: Space;
  #file: DiskFile;
  #format: number;
  /** Bytes that the present segment was prepared with. */
  #capacity: number;
  #hardState: HardState | undefined;
  #knownMarkers: readonly Marker[];
  /** Something was written since the start: a clean end writes one more record behind it. */
  #written = false;
  #segments: SegmentInfo[];
  #offset: number;
  #sequence: number;
  #crc: number;
  #lastIndex: number;
  /** The last write that was asked for; never rejects. */
  #last: Promise<unknown> = Promise.resolve();
  #failure: StorageFailure | undefined;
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
    this.#knownMarkers = options.markers.slice(-markersKept);
    this.#space = new Space(options);
    const { fs, folder, segmentBytes } = options;
    const onSpace = (state: 'full' | 'ok'): void => this.#space.prepared(state);
    const onFailure = (error: unknown): void => {
      this.#fail(error);
    };
    this.#pipeline = new SegmentPipeline({ fs, folder, segmentBytes, onSpace, onFailure });
  }

  get stats(): StorageStats {
    return {
      fsyncs: this.#fsyncs,
      lastFsyncMs: this.#lastFsyncMs,
      lastSavedIndex: this.#lastIndex,
    };
  }

  /**
   * Resolves when the batch is durable; rejects with StorageFailure. `format`: what a snapshot needs that takes
   * effect with it.
   */
  save(batch: SaveBatch, format = 0): Promise<void> {
    return this.#inTurn('waits', () => this.#writeBatch(batch, format));
  }

  /** Writes that the snapshot of `marker` has taken effect. */
  mark(marker: Marker): Promise<void> {
    return this.#inTurn('gives up', async () => {
      // Without it the snapshot does not count, and the log keeps what it covers.
      await this.#write('gives up', recordType.snapshotMarker, encodeMarker(marker));
      this.#remember(marker);
    });
  }

  /** Looks whether there is space for the next segment and for the reserve, unless that is known. */
  async lookForSpace(): Promise<void> {
    await this.#pipeline.look();
    await this.#space.look();
  }

  /**
   * Removes segments that hold nothing at or above `index`, keeping at least `keepCount` of them. A crash may bring
   * them back: then they go the next time.
   */
  async dropBefore(index: number, keep: number): Promise<void> {
    const { fs, folder } = this.#options;
    const needed = this.#segments.findLastIndex(({ firstIndex }) => firstIndex <= index);
    const count = Math.max(0, Math.min(needed, this.#segments.length - keep));
    for (const { name } of this.#segments.splice(0, count)) await fs.remove(join(folder, name));
  }

  /**
   * Writes one empty record behind the last one, which proves at the next start that whatever
   * stands before it had been acknowledged: damage there is then no torn tail.
   */
  async close(): Promise<void> {
    this.#space.close();
    await this.#last;
    if (this.#written && this.#failure === undefined) await this.#writeEnd();
    await this.#pipeline.close().catch(() => undefined);
    await this.#file.close();
  }

  async #writeEnd(): Promise<void> {
    const parts = encodeBatch({ hardState: this.#hardState, installed: undefined, runs: [] });
    const record = this.#encode(recordType.batch, parts);
    // It proves something, but nobody waits for it.
    if (this.#fits(record)) await this.#append('gives up', record).catch(() => undefined);
  }

  #inTurn(patience: Patience, write: () => Promise<void>): Promise<void> {
    const done = this.#last.then(async () => {
      if (this.#failure !== undefined) throw this.#failure;
      try {
        await write();
      } catch (error) {
        throw patience === 'gives up' && error instanceof NoSpaceError ? error : this.#fail(error);
      }
    });
    this.#last = done.catch(() => undefined);
    return done;
  }

  async #writeBatch(batch: SaveBatch, least: number): Promise<void> {
    const format = Math.max(least, ...batch.runs.map(levelOfEntries));
    if (format > this.#format) {
      await this.#space.need('waits', this.#options.beforeNewer);
      this.#format = format;
      await this.#roll('waits');
    }
    await this.#write('waits', recordType.batch, encodeBatch(batch));
    this.#hardState = batch.hardState ?? this.#hardState;
    if (batch.installed !== undefined) {
      this.#lastIndex = batch.installed.index;
      this.#remember({ index: batch.installed.index, term: batch.installed.term });
    }
    const last = batch.runs.at(-1)?.at(-1);
    if (last !== undefined) this.#lastIndex = last.index;
  }

  #remember(marker: Marker): void {
    this.#knownMarkers = [...this.#knownMarkers, marker].slice(-markersKept);
  }

  async #write(patience: Patience, type: number, parts: readonly Uint8Array[]): Promise<void> {
    let record = this.#encode(type, parts);
    if (!this.#fits(record)) {
      await this.#roll(patience);
      record = this.#encode(type, parts);
    }
    await this.#append(patience, record);
  }

  #encode(type: number, parts: readonly Uint8Array[]): EncodedRecord {
    return encodeRecord(type, this.#sequence, this.#crc, parts);
  }

  #fits({ bytes }: EncodedRecord): boolean {
    return this.#offset + bytes.length <= this.#capacity;
  }

  async #append(patience: Patience, { bytes, crc }: EncodedRecord): Promise<void> {
    const { clock, metrics } = this.#options;
    this.#written = true;
    const before = clock.now();
    await this.#space.need(patience, () => this.#file.writeAt(bytes, this.#offset));
    this.#lastFsyncMs = clock.now() - before;
    this.#fsyncs += 1;
    metrics?.walFsyncs.add(this.#lastFsyncMs);
    metrics?.walBytes.add('', bytes.length);
    this.#offset += bytes.length;
    this.#sequence += 1;
    this.#crc = crc;
    // It may be full before anybody looks for space.
    if (this.#offset > this.#capacity * (3 / 4)) this.#pipeline.beginFirst();
  }

  /**
   * Begins the next segment. Its first records repeat hard state and markers, so that it stands on
   * its own when the segments before it are removed. All of it is durable before the file gets its
   * name: a crash in between leaves the old segment as the last one.
   */
  async #roll(patience: Patience): Promise<void> {
    const { fs, folder, identity } = this.#options;
    const file = await this.#space.need(patience, () => this.#takeSegment());
    const number = (this.#segments.at(-1)?.number ?? -1) + 1;
    const firstIndex = this.#lastIndex + 1;
    const first = { sequence: this.#sequence, crc: this.#crc };
    const head = { format: this.#format, identity, number, firstIndex, previousCrc: first.crc };
    const pieces = [encodeSegmentHead({ ...head, firstSequence: first.sequence })];
    const segmentBytes = await file.size();
    const state = { hardState: this.#hardState, installed: undefined, runs: [], segmentBytes };
    const repeated: (readonly [number, readonly Uint8Array[]])[] = [
      [recordType.batch, encodeBatch(state)],
      ...this.#knownMarkers.map((one) => [recordType.snapshotMarker, encodeMarker(one)] as const),
    ];
    for (const [type, parts] of repeated) {
      const { bytes, crc } = encodeRecord(type, first.sequence, first.crc, parts);
      pieces.push(bytes);
      first.sequence += 1;
      first.crc = crc;
    }
    const bytes = Buffer.concat(pieces);
    const name = segmentName(number, firstIndex);
    const temporary = join(folder, SegmentPipeline.temporaryName);
    try {
      await this.#space.need(patience, () => file.writeAt(bytes, 0));
      await this.#space.need(patience, () => fs.rename(temporary, join(folder, name)));
    } catch (error) {
      await file.close();
      // What was taken is given up, so that somebody looks for space again.
      if (error instanceof NoSpaceError) this.#pipeline.begin();
      throw error;
    }
    await fs.syncDirectory(folder);
    const old = this.#file;
    this.#file = file;
    this.#capacity = segmentBytes;
    this.#segments.push({ name, number, firstIndex });
    this.#offset = bytes.length;
    this.#sequence = first.sequence;
    this.#crc = first.crc;
    await old.close();
    this.#pipeline.begin();
  }

  /** The prepared segment; on a full disk a smaller one in the place of the reserve. */
  async #takeSegment(): Promise<DiskFile> {
    const { segmentBytes, reserveBytes } = this.#options;
    let file = await this.#pipeline.take();
    let bytes = Math.min(segmentBytes, reserveBytes);
    const least = Math.min(bytes, segmentBytesMin);
    for (; file === undefined && bytes > 0 && bytes >= least; bytes = Math.floor(bytes / 2)) {
      file = await this.#pipeline.take(bytes);
    }
    if (file !== undefined) return file;
    throw new NoSpaceError('E_NO_SPACE', 'there is no space for another segment');
  }

  #fail(error: unknown): StorageFailure {
    const failure = (this.#failure ??= new StorageFailure(
      'E_STORAGE_FAILED',
      `writing the log in ${this.#options.folder} failed: ${errorMessage(error)}. The ` +
        'server is stopping; start it again after you have fixed the disk problem',
      { cause: error },
    ));
    this.#options.onFailure(failure);
    return failure;
  }
}
