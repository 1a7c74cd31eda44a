// Writes an etcd database file that `etcdctl snapshot restore` accepts. It is produced in chunks,
// so that it is never fully in memory.
import { createHash } from 'node:crypto';
import type { AuthData } from '@corral/mvcc';
import type { Meta } from './layout.js';
import { pageSize } from './layout.js';
import type { Bucket, Page } from './pages.js';
import { metaPage, pagesOf } from './pages.js';
import type { Progress, StoredLease, StoredMember, StoredRevision } from './records.js';
import { authPairs, leasePair, memberPairs, progressPairs, revisionPair } from './records.js';

export type DatabaseContent = {
  /** Yields the revisions in ascending order. It is called twice and must yield the same both times. */
  readonly revisions: () => Iterable<StoredRevision>;
  readonly leases: readonly StoredLease[];
  readonly progress: Progress;
  /** Users and roles. Default: none. */
  readonly auth?: AuthData | undefined;
  /** Only needed for a member's database. Default: none, because restoring a snapshot writes its own members. */
  readonly members?: readonly StoredMember[] | undefined;
};

/** The size of the blobs in which etcd sends a snapshot. */
const chunkSize = 32 * 1024;

export class DatabaseFile {
  readonly #buckets: readonly Bucket[];
  #measuring: Generator<Page, Omit<Meta, 'transaction'>>;
  #meta: Omit<Meta, 'transaction'> | undefined;

  constructor(content: DatabaseContent) {
    this.#buckets = bucketsOf(content);
    this.#measuring = pagesOf(this.#buckets);
  }

  /**
   * Computes the file's size, which its first page must state. Each call lays out at most
   * `pagesMax` pages, so that a server can do other work in between. Returns true once the size is
   * known.
   */
  measure(pagesMax = Infinity): boolean {
    for (let left = pagesMax; left > 0 && this.#meta === undefined; left--) {
      const step = this.#measuring.next();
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
    return this.#measured().pages * pageSize;
  }

  /**
   * Yields the file in 32 KiB chunks, followed by their SHA-256 checksum. A member's database file
   * omits that last chunk.
   */
  *chunks(): Generator<Buffer> {
    const meta = this.#measured();
    const hash = createHash('sha256');
    let waiting: Buffer[] = [metaPage(0, meta), metaPage(1, meta)];
    let length = 2 * pageSize;
    let pages = 2;
    for (const page of pagesOf(this.#buckets)) {
      waiting.push(page.render());
      length += page.count * pageSize;
      pages += page.count;
      if (length < chunkSize) continue;
      const bytes = Buffer.concat(waiting);
      const whole = length - (length % chunkSize);
      for (let at = 0; at < whole; at += chunkSize) {
        const chunk = bytes.subarray(at, at + chunkSize);
        hash.update(chunk);
        yield chunk;
      }
      waiting = [bytes.subarray(whole)];
      length -= whole;
    }
    if (pages !== meta.pages) throw new Error('The data changed while it was written.');
    const last = Buffer.concat(waiting);
    hash.update(last);
    if (last.length > 0) yield last;
    yield hash.digest();
  }

  #measured(): Omit<Meta, 'transaction'> {
    this.measure();
    return this.#meta as Omit<Meta, 'transaction'>;
  }
}

const noAuth = { auth: [], authRoles: [], authUsers: [] };

/** Returns the buckets sorted by name. */
function bucketsOf(content: DatabaseContent): readonly Bucket[] {
  const { revisions, leases, progress, auth, members = [] } = content;
  const { auth: settings, authRoles, authUsers } = auth === undefined ? noAuth : authPairs(auth);
  const empty = (name: string): Bucket => ({ name, pairs: () => [] });
  const leasePairs = leases.map(leasePair).sort((one, other) => one.key.compare(other.key));
  return [
    empty('alarm'),
    { name: 'auth', pairs: () => settings },
    { name: 'authRoles', pairs: () => authRoles },
    { name: 'authUsers', pairs: () => authUsers },
    empty('cluster'),
    {
      name: 'key',
      *pairs() {
        for (const revision of revisions()) yield revisionPair(revision);
      },
    },
    { name: 'lease', pairs: () => leasePairs },
    { name: 'members', pairs: () => memberPairs(members) },
    empty('members_removed'),
    { name: 'meta', pairs: () => progressPairs(progress, members) },
  ];
}
