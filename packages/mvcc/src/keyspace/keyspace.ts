// The content of a store: the key index, revision log and leases, which change together, and the
// range of readable revisions. It validates nothing. The `revision` of a change must be the store's
// next revision, and is the same for all changes of one request.
import type { Chunk } from './chunk.js';
import { KeyIndex } from './key-index.js';
import type { ChunkPart } from './key-index.js';
import type { KeyRange } from '../requests/key-range.js';
import { LeaseBook } from './lease-book.js';
import type { Bytes, KeyValue } from '../requests/requests.js';
import { RevisionLog } from './revision-log.js';
import { Version, tombstone } from './version.js';

export class Keyspace {
  #index = new KeyIndex();
  #log = new RevisionLog();
  #leases = new LeaseBook();
  #revision = 1;
  #compactRevision: number;
  /** Bytes of all versions ever written. `#supersededBytes` counts those that no readable revision needs. */
  #written = 0;
  #superseded = 0;
  #putBytes = 0;
  /**
   * Log positions. Compaction has freed everything before `#compactedPosition`, and must continue
   * to `#compactTarget`.
   */
  #compacted = 0;
  #toCompact = 0;
  /** Each hold keeps compaction from freeing anything past its revision. */
  readonly #holders = new Set<{ readonly revision: number }>();

  /** A `compactRevision` of -1 means that nothing has been compacted. */
  constructor(compactRevision = -1) {
    this.#compactRevision = compactRevision;
  }

  get index(): KeyIndex {
    return this.#index;
  }

  get log(): RevisionLog {
    return this.#log;
  }

  get leases(): LeaseBook {
    return this.#leases;
  }

  get revision(): number {
    return this.#revision;
  }

  get compactRevision(): number {
    return this.#compactRevision;
  }

  get bytes(): number {
    return this.#written - this.#superseded + this.leases.size * leaseBytes;
  }

  /** Total size of the keys and values put since startup or since the last snapshot was restored. */
  get putBytes(): number {
    return this.#putBytes;
  }

