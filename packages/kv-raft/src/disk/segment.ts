// WAL segment names and headers, and background preallocation of the next segment. A segment is
// filled with zeros before use, so that appends overwrite existing blocks and a sync has no file
// system metadata to write.
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { errorMessage } from '@corral/kit';
import type { Identity } from './storage.js';
import { readUint64, writeUint64 } from './entry-codec.js';
import { formatLevel } from './format-level.js';
import { allocateFileBuffer } from './disk-fs.js';
import type { DiskFile, DiskFs } from './disk-fs.js';
import { DiskError, replaceMemberAdvice, isOutOfSpace } from './errors.js';

export const segmentHeaderBytes = 56;
const segmentMagic = 0x43524c57;
/** An etcd WAL starts with a length followed by these bytes: a CRC record (type 4) with the value 0. */
const etcdWalPrefix = Buffer.from([0x08, 0x04, 0x10, 0x00]);

type SegmentHeader = {
  /** The format level (see `formatLevel`) needed to read this log. It never decreases. */
  readonly format: number;
  readonly identity: Identity;
  readonly number: number;
  /** The first entry index that the segment can hold. */
  readonly firstIndex: number;
  /** The checksum of the last record in the previous segment. */
  readonly previousCrc: number;
  /** The sequence number of the first record. */
  readonly firstSequence: number;
};

/** Names a segment like etcd does: segment number and first index, 16 hex digits each. */
export function segmentName(number: number, firstIndex: number): string {
  const hex = (value: number): string => value.toString(16).padStart(16, '0');
  return `${hex(number)}-${hex(firstIndex)}.wal`;
}

export function parseSegmentName(
  name: string,
): { readonly number: number; readonly firstIndex: number } | undefined {
  const match = /^([0-9a-f]{16})-([0-9a-f]{16})\.wal$/.exec(name);
  if (match === null) return undefined;
  const [, number = '', firstIndex = ''] = match;
  return { number: parseInt(number, 16), firstIndex: parseInt(firstIndex, 16) };
}

export function encodeSegmentHeader(header: SegmentHeader): Buffer {
  const bytes = Buffer.alloc(segmentHeaderBytes);
  bytes.writeUInt32BE(segmentMagic, 0);
  bytes.writeUInt32BE(header.format, 4);
  bytes.writeBigUInt64BE(BigInt(`0x${header.identity.clusterId}`), 8);
  bytes.writeBigUInt64BE(BigInt(`0x${header.identity.memberId}`), 16);
  writeUint64(bytes, header.number, 24);
  writeUint64(bytes, header.firstIndex, 32);
  bytes.writeUInt32BE(header.previousCrc, 40);
  writeUint64(bytes, header.firstSequence, 44);
  bytes.writeUInt32BE(crc32(bytes.subarray(0, 52)), 52);
  return bytes;
}

/** Throws DiskError if the header is corrupt or has an unsupported format. */
export function decodeSegmentHeader(bytes: Buffer, path: string): SegmentHeader {
  if (bytes.length === 0) throw corruptionError(path, 'it is empty');
  if (bytes.length < segmentHeaderBytes || bytes.readUInt32BE(0) !== segmentMagic) {
    throw foreignFileError(path, bytes);
  }
  const format = bytes.readUInt32BE(4);
  if (format > formatLevel.learners) {
    throw new DiskError(
      'E_WAL_VERSION',
      `${path} has format ${format}; this server reads formats up to ` +
        `${formatLevel.learners}. Use the version of Corral that wrote it; the file ` +
        '"needs-corral-..." in the data directory names that version',
    );
  }
  if (crc32(bytes.subarray(0, 52)) !== bytes.readUInt32BE(52)) {
    throw corruptionError(path, 'the checksum of its header does not match');
  }
  return {
    format,
    identity: {
      clusterId: bytes.readBigUInt64BE(8).toString(16),
      memberId: bytes.readBigUInt64BE(16).toString(16),
    },
    number: readUint64(bytes, 24),
    firstIndex: readUint64(bytes, 32),
    previousCrc: bytes.readUInt32BE(40),
    firstSequence: readUint64(bytes, 44),
  };
}

function corruptionError(path: string, reason: string): DiskError {
  return new DiskError(
    'E_WAL_DAMAGED',
    `${path} is damaged: ${reason}. Entries that this member acknowledged may be lost, so ` +
      `it cannot start. Remove this member ${replaceMemberAdvice}`,
  );
}

