// Reads an etcd database: a snapshot from `etcdctl snapshot save`, or the `db` file of a data
// directory.
import { createHash } from 'node:crypto';
import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import type { AuthData } from '@corral/mvcc';
import { alarmMember } from '../messages/maintenance.js';
import type { AlarmMember } from '../messages/maintenance.js';
import type { Meta, KeyValuePair } from './layout.js';
import {
  DatabaseError,
  bucketFlag,
  checksum,
  elementHeaderSize,
  formatVersion,
  magic,
  metaSize,
  pageHeaderSize,
  pageKinds,
} from './layout.js';
import type { DatabaseProgress, StoredLease, StoredRevision } from './records.js';
import { decodeAuthBuckets, decodeLease, decodeProgress, decodeRevision } from './records.js';

type Element = KeyValuePair & { readonly flags: number; readonly child: number };

function toPair({ key, value }: Element): KeyValuePair {
  return { key, value };
}

export type DatabaseReaderOptions = {
  /** Whether to skip the verification of the trailing SHA-256 checksum. */
  readonly skipsHash?: boolean;
};

function isValidMeta(bytes: Buffer): boolean {
  return (
    bytes.readUInt32LE(0) === magic &&
    bytes.readUInt32LE(4) === formatVersion &&
    bytes.readBigUInt64LE(56) === checksum(bytes.subarray(0, 56))
  );
}

/**
 * Returns the size that a database declares in its first meta page, or undefined if `start` is not
 * the start of a database.
 */
export function declaredDatabaseSize(start: Buffer): number | undefined {
  const meta = start.subarray(pageHeaderSize);
  if (meta.length < metaSize || !isValidMeta(meta)) return undefined;
  return meta.readUInt32LE(8) * Number(meta.readBigUInt64LE(40));
}

export class DatabaseReader implements Disposable {
  readonly #path: string;
  readonly #descriptor: number;
  readonly #size: number;
  readonly #pageSize: number;
  readonly #meta: Meta;

