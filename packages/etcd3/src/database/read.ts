// Reads an etcd database: a snapshot from `etcdctl snapshot save`, or the `db` file of a data
// directory.
import { createHash } from 'node:crypto';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import type { AuthData } from '@corral/mvcc';
import { alarmMember } from '../messages/maintenance.js';
import type { AlarmMember } from '../messages/maintenance.js';
import type { Meta, Pair } from './layout.js';
import {
  DatabaseError,
  bucketFlag,
  checksum,
  elementHeadSize,
  formatVersion,
  magic,
  metaSize,
  pageHeadSize,
  pageKinds,
} from './layout.js';
import type { Progress, StoredLease, StoredRevision } from './records.js';
import { authDataOf, leaseOf, progressOf, revisionOf } from './records.js';

type Element = Pair & { readonly flags: number; readonly child: number };

function pairOf({ key, value }: Element): Pair {
  return { key, value };
}

export type DatabaseReaderOptions = {
  /** Whether to skip the verification of the trailing SHA-256 checksum. */
  readonly skipsHash?: boolean;
};

function isWholeMeta(bytes: Buffer): boolean {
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
  const meta = start.subarray(pageHeadSize);
  if (meta.length < metaSize || !isWholeMeta(meta)) return undefined;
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
    this.#descriptor = openSync(path, 'r');
    try {
      const stats = fstatSync(this.#descriptor);
      if (stats.isDirectory()) throw this.#damaged('it is a directory');
      if (!stats.isFile()) throw this.#damaged('it is not a regular file');
      this.#size = stats.size;
      const first = this.#read(0, pageHeadSize + metaSize);
      this.#pageSize = first.readUInt32LE(pageHeadSize + 8);
      this.#meta = this.#newestMeta();
      if (this.size > this.#size) throw this.#damaged('it is truncated');
      // Last, because it reads the whole file.
      if (!skipsHash) this.#checkHash();
    } catch (error) {
      closeSync(this.#descriptor);
      throw error;
    }
  }

  /** Yields all revisions that have not been compacted, in order. */
  *revisions(): Generator<StoredRevision> {
    for (const pair of this.pairs('key')) yield revisionOf(pair);
  }

  leases(): readonly StoredLease[] {
    return Array.from(this.pairs('lease'), leaseOf);
  }

  progress(): Progress {
    return progressOf(this.pairs('meta'));
  }

  /** Users and roles. */
  auth(): AuthData {
    const pairsOf = (bucket: string): readonly Pair[] => [...this.pairs(bucket)];
    return authDataOf({
      auth: pairsOf('auth'),
      authRoles: pairsOf('authRoles'),
      authUsers: pairsOf('authUsers'),
    });
  }

  /** The alarms that were active. */
  alarms(): readonly AlarmMember[] {
    return Array.from(this.pairs('alarm'), ({ key }) => alarmMember.decode(key));
  }

  /** A version such as "3.5.0". Undefined if it was never written, as in Corral's snapshots. */
  clusterVersion(): string | undefined {
    return this.#text('cluster', 'clusterVersion');
  }

  /** The etcd version whose schema the buckets follow; undefined before 3.6. */
  storageVersion(): string | undefined {
    return this.#text('meta', 'storageVersion');
  }

  /** The size of the pages in use, excluding the trailing SHA-256 checksum. */
  get size(): number {
    return this.#meta.pages * this.#pageSize;
  }

  /** The names of the buckets, sorted. */
  buckets(): readonly string[] {
    return Array.from(this.#elements(this.#meta.root), ({ key }) => key.toString());
  }

  /** Yields a bucket's pairs sorted by key, or nothing if the bucket does not exist. */
  *pairs(bucket: string): Generator<Pair> {
    for (const { key, value, flags } of this.#elements(this.#meta.root)) {
      if ((flags & bucketFlag) === 0 || key.toString() !== bucket) continue;
      const root = Number(value.readBigUInt64LE());
      // A small bucket is stored inline in its value, after a header of two 64-bit numbers.
      if (root === 0) yield* this.#elementsOf(value.subarray(16)).map(pairOf);
      else for (const element of this.#elements(root)) yield pairOf(element);
    }
  }

  [Symbol.dispose](): void {
    closeSync(this.#descriptor);
  }

  #text(bucket: string, name: string): string | undefined {
    for (const { key, value } of this.pairs(bucket)) {
      if (key.toString() === name) return value.toString();
    }
    return undefined;
  }

  /** Yields the leaf elements under a page. Guards against cycles in a damaged file. */
  *#elements(root: number): Generator<Element> {
    const left = [root];
    let pagesLeft = this.#meta.pages;
    for (let id = left.pop(); id !== undefined; id = left.pop()) {
      if (pagesLeft-- === 0) throw this.#damaged('its pages form a cycle');
      const head = this.#read(id * this.#pageSize, pageHeadSize);
      const length = (head.readUInt32LE(12) + 1) * this.#pageSize;
      const elements = this.#elementsOf(this.#read(id * this.#pageSize, length));
      if (head.readUInt16LE(8) === pageKinds.branch) {
        left.push(...elements.map(({ child }) => child).reverse());
      } else {
        yield* elements;
      }
    }
  }

  #elementsOf(page: Buffer): readonly Element[] {
    const kind = page.readUInt16LE(8);
    const isBranch = kind === pageKinds.branch;
    if (!isBranch && kind !== pageKinds.leaf)
      throw this.#damaged(`a page has the unexpected type ${kind}`);
    const count = page.readUInt16LE(10);
    if (pageHeadSize + count * elementHeadSize > page.length)
      throw this.#damaged('a page is truncated');
    return Array.from({ length: count }, (_, index) => {
      const head = pageHeadSize + index * elementHeadSize;
      const numbers = [0, 4, 8, 12].map((offset) => page.readUInt32LE(head + offset));
      const [first = 0, second = 0, third = 0, fourth = 0] = numbers;
      const keyAt = head + (isBranch ? first : second);
      const valueAt = keyAt + (isBranch ? second : third);
      const end = valueAt + (isBranch ? 0 : fourth);
      if (end > page.length) throw this.#damaged('an element extends beyond its page');
      return {
        key: page.subarray(keyAt, valueAt),
        value: page.subarray(valueAt, end),
        flags: isBranch ? 0 : first,
        child: isBranch ? third + fourth * 0x1_0000_0000 : 0,
      };
    });
  }

  /** Checks both meta pages, because an interrupted write may have left one of them invalid. */
  #newestMeta(): Meta {
    const metas = [0, 1].flatMap((id) => {
      const offset = id * this.#pageSize + pageHeadSize;
      if (offset + metaSize > this.#size) return [];
      const bytes = this.#read(offset, metaSize);
      if (!isWholeMeta(bytes)) return [];
      const [root = 0, , freelist = 0, pages = 0, transaction = 0] = [16, 24, 32, 40, 48].map(
        (at) => Number(bytes.readBigUInt64LE(at)),
      );
      return [{ root, freelist, pages, transaction }];
    });
    const [newest] = metas.sort((one, other) => other.transaction - one.transaction);
    if (newest === undefined) throw this.#damaged('it has no valid header');
    return newest;
  }

  /** Only snapshots end with a SHA-256 checksum. */
  #checkHash(): void {
    if (this.#size % 512 !== 32) return;
    const hash = createHash('sha256');
    const end = this.#size - 32;
    const step = 1024 * 1024;
    for (let at = 0; at < end; at += step) hash.update(this.#read(at, Math.min(step, end - at)));
    if (!hash.digest().equals(this.#read(end, 32)))
      throw this.#damaged('its SHA-256 checksum does not match');
  }

  #read(offset: number, length: number): Buffer {
    if (offset + length > this.#size) throw this.#damaged('it is truncated');
    const bytes = Buffer.allocUnsafe(length);
    readSync(this.#descriptor, bytes, 0, length, offset);
    return bytes;
  }

  #damaged(why: string): DatabaseError {
    const message = `Cannot read ${this.#path} as an etcd database: ${why}.`;
    return new DatabaseError('E_DATABASE_DAMAGED', message, { details: { path: this.#path } });
  }
}