/**
 * Creates the error for a file that is not a Corral segment. It may be another program's valid
 * data, so the message does not advise deleting it.
 */
function foreignFileError(path: string, bytes: Buffer): DiskError {
  const origin =
    bytes.indexOf(etcdWalPrefix) === 8
      ? 'it was written by real etcd'
      : 'it is damaged, or was written by another program';
  return new DiskError(
    'E_WAL_DAMAGED',
    `${path} is not a Corral log: it has no valid segment header (${origin}). Nothing ` +
      'was changed. Copy the data directory before you attempt a repair; then start the ' +
      'program that wrote it, or use a different data directory for this member',
    { details: { path } },
  );
}

/**
 * Preallocates the next WAL segment in the background, and reports whether there is space for it.
 * Only one preparation runs at a time, because they all use the same temporary file. Nothing is
 * prepared on construction, because a starting cluster needs its disk bandwidth for the election.
 */
export class SegmentPreallocator {
  readonly #fs: DiskFs;
  readonly #dir: string;
  readonly #segmentBytes: number;
  readonly #onSpace: (state: 'full' | 'ok') => void;
  readonly #onFailure: (error: unknown) => void;
  #nextFile: Promise<DiskFile | undefined> = Promise.resolve(undefined);
  #started = false;
  /**
   * True from `take` until the taken file has been renamed. Preparing another file in that time
   * would overwrite it.
   */
  #isTaken = false;

  constructor(options: {
    readonly fs: DiskFs;
    readonly dir: string;
    readonly segmentBytes: number;
    readonly onSpace: (state: 'full' | 'ok') => void;
    /** Called on an unrecoverable disk failure. */
    readonly onFailure: (error: unknown) => void;
  }) {
    this.#fs = options.fs;
    this.#dir = options.dir;
    this.#segmentBytes = options.segmentBytes;
    this.#onSpace = options.onSpace;
    this.#onFailure = options.onFailure;
  }

  static temporaryName = 'next.tmp';

  /**
   * Returns the preallocated segment file, opened for durable writes. If none is ready, tries to
   * create one of size `bytes`, which may be less than a full segment. Resolves to undefined if
   * there is no space, and rejects on a disk failure.
   */
  async take(bytes = this.#segmentBytes): Promise<DiskFile | undefined> {
    this.#isTaken = true;
    const file = await this.#ensurePrepared(bytes);
    this.#nextFile = Promise.resolve(undefined);
    this.#isTaken = file !== undefined;
    return file;
  }

  /** Starts preparing the next segment. Any previously taken file must already have been renamed. */
  prepareNext(): void {
    this.#isTaken = false;
    this.#ensurePrepared(this.#segmentBytes).catch(this.#onFailure);
  }

  /** Starts the first preparation, unless one has already started. */
  prepareFirst(): void {
    if (!this.#started) this.prepareNext();
  }

  /** Checks for free space by preparing a segment, unless one is already prepared or being taken. */
  async checkSpace(): Promise<void> {
    if (this.#isTaken) return;
    this.prepareNext();
    await this.#nextFile.catch(() => undefined);
  }

  async close(): Promise<void> {
    const file = await this.#nextFile;
    await file?.close();
  }

  #ensurePrepared(bytes: number): Promise<DiskFile | undefined> {
    this.#started = true;
    this.#nextFile = this.#nextFile.then((file) => file ?? this.#prepare(bytes));
    return this.#nextFile;
  }

  async #prepare(bytes: number): Promise<DiskFile | undefined> {
    const path = join(this.#dir, SegmentPreallocator.temporaryName);
    try {
      await this.#fs.remove(path);
      const created = await this.#fs.open(path, 'create');
      try {
        await created.writeAt(allocateFileBuffer(bytes), 0);
        await created.sync();
      } finally {
        await created.close();
      }
      const file = await this.#fs.open(path, 'durable');
      this.#onSpace(bytes === this.#segmentBytes ? 'ok' : 'full');
      return file;
    } catch (error) {
      await this.#fs.remove(path).catch(() => undefined);
      if (!isOutOfSpace(error)) {
        throw new Error(`cannot prepare the segment ${path}: ${errorMessage(error)}`, {
          cause: error,
        });
      }
      this.#onSpace('full');
      return undefined;
    }
  }
}