  /** Throws a `DatabaseError` if the file is not a database or its checksum is wrong. */
  constructor(path: string, { skipsHash = false }: DatabaseReaderOptions = {}) {
    this.#path = path;
    // Without O_NONBLOCK, opening a named pipe would wait for a writer.
    this.#descriptor = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      const stats = fstatSync(this.#descriptor);
      if (stats.isDirectory()) throw this.#damagedError('it is a directory');
      if (!stats.isFile()) throw this.#damagedError('it is not a regular file');
      this.#size = stats.size;
      const firstPage = this.#read(0, pageHeaderSize + metaSize);
      this.#pageSize = firstPage.readUInt32LE(pageHeaderSize + 8);
      this.#meta = this.#readLatestMeta();
      if (this.size > this.#size) throw this.#damagedError('it is truncated');
      // Verify the checksum last, because that reads the whole file.
      if (!skipsHash) this.#checkHash();
    } catch (error) {
      closeSync(this.#descriptor);
      throw error;
    }
  }

  /** Yields all revisions that have not been compacted, in order. */
  *revisions(): Generator<StoredRevision> {
    for (const pair of this.pairs('key')) yield decodeRevision(pair);
  }

  leases(): readonly StoredLease[] {
    return Array.from(this.pairs('lease'), decodeLease);
  }

  progress(): DatabaseProgress {
    return decodeProgress(this.pairs('meta'));
  }

  /** Users and roles. */
  auth(): AuthData {
    const readBucket = (bucket: string): readonly KeyValuePair[] => [...this.pairs(bucket)];
    return decodeAuthBuckets({
      auth: readBucket('auth'),
      authRoles: readBucket('authRoles'),
      authUsers: readBucket('authUsers'),
    });
  }

  alarms(): readonly AlarmMember[] {
    return Array.from(this.pairs('alarm'), ({ key }) => alarmMember.decode(key));
  }

  /**
   * Returns the cluster version, such as "3.5.0". It is undefined if the file has none, as in
   * Corral's snapshots.
   */
  clusterVersion(): string | undefined {
    return this.#readText('cluster', 'clusterVersion');
  }

  /** The etcd version whose schema the buckets follow; undefined before 3.6. */
  storageVersion(): string | undefined {
    return this.#readText('meta', 'storageVersion');
  }

  /** The size of the pages in use, excluding the trailing SHA-256 checksum. */
  get size(): number {
    return this.#meta.pages * this.#pageSize;
  }

  /** The names of the buckets, sorted. */
  buckets(): readonly string[] {
    return Array.from(this.#walkLeaves(this.#meta.root), ({ key }) => key.toString());
  }

  /** Yields a bucket's pairs sorted by key, or nothing if the bucket does not exist. */
  *pairs(bucket: string): Generator<KeyValuePair> {
    for (const { key, value, flags } of this.#walkLeaves(this.#meta.root)) {
      if ((flags & bucketFlag) === 0 || key.toString() !== bucket) continue;
      const root = Number(value.readBigUInt64LE());
      // A small bucket is stored inline in its value, after a header of two 64-bit numbers.
      if (root === 0) yield* this.#parseElements(value.subarray(16)).map(toPair);
      else for (const element of this.#walkLeaves(root)) yield toPair(element);
    }
  }

  [Symbol.dispose](): void {
    closeSync(this.#descriptor);
  }

  #readText(bucket: string, name: string): string | undefined {
    for (const { key, value } of this.pairs(bucket)) {
      if (key.toString() === name) return value.toString();
    }
    return undefined;
  }

  /** Yields the leaf elements under a page. Guards against cycles in a damaged file. */
  *#walkLeaves(root: number): Generator<Element> {
    const stack = [root];
    let remainingPages = this.#meta.pages;
    for (let id = stack.pop(); id !== undefined; id = stack.pop()) {
      if (remainingPages-- === 0) throw this.#damagedError('its pages form a cycle');
      const header = this.#read(id * this.#pageSize, pageHeaderSize);
      const length = (header.readUInt32LE(12) + 1) * this.#pageSize;
      const elements = this.#parseElements(this.#read(id * this.#pageSize, length));
      if (header.readUInt16LE(8) === pageKinds.branch) {
        stack.push(...elements.map(({ child }) => child).reverse());
      } else {
        yield* elements;
      }
    }
  }

  #parseElements(page: Buffer): readonly Element[] {
    const kind = page.readUInt16LE(8);
    const isBranch = kind === pageKinds.branch;
    if (!isBranch && kind !== pageKinds.leaf)
      throw this.#damagedError(`a page has the unexpected type ${kind}`);
    const count = page.readUInt16LE(10);
    if (pageHeaderSize + count * elementHeaderSize > page.length)
      throw this.#damagedError('a page is truncated');
    return Array.from({ length: count }, (_, index) => {
      const headerOffset = pageHeaderSize + index * elementHeaderSize;
      const words = [0, 4, 8, 12].map((offset) => page.readUInt32LE(headerOffset + offset));
      const [first = 0, second = 0, third = 0, fourth = 0] = words;
      const keyOffset = headerOffset + (isBranch ? first : second);
      const valueOffset = keyOffset + (isBranch ? second : third);
      const end = valueOffset + (isBranch ? 0 : fourth);
      if (end > page.length) throw this.#damagedError('an element extends beyond its page');
      return {
        key: page.subarray(keyOffset, valueOffset),
        value: page.subarray(valueOffset, end),
        flags: isBranch ? 0 : first,
        child: isBranch ? third + fourth * 0x1_0000_0000 : 0,
      };
    });
  }

  /**
   * Returns the newer of the two meta pages. An invalid one is ignored, because a write to it may
   * have been interrupted.
   */
  #readLatestMeta(): Meta {
    const metas = [0, 1].flatMap((id) => {
      const offset = id * this.#pageSize + pageHeaderSize;
      if (offset + metaSize > this.#size) return [];
      const bytes = this.#read(offset, metaSize);
      if (!isValidMeta(bytes)) return [];
      const [root = 0, , freelist = 0, pages = 0, transaction = 0] = [16, 24, 32, 40, 48].map(
        (fieldOffset) => Number(bytes.readBigUInt64LE(fieldOffset)),
      );
      return [{ root, freelist, pages, transaction }];
    });
    const [latest] = metas.sort((a, b) => b.transaction - a.transaction);
    if (latest === undefined) throw this.#damagedError('it has no valid header');
    return latest;
  }

  /** Verifies the trailing SHA-256 checksum, if there is one. Only snapshots have it. */
  #checkHash(): void {
    if (this.#size % 512 !== 32) return;
    const hash = createHash('sha256');
    const end = this.#size - 32;
    const chunkSize = 1024 * 1024;
    for (let offset = 0; offset < end; offset += chunkSize)
      hash.update(this.#read(offset, Math.min(chunkSize, end - offset)));
    if (!hash.digest().equals(this.#read(end, 32)))
      throw this.#damagedError('its SHA-256 checksum does not match');
  }

  #read(offset: number, length: number): Buffer {
    if (offset + length > this.#size) throw this.#damagedError('it is truncated');
    const bytes = Buffer.allocUnsafe(length);
    readSync(this.#descriptor, bytes, 0, length, offset);
    return bytes;
  }

  #damagedError(reason: string): DatabaseError {
    const message = `Cannot read ${this.#path} as an etcd database: ${reason}.`;
    return new DatabaseError('E_DATABASE_DAMAGED', message, { details: { path: this.#path } });
  }
}
