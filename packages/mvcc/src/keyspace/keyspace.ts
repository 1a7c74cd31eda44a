// The content of a store: index, log and leases, changed together, with the revisions that can be read. It
// checks nothing. `revision` of a change is the store's next one, the same for all changes of a request.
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
  /** Bytes of all versions that were ever written, and of those that no revision needs any more. */
  #written = 0;
  #superseded = 0;
  #putBytes = 0;
  /** Places of the log: compaction has done its work up to the one and has to go on to the other. */
  #compacted = 0;
  #toCompact = 0;
  /** The revisions that those who hold compaction let it come to. */
  readonly #holders = new Set<{ readonly revision: number }>();

  /** -1: nothing was compacted yet. */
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

  /** Keys and values of all that was put since the start, or since a snapshot took the place of everything. */
  get putBytes(): number {
    return this.#putBytes;
  }

  /**
   * Another keyspace with this content, for a change that takes long: what is done there is not seen here until
   * `commitCopy`. Leases alone are the same for both. Nothing else may change this one meanwhile.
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

  /** Takes the changes of a copy, all at once. */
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

  /** `living` is the newest version of its key. */
  delete(living: Version, revision: number): void {
    const { key } = living;
    this.#add(tombstone(key, revision, living), living);
  }

  /** Deletes the keys of a range that are there, or those of them that hang on a lease. */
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

  /** About how many steps a deletion of the range takes. */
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

  /** All that is not to be read any more is forgotten at once, and freed by `continueCompaction`. */
  compact(revision: number): void {
    this.#compactRevision = revision;
    this.#toCompact = this.log.find(revision + 1);
    this.#superseded = this.log.supersededBefore(this.#toCompact);
  }

  /** The next change comes `count` revisions later. Those that are left out cannot be read. */
  leaveOut(count: number): void {
    // Each revision that can be read has a change. No client can ask for the empty key.
    this.#add(tombstone('', this.#revision + count, undefined), undefined);
    this.compact(this.#revision);
  }

  get isCompacting(): boolean {
    return this.#compacted < this.#toCompact;
  }

  /** Frees what hangs on so many versions at most; true while there is more to do now. */
  continueCompaction(versionsMax: number): boolean {
    let revision = this.#compactRevision;
    for (const holder of this.#holders) revision = Math.min(revision, holder.revision);
    const free = this.log.find(revision + 1);
    const end = Math.min(this.#compacted + versionsMax, free);
    for (; this.#compacted < end; this.#compacted += 1) {
      const version = this.log.at(this.#compacted);
      if (version === undefined) continue;
      // This one or a later one answers for every revision that can still be read.
      version.forgetPrevious();
      const isGone = version.version === 0 && this.index.get(version.key) === version;
      if (isGone) this.index.remove(version.key);
    }
    // Watchers may still begin at the compacted revision itself.
    this.log.dropBefore(Math.min(end, this.log.find(revision)));
    return this.#compacted < free;
  }

  /**
   * Keeps what can be read now until the function that it gives is called. Earlier compactions go on, or those who
   * read one after the other would hold them up for ever.
   */
  holdCompaction(revision = this.#compactRevision): () => void {
    const holder = { revision };
    this.#holders.add(holder);
    return () => void this.#holders.delete(holder);
  }

  /** Adds a version from a snapshot, older ones of the same key first. */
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

  /** All that a change means outside of the index. */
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
  /** Deletes its keys alone. */
  readonly lease?: bigint;
  /** Gets the pairs that are deleted. */
  readonly prevKvs?: Version[] | undefined;
};

export type DeletedPart = {
  readonly deleted: number;
  /** The key from which it has to go on; undefined: that was all. */
  readonly next: Bytes | undefined;
};

type Wanted = Pick<RangeDeletion, 'lease' | 'prevKvs'>;

/** A deletion finds nothing in this part. */
function isSpared({ chunk, start, end }: ChunkPart, { lease }: Wanted): boolean {
  return start === end || chunk.living === 0 || (lease !== undefined && chunk.leased === 0);
}

/** The whole chunk goes, and nobody has to look at its keys. */
function canSweep({ chunk, start, end }: ChunkPart, { lease, prevKvs }: Wanted): boolean {
  const isWhole = end - start === chunk.keys.length && chunk.living >= sweptLeast;
  return (
    isWhole && !chunk.isSwept && chunk.leased === 0 && lease === undefined && prevKvs === undefined
  );
}

/** Fewer keys take less memory with tombstones of their own. */
const sweptLeast = 32;

/** A sweep takes about as long as the deletion of so many single keys. */
const stepsPerSweep = 8;