  /**
   * Returns a copy for a long-running write, whose changes stay invisible here until `commitCopy`.
   * Only the leases are shared. This keyspace must not be modified in the meantime.
   */
  copy(): Keyspace {
    const copy = new Keyspace(this.#compactRevision);
    copy.#index = this.#index.copy();
    copy.#log = this.#log.copy();
    copy.#leases = this.#leases;
    copy.#revision = this.#revision;
    copy.#written = this.#written;
    copy.#putBytes = this.#putBytes;
    return copy;
  }

  /** Adopts all changes of a copy atomically. */
  become(copy: Keyspace): void {
    this.#index = copy.#index;
    this.#log = copy.#log;
    this.#revision = copy.#revision;
    this.#written = copy.#written;
    this.#putBytes = copy.#putBytes;
  }

  put(key: Bytes, value: Bytes, lease: bigint, revision: number): void {
    const before = this.index.get(key);
    const living = before?.living;
    this.#putBytes += key.length + value.length;
    const content = {
      key,
      createRevision: living?.createRevision ?? revision,
      modRevision: revision,
      version: (living?.version ?? 0) + 1,
      value,
      lease,
    };
    this.#add(new Version(content, before), before);
  }

  /** `current` must be the latest version of its key. */
  delete(living: Version, revision: number): void {
    const { key } = living;
    this.#add(tombstone(key, revision, living), living);
  }

  /**
   * Deletes the live keys in a range, or only those attached to `options.lease`. Stops after about
   * `options.stepsMax` steps.
   */
  deleteRange(range: KeyRange, options: RangeDeletion): DeletedPart {
    let left = options.stepsMax;
    let deleted = 0;
    let next: Bytes | undefined;
    this.index.eachChunk(range, (part) => {
      const { chunk, start } = part;
      if (isSpared(part, options)) return true;
      if (left <= 0) {
        next = chunk.keys[start];
        return false;
      }
      if (canSweep(part, options)) {
        left -= stepsPerSweep;
        deleted += this.#sweep(part.own(), options.revision);
        return true;
      }
      const end = Math.min(part.end, start + left);
      left -= end - start;
      deleted += this.#deleteKeys({ ...part, end }, options);
      if (end < part.end) next = chunk.keys[end];
      return end === part.end;
    });
    return { deleted, next };
  }

  /** Estimates how many steps it takes to delete the range. */
  stepsToDelete(range: KeyRange, seesPairs: boolean): number {
    const options = seesPairs ? { prevKvs: [] } : {};
    let steps = 0;
    this.index.eachChunk(range, (part) => {
      if (isSpared(part, options)) return true;
      steps += canSweep(part, options) ? stepsPerSweep : part.end - part.start;
      return true;
    });
    return steps;
  }

  /** Makes older revisions unreadable immediately. `continueCompaction` frees them later. */
  compact(revision: number): void {
    this.#compactRevision = revision;
    this.#toCompact = this.log.find(revision + 1);
    this.#superseded = this.log.supersededBefore(this.#toCompact);
  }

  /** Advances the revision by `count`. The skipped revisions cannot be read. */
  leaveOut(count: number): void {
    // Every readable revision needs a change, so write a tombstone for the empty key, which no
    // client can request.
    this.#add(tombstone('', this.#revision + count, undefined), undefined);
    this.compact(this.#revision);
  }

  get isCompacting(): boolean {
    return this.#compacted < this.#toCompact;
  }

  /** Frees the history behind at most `versionsMax` versions. Returns true if more can be freed now. */
  continueCompaction(versionsMax: number): boolean {
    let revision = this.#compactRevision;
    for (const holder of this.#holders) revision = Math.min(revision, holder.revision);
    const free = this.log.find(revision + 1);
    const end = Math.min(this.#compacted + versionsMax, free);
    for (; this.#compacted < end; this.#compacted += 1) {
      const version = this.log.at(this.#compacted);
      if (version === undefined) continue;
      // Every revision that is still readable sees this version or a later one.
      version.forgetPrevious();
      const isGone = version.version === 0 && this.index.get(version.key) === version;
      if (isGone) this.index.remove(version.key);
    }
    // Keep the compacted revision itself, because watchers may still start there.
    this.log.dropBefore(Math.min(end, this.log.find(revision)));
    return this.#compacted < free;
  }

  /**
   * Preserves everything that is readable now, until the returned function is called. Earlier
   * compactions continue. Otherwise a series of overlapping reads could block them forever.
   */
  holdCompaction(revision = this.#compactRevision): () => void {
    const holder = { revision };
    this.#holders.add(holder);
    return () => void this.#holders.delete(holder);
  }

  /** Adds a version from a snapshot. The versions of each key must be loaded oldest first. */
  load(kv: KeyValue): void {
    const before = this.index.get(kv.key);
    const version = new Version(kv, before);
    if (kv.modRevision >= this.#compactRevision) {
      this.#add(version, before);
      return;
    }
    this.#written += version.bytes;
    this.index.set(version, before);
    this.leases.move(version.key, 0n, version.lease);
  }

  finishLoading(): void {
    this.compact(this.#compactRevision);
  }

  #deleteKeys({ chunk, start, end, own }: ChunkPart, options: RangeDeletion): number {
    const { revision, lease, prevKvs } = options;
    let deleted = 0;
    for (let place = start; place < end; place += 1) {
      const living = chunk.livingAt(place);
      if (living === undefined || (lease !== undefined && living.lease !== lease)) continue;
      const deletion = tombstone(living.key, revision, living);
      own().replace(place, deletion);
      this.#record(deletion, living);
      prevKvs?.push(living);
      deleted += 1;
    }
    return deleted;
  }

  #sweep(chunk: Chunk, revision: number): number {
    const { sweep, written, superseded } = chunk.sweep(revision);
    this.#revision = revision;
    this.#written += written;
    this.log.pushSweep(sweep, superseded);
    return sweep.count;
  }

  #add(version: Version, before: Version | undefined): void {
    this.index.set(version, before);
    this.#record(version, before);
  }

  /** Records a change everywhere except in the index: the revision, byte counts, log and leases. */
  #record(version: Version, before: Version | undefined): void {
    const { bytes } = version;
    this.#revision = version.modRevision;
    this.#written += bytes;
    this.log.push(version, (before?.living?.bytes ?? 0) + (version.version === 0 ? bytes : 0));
    this.leases.move(version.key, before?.lease ?? 0n, version.lease);
  }
}

const leaseBytes = 64;

export type RangeDeletion = {
  readonly revision: number;
  readonly stepsMax: number;
  /** If set, only the keys attached to this lease are deleted. */
  readonly lease?: bigint;
  /** If set, receives the deleted key-value pairs. */
  readonly prevKvs?: Version[] | undefined;
};

export type DeletedPart = {
  readonly deleted: number;
  /** The key to continue from, or undefined if the deletion is complete. */
  readonly next: Bytes | undefined;
};

type Wanted = Pick<RangeDeletion, 'lease' | 'prevKvs'>;

function isSpared({ chunk, start, end }: ChunkPart, { lease }: Wanted): boolean {
  return start === end || chunk.living === 0 || (lease !== undefined && chunk.leased === 0);
}

/** True if the whole chunk can be deleted with a range tombstone, without visiting its keys. */
function canSweep({ chunk, start, end }: ChunkPart, { lease, prevKvs }: Wanted): boolean {
  const isWhole = end - start === chunk.keys.length && chunk.living >= sweptLeast;
  return (
    isWhole && !chunk.isSwept && chunk.leased === 0 && lease === undefined && prevKvs === undefined
  );
}

/** For fewer keys, individual tombstones use less memory. */
const sweptLeast = 32;

/** Deleting a chunk in bulk takes about as long as deleting this many single keys. */
const stepsPerSweep = 8;
