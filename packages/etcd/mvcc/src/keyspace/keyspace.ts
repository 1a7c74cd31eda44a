// The content of a store: the key index, the revision log, the leases and the range of readable
// revisions. `Keyspace` keeps them consistent with each other, but does not validate requests.
// Callers pass the store's next revision with each change, and use the same revision for all
// changes of one request.
import type { Chunk } from './chunk.js';
import { KeyIndex } from './key-index.js';
import type { ChunkSlice } from './key-index.js';
import type { KeyRange } from '../requests/key-range.js';
import { LeaseTable } from './lease-table.js';
import type { Bytes, KeyValue } from '../requests/requests.js';
import { RevisionLog } from './revision-log.js';
import { Version, createTombstone } from './version.js';

export class Keyspace {
  #index = new KeyIndex();
  #log = new RevisionLog();
  #leases = new LeaseTable();
  #revision = 1;
  #compactRevision: number;
  /** Bytes of all versions ever written. */
  #writtenBytes = 0;
  /** Bytes of the versions that compaction has made unreadable. */
  #supersededBytes = 0;
  #putBytes = 0;
  /** How far compaction has progressed, as a position in the revision log. */
  #compactedPosition = 0;
  /** The position in the revision log at which compaction will be complete. */
  #compactTarget = 0;
  /** Holds placed by `holdCompaction`. Compaction frees nothing past the lowest held revision. */
  readonly #compactionHolds = new Set<{ readonly revision: number }>();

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

  get leases(): LeaseTable {
    return this.#leases;
  }

  get revision(): number {
    return this.#revision;
  }

  get compactRevision(): number {
    return this.#compactRevision;
  }

  get bytes(): number {
    return this.#writtenBytes - this.#supersededBytes + this.leases.size * leaseBytes;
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
    copy.#writtenBytes = this.#writtenBytes;
    copy.#putBytes = this.#putBytes;
    return copy;
  }

  /** Adopts all changes of a copy atomically. */
  commitCopy(copy: Keyspace): void {
    this.#index = copy.#index;
    this.#log = copy.#log;
    this.#revision = copy.#revision;
    this.#writtenBytes = copy.#writtenBytes;
    this.#putBytes = copy.#putBytes;
  }

  put(key: Bytes, value: Bytes, lease: bigint, revision: number): void {
    const previous = this.index.get(key);
    const current = previous?.live;
    this.#putBytes += key.length + value.length;
    const content = {
      key,
      createRevision: current?.createRevision ?? revision,
      modRevision: revision,
      version: (current?.version ?? 0) + 1,
      value,
      lease,
    };
    this.#add(new Version(content, previous), previous);
  }

  /** Deletes a key. `current` must be its latest version. */
  delete(current: Version, revision: number): void {
    const { key } = current;
    this.#add(createTombstone(key, revision, current), current);
  }

  /**
   * Deletes the live keys in a range, or only those attached to `options.lease`. Stops after about
   * `options.stepsMax` steps.
   */
  deleteRange(range: KeyRange, options: DeleteRangeOptions): DeleteRangeProgress {
    let stepsLeft = options.stepsMax;
    let deleted = 0;
    let next: Bytes | undefined;
    this.index.forEachChunk(range, (slice) => {
      const { chunk, start } = slice;
      if (hasNothingToDelete(slice, options)) return true;
      if (stepsLeft <= 0) {
        next = chunk.keys[start];
        return false;
      }
      if (canDeleteInBulk(slice, options)) {
        stepsLeft -= stepsPerBulkDelete;
        deleted += this.#deleteChunk(slice.getWritable(), options.revision);
        return true;
      }
      const end = Math.min(slice.end, start + stepsLeft);
      stepsLeft -= end - start;
      deleted += this.#deleteKeys({ ...slice, end }, options);
      if (end < slice.end) next = chunk.keys[end];
      return end === slice.end;
    });
    return { deleted, next };
  }

  /** Estimates how many steps it takes to delete the range. */
  stepsToDelete(range: KeyRange, returnsPrevKvs: boolean): number {
    const options = returnsPrevKvs ? { prevKvs: [] } : {};
    let steps = 0;
    this.index.forEachChunk(range, (slice) => {
      if (hasNothingToDelete(slice, options)) return true;
      steps += canDeleteInBulk(slice, options) ? stepsPerBulkDelete : slice.end - slice.start;
      return true;
    });
    return steps;
  }

  /** Makes older revisions unreadable immediately. `continueCompaction` frees them later. */
  compact(revision: number): void {
    this.#compactRevision = revision;
    this.#compactTarget = this.log.find(revision + 1);
    this.#supersededBytes = this.log.supersededBefore(this.#compactTarget);
  }

