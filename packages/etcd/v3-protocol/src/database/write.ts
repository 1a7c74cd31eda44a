// Writes an etcd database file that `etcdctl snapshot restore` accepts. It is produced in chunks,
// so that it is never fully in memory.
import { createHash } from 'node:crypto';
import type { AuthData } from '@corral/mvcc';
import type { Meta } from './layout.js';
import { pageSize } from './layout.js';
import type { Bucket, Page } from './pages.js';
import { renderMetaPage, layOutPages } from './pages.js';
import type { DatabaseProgress, StoredLease, StoredMember, StoredRevision } from './records.js';
import {
  encodeAuthBuckets,
  encodeLease,
  encodeMembers,
  encodeProgress,
  encodeRevision,
} from './records.js';

export type DatabaseContent = {
  /**
   * Yields the revisions in ascending order. It is called more than once, and must yield the same
   * revisions each time.
   */
  readonly revisions: () => Iterable<StoredRevision>;
  readonly leases: readonly StoredLease[];
  readonly progress: DatabaseProgress;
  /** Users and roles. Default: none. */
  readonly auth?: AuthData | undefined;
  /**
   * The cluster's members. Only a database in a data directory needs them, because restoring a
   * snapshot writes a new member list. Default: none.
   */
  readonly members?: readonly StoredMember[] | undefined;
};

/** The size of the blobs in which etcd sends a snapshot. */
const chunkSize = 32 * 1024;

export class DatabaseFile {
  readonly #buckets: readonly Bucket[];
  #layout: Generator<Page, Omit<Meta, 'transaction'>>;
  #meta: Omit<Meta, 'transaction'> | undefined;

  constructor(content: DatabaseContent) {
    this.#buckets = buildBuckets(content);
    this.#layout = layOutPages(this.#buckets);
  }

  /**
   * Computes the file's size, which its first page must state. Each call lays out at most
   * `pagesMax` pages, so that a server can do other work in between. Returns true once the size is
   * known.
   */
  measure(pagesMax = Infinity): boolean {
    for (let remaining = pagesMax; remaining > 0 && this.#meta === undefined; remaining--) {
      const step = this.#layout.next();
      if (step.done === true) this.#meta = step.value;
    }
    return this.#meta !== undefined;
  }

  /** The total size of all chunks, including the checksum. */
  get size(): number {
    return this.databaseBytes + 32;
  }

  /** The size without the trailing SHA-256 checksum. */
  get databaseBytes(): number {
    return this.#getMeta().pages * pageSize;
  }

  /**
   * Yields the file in 32 KiB chunks, followed by a final chunk with their SHA-256 checksum. Only
   * snapshots need that checksum: a database in a data directory has none.
   */
  *chunks(): Generator<Buffer> {
    const meta = this.#getMeta();
    const hash = createHash('sha256');
    let buffered: Buffer[] = [renderMetaPage(0, meta), renderMetaPage(1, meta)];
    let length = 2 * pageSize;
    let pages = 2;
    for (const page of layOutPages(this.#buckets)) {
      buffered.push(page.render());
      length += page.count * pageSize;
      pages += page.count;
      if (length < chunkSize) continue;
      const bytes = Buffer.concat(buffered);
      const fullChunksLength = length - (length % chunkSize);
      for (let offset = 0; offset < fullChunksLength; offset += chunkSize) {
        const chunk = bytes.subarray(offset, offset + chunkSize);
        hash.update(chunk);
        yield chunk;
      }
      buffered = [bytes.subarray(fullChunksLength)];
      length -= fullChunksLength;
    }
    if (pages !== meta.pages) throw new Error('The data changed while it was written.');
    const remainder = Buffer.concat(buffered);
    hash.update(remainder);
    if (remainder.length > 0) yield remainder;
    yield hash.digest();
  }

  #getMeta(): Omit<Meta, 'transaction'> {
    this.measure();
    return this.#meta as Omit<Meta, 'transaction'>;
  }
}

const noAuth = { auth: [], authRoles: [], authUsers: [] };

/** Returns the buckets sorted by name. */
function buildBuckets(content: DatabaseContent): readonly Bucket[] {
  const { revisions, leases, progress, auth, members = [] } = content;
  const {
    auth: settings,
    authRoles,
    authUsers,
  } = auth === undefined ? noAuth : encodeAuthBuckets(auth);
  const emptyBucket = (name: string): Bucket => ({ name, pairs: () => [] });
  const leasePairs = leases.map(encodeLease).sort((a, b) => a.key.compare(b.key));
  return [
    emptyBucket('alarm'),
    { name: 'auth', pairs: () => settings },
    { name: 'authRoles', pairs: () => authRoles },
    { name: 'authUsers', pairs: () => authUsers },
    emptyBucket('cluster'),
    {
      name: 'key',
      *pairs() {
        for (const revision of revisions()) yield encodeRevision(revision);
      },
    },
    { name: 'lease', pairs: () => leasePairs },
    { name: 'members', pairs: () => encodeMembers(members) },
    emptyBucket('members_removed'),
    { name: 'meta', pairs: () => encodeProgress(progress, members) },
  ];
}
