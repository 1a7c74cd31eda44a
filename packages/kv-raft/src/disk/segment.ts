// Segments: names, heads, and the next one prepared in the background. A segment is written full of
// zeros before it is used, so that appending later overwrites blocks that exist already and a sync
// has no file system metadata to write.
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { errorMessage } from '@corral/kit';
import type { Identity } from './storage.js';
import { readUint64, writeUint64 } from './entry-codec.js';
import { entryLevel } from './entry-level.js';
import type { DiskFile, DiskFs } from './disk-fs.js';
import { DiskError, beginAnew, lacksSpace } from './errors.js';

export const segmentHeadBytes = 56;
const segmentMagic = 0x43524c57;
/** The first record of etcd's logs, behind its length: a checksum (type 4) of nothing. */
const etcdLogBegin = Buffer.from([0x08, 0x04, 0x10, 0x00]);

export type SegmentHead = {
  /** The level that a member needs for what the log holds or has held; see entryLevel. */
  readonly format: number;
  readonly identity: Identity;
  readonly number: number;
  /** The first entry index that the segment can hold. */
  readonly firstIndex: number;
  /** The checksum of the last record of the segment before. */
  readonly previousCrc: number;
  /** The sequence of the first record. */
  readonly firstSequence: number;
};

/** etcd's form of name: sequence number and first index, 16 hex digits each. */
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

export function encodeSegmentHead(head: SegmentHead): Buffer {
  const bytes = Buffer.alloc(segmentHeadBytes);
  bytes.writeUInt32BE(segmentMagic, 0);
  bytes.writeUInt32BE(head.format, 4);
  bytes.writeBigUInt64BE(BigInt(`0x${head.identity.clusterId}`), 8);
  bytes.writeBigUInt64BE(BigInt(`0x${head.identity.memberId}`), 16);
  writeUint64(bytes, head.number, 24);
  writeUint64(bytes, head.firstIndex, 32);
  bytes.writeUInt32BE(head.previousCrc, 40);
  writeUint64(bytes, head.firstSequence, 44);
  bytes.writeUInt32BE(crc32(bytes.subarray(0, 52)), 52);
  return bytes;
}

/** Throws DiskError when the head is damaged or of another format. */
export function decodeSegmentHead(bytes: Buffer, path: string): SegmentHead {
  if (bytes.length < segmentHeadBytes || bytes.readUInt32BE(0) !== segmentMagic) {
    throw foreign(path, bytes);
  }
  const format = bytes.readUInt32BE(4);
  if (format > entryLevel.learners) {
    throw new DiskError(
      'E_WAL_VERSION',
      `${path} has format ${format}; this server reads formats up to ` +
        `${entryLevel.learners}. Use the version of Corral that wrote it; the file ` +
        '"needs-corral-..." in the data directory names that version',
    );
  }
  if (crc32(bytes.subarray(0, 52)) !== bytes.readUInt32BE(52)) {
    throw damaged(path, 'the checksum of its header does not match');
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

function damaged(path: string, why: string): DiskError {
  return new DiskError(
    'E_WAL_DAMAGED',
    `${path} is damaged: ${why}. Entries that this member acknowledged may be lost, so ` +
      `it cannot start. Remove this member ${beginAnew}`,
  );
}

/** Nobody can tell from here whether it is sound, so nothing is said of deleting it. */
function foreign(path: string, bytes: Buffer): DiskError {
  const writer =
    bytes.indexOf(etcdLogBegin) === 8
      ? 'it was written by real etcd'
      : 'it is damaged, or was written by another program';
  return new DiskError(
    'E_WAL_DAMAGED',
    `${path} is not a Corral log: it has no valid segment header (${writer}). Nothing ` +
      'was changed. Copy the data directory before you attempt a repair; then start the ' +
      'program that wrote it, or use a different data directory for this member',
    { details: { path } },
  );
}

/**
 * Prepares the segment after the current one; knows whether there is space for it. One preparation
 * runs at a time: a second one would remove the file that the first is about to hand out. The first
 * begins when somebody says so: a cluster that starts needs its disks for the election.
 */
export class SegmentPipeline {
  readonly #fs: DiskFs;
  readonly #folder: string;
  readonly #bytes: number;
  readonly #onSpace: (state: 'full' | 'ok') => void;
  readonly #onFailure: (error: unknown) => void;
  #ready: Promise<DiskFile | undefined> = Promise.resolve(undefined);
  #begun = false;
  /** One is being taken, or has no name of its own yet: another in its place would replace it. */
  #isTaken = false;

  constructor(options: {
    readonly fs: DiskFs;
    readonly folder: string;
    readonly segmentBytes: number;
    readonly onSpace: (state: 'full' | 'ok') => void;
    /** The disk failed in a way that is final. */
    readonly onFailure: (error: unknown) => void;
  }) {
    this.#fs = options.fs;
    this.#folder = options.folder;
    this.#bytes = options.segmentBytes;
    this.#onSpace = options.onSpace;
    this.#onFailure = options.onFailure;
  }

  static temporaryName = 'next.tmp';

  /**
   * The prepared file, opened for durable writes; tries again when there was no space before, in
   * so many bytes. One that is ready has the full size. Undefined: there is none. Rejects when the disk failed.
   */
  async take(bytes = this.#bytes): Promise<DiskFile | undefined> {
    this.#isTaken = true;
    const file = await this.#attempt(bytes);
    this.#ready = Promise.resolve(undefined);
    this.#isTaken = file !== undefined;
    return file;
  }

  /** Begins the next preparation. What was taken has its own name. */
  begin(): void {
    this.#isTaken = false;
    this.#attempt(this.#bytes).catch(this.#onFailure);
  }

  /** Begins the first preparation. */
  beginFirst(): void {
    if (!this.#begun) this.begin();
  }

  /** Looks whether there is space, unless that is known. */
  async look(): Promise<void> {
    if (this.#isTaken) return;
    this.begin();
    await this.#ready.catch(() => undefined);
  }

  async close(): Promise<void> {
    const file = await this.#ready;
    await file?.close();
  }

  #attempt(bytes: number): Promise<DiskFile | undefined> {
    this.#begun = true;
    this.#ready = this.#ready.then((file) => file ?? this.#prepare(bytes));
    return this.#ready;
  }

  async #prepare(bytes: number): Promise<DiskFile | undefined> {
    const path = join(this.#folder, SegmentPipeline.temporaryName);
    try {
      await this.#fs.remove(path);
      const created = await this.#fs.open(path, 'create');
      try {
        await created.writeAt(Buffer.alloc(bytes), 0);
        await created.sync();
      } finally {
        await created.close();
      }
      const file = await this.#fs.open(path, 'durable');
      this.#onSpace(bytes === this.#bytes ? 'ok' : 'full');
      return file;
    } catch (error) {
      await this.#fs.remove(path).catch(() => undefined);
      if (!lacksSpace(error)) {
        throw new Error(`cannot prepare the segment ${path}: ${errorMessage(error)}`, {
          cause: error,
        });
      }
      this.#onSpace('full');
      return undefined;
    }
  }
}