  /** Advances the revision by `count`. The skipped revisions cannot be read. */
  bumpRevision(count: number): void {
    // Each readable revision must have an entry in the log, so write a tombstone for the empty key.
    // No client can request that key.
    this.#add(createTombstone('', this.#revision + count, undefined), undefined);
    this.compact(this.#revision);
  }

  get isCompacting(): boolean {
    return this.#compactedPosition < this.#compactTarget;
  }

  /**
   * Advances compaction by up to `versionsMax` log entries and frees the older versions of their
   * keys. Returns true if more can be freed now.
   */
  continueCompaction(versionsMax: number): boolean {
    let revision = this.#compactRevision;
    for (const hold of this.#compactionHolds) revision = Math.min(revision, hold.revision);
    const limit = this.log.find(revision + 1);
    const end = Math.min(this.#compactedPosition + versionsMax, limit);
    for (; this.#compactedPosition < end; this.#compactedPosition += 1) {
      const version = this.log.at(this.#compactedPosition);
      if (version === undefined) continue;
      // No readable revision needs an older version of this key, so free those versions.
      version.forgetPrevious();
      const isDeleted = version.version === 0 && this.index.get(version.key) === version;
      if (isDeleted) this.index.remove(version.key);
    }
    // Keep the compacted revision itself, because watchers may still start there.
    this.log.dropBefore(Math.min(end, this.log.find(revision)));
    return this.#compactedPosition < limit;
  }

  /**
   * Keeps all currently readable revisions from being freed until the returned function is called.
   * Compactions that were requested earlier still proceed, because overlapping reads could
   * otherwise block them forever. Pass -1 to pause those too.
   */
  holdCompaction(revision = this.#compactRevision): () => void {
    const hold = { revision };
    this.#compactionHolds.add(hold);
    return () => void this.#compactionHolds.delete(hold);
  }

  /** Adds a version from a snapshot. The versions of each key must be loaded oldest first. */
  load(kv: KeyValue): void {
    const previous = this.index.get(kv.key);
    const version = new Version(kv, previous);
    if (kv.modRevision >= this.#compactRevision) {
      this.#add(version, previous);
      return;
    }
    this.#writtenBytes += version.bytes;
    this.index.set(version, previous);
    this.leases.move(version.key, 0n, version.lease);
  }

  finishLoading(): void {
    this.compact(this.#compactRevision);
  }

  #deleteKeys({ chunk, start, end, getWritable }: ChunkSlice, options: DeleteRangeOptions): number {
    const { revision, lease, prevKvs } = options;
    let deleted = 0;
    for (let slot = start; slot < end; slot += 1) {
      const current = chunk.liveVersionAt(slot);
      if (current === undefined || (lease !== undefined && current.lease !== lease)) continue;
      const deletion = createTombstone(current.key, revision, current);
      getWritable().replace(slot, deletion);
      this.#record(deletion, current);
      prevKvs?.push(current);
      deleted += 1;
    }
    return deleted;
  }

  #deleteChunk(chunk: Chunk, revision: number): number {
    const { rangeTombstone, writtenBytes, supersededBytes } = chunk.deleteAll(revision);
    this.#revision = revision;
    this.#writtenBytes += writtenBytes;
    this.log.pushRangeTombstone(rangeTombstone, supersededBytes);
    return rangeTombstone.count;
  }

  #add(version: Version, previous: Version | undefined): void {
    this.index.set(version, previous);
    this.#record(version, previous);
  }

  /** Records a change everywhere except in the index: the revision, byte counts, log and leases. */
  #record(version: Version, previous: Version | undefined): void {
    const { bytes } = version;
    this.#revision = version.modRevision;
    this.#writtenBytes += bytes;
    this.log.push(version, (previous?.live?.bytes ?? 0) + (version.version === 0 ? bytes : 0));
    this.leases.move(version.key, previous?.lease ?? 0n, version.lease);
  }
}

const leaseBytes = 64;

type DeleteRangeOptions = {
  readonly revision: number;
  readonly stepsMax: number;
  /** If set, only the keys attached to this lease are deleted. */
  readonly lease?: bigint;
  /** If set, receives the deleted key-value pairs. */
  readonly prevKvs?: Version[] | undefined;
};

type DeleteRangeProgress = {
  readonly deleted: number;
  /** The key to continue from, or undefined if the deletion is complete. */
  readonly next: Bytes | undefined;
};

type DeleteFilter = Pick<DeleteRangeOptions, 'lease' | 'prevKvs'>;

function hasNothingToDelete({ chunk, start, end }: ChunkSlice, { lease }: DeleteFilter): boolean {
  return start === end || chunk.liveCount === 0 || (lease !== undefined && chunk.leasedCount === 0);
}

/** True if the whole chunk can be deleted with a range tombstone, without visiting its keys. */
function canDeleteInBulk(
  { chunk, start, end }: ChunkSlice,
  { lease, prevKvs }: DeleteFilter,
): boolean {
  const coversChunk = end - start === chunk.keys.length && chunk.liveCount >= bulkDeleteKeysMin;
  return (
    coversChunk &&
    !chunk.hasRangeTombstone &&
    chunk.leasedCount === 0 &&
    lease === undefined &&
    prevKvs === undefined
  );
}

/**
 * Minimum number of live keys in a chunk for a bulk deletion. For fewer keys, individual tombstones
 * use less memory.
 */
const bulkDeleteKeysMin = 32;

/** Deleting a chunk in bulk takes about as long as deleting this many single keys. */
const stepsPerBulkDelete = 8;
