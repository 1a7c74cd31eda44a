// A chunk of the key index: a few hundred adjacent keys, the latest version of each, and totals
// over the keys that are not deleted.
import type { Bytes } from '../requests/requests.js';
import { RangeTombstone } from './range-tombstone.js';
import { overheadBytes } from './version.js';
import type { Version } from './version.js';

export class Chunk {
  /**
   * The sorted keys. They are kept in their own array so that a binary search does not have to load
   * the versions, which are scattered in memory.
   */
  readonly keys: Bytes[];
  /** Identifies the `KeyIndex` that may modify this chunk. Any other index must copy the chunk first. */
  readonly owner: object;
  /**
   * The latest version of each key. An element is undefined if `#rangeTombstone` deleted the key
   * and it has not been written since. To save memory, the array may be empty if all elements would
   * be undefined.
   */
  #versions: (Version | undefined)[];
  #rangeTombstone: RangeTombstone | undefined;
  /** Number of keys whose latest version is still represented by `#rangeTombstone`. */
  #bulkDeletedCount = 0;
  #liveCount = 0;
  #bytes = 0;
  #keyBytes = 0;
  #leasedCount = 0;

  constructor(
    owner: object,
    keys: Bytes[],
    versions: (Version | undefined)[],
    rangeTombstone?: RangeTombstone,
  ) {
    this.owner = owner;
    this.keys = keys;
    this.#versions = versions;
    this.#rangeTombstone = rangeTombstone;
    for (const version of versions) this.#updateTotals(version, 1);
    this.#releaseRangeTombstone();
  }

  copyFor(owner: object): Chunk {
    const copy = new Chunk(owner, [...this.keys], []);
    copy.#versions = [...this.#versions];
    copy.#rangeTombstone = this.#rangeTombstone;
    copy.#bulkDeletedCount = this.#bulkDeletedCount;
    copy.#liveCount = this.#liveCount;
    copy.#bytes = this.#bytes;
    copy.#keyBytes = this.#keyBytes;
    copy.#leasedCount = this.#leasedCount;
    return copy;
  }

  /** Returns the latest version of the key in `slot`, which may be a tombstone. */
  versionAt(slot: number): Version | undefined {
    return this.#versions[slot] ?? this.#rangeTombstone?.versionOf(this.keys[slot] ?? '');
  }

  /** Returns the latest version of the key in `slot`, or undefined if the key is deleted. */
  liveVersionAt(slot: number): Version | undefined {
    return this.#versions[slot]?.live;
  }

  /**
   * Returns one version per slot, for a read at `revision`. Call `at(revision)` on a version to get
   * the key's state at that revision. Keys that were already deleted by then may be missing.
   */
  versionsAt(revision: number): readonly (Version | undefined)[] {
    if (this.#rangeTombstone === undefined || revision >= this.#rangeTombstone.modRevision)
      return this.#versions;
    if (this.#versions.length === 0) return this.#rangeTombstone.versions;
    return this.keys.map((_, slot) => this.versionAt(slot));
  }

  /** True if any key's latest version is still the chunk's range tombstone from a bulk deletion. */
  get hasRangeTombstone(): boolean {
    return this.#bulkDeletedCount > 0;
  }

  get liveCount(): number {
    return this.#liveCount;
  }

  get leasedCount(): number {
    return this.#leasedCount;
  }

  countLive(start: number, end: number): number {
    if (this.#liveCount === 0) return 0;
    if (this.#liveCount === this.keys.length) return end - start;
    if (end - start === this.keys.length) return this.#liveCount;
    let count = 0;
    for (let slot = start; slot < end; slot += 1) {
      if (this.liveVersionAt(slot) !== undefined) count += 1;
    }
    return count;
  }

  replace(slot: number, version: Version): void {
    this.#updateTotals(this.#versions[slot], -1);
    this.#updateTotals(version, 1);
    this.#mutableVersions()[slot] = version;
    this.#releaseRangeTombstone();
  }

  insert(slot: number, version: Version): void {
    const versions = this.#mutableVersions();
    if (slot === this.keys.length) {
      this.keys.push(version.key);
      versions.push(version);
    } else {
      this.keys.splice(slot, 0, version.key);
      versions.splice(slot, 0, version);
    }
    this.#updateTotals(version, 1);
  }

  /** Removes a deleted key from the chunk. */
  remove(slot: number): void {
    const [removed] = this.#mutableVersions().splice(slot, 1);
    this.#updateTotals(removed, -1);
    this.keys.splice(slot, 1);
    this.#releaseRangeTombstone();
  }

  splitAt(slot: number): Chunk {
    const moved = this.#mutableVersions().splice(slot);
    for (const version of moved) this.#updateTotals(version, -1);
    const chunk = new Chunk(this.owner, this.keys.splice(slot), moved, this.#rangeTombstone);
    this.#releaseRangeTombstone();
    return chunk;
  }

  /**
   * Deletes all keys with one range tombstone. No key may be attached to a lease, and the chunk
   * must not already have a range tombstone.
   */
  deleteAll(revision: number): {
    readonly rangeTombstone: RangeTombstone;
    readonly writtenBytes: number;
    readonly supersededBytes: number;
  } {
    const rangeTombstone = new RangeTombstone(
      this.#versions as Version[],
      this.#liveCount,
      revision,
    );
    const writtenBytes = this.#keyBytes + this.#liveCount * overheadBytes;
    const supersededBytes = this.#bytes + writtenBytes;
    this.#rangeTombstone = rangeTombstone;
    this.#versions = [];
    this.#bulkDeletedCount = this.keys.length;
    this.#liveCount = 0;
    this.#bytes = 0;
    this.#keyBytes = 0;
    return { rangeTombstone, writtenBytes, supersededBytes };
  }

  /** Returns `#versions` with one element per key, ready to be modified. */
  #mutableVersions(): (Version | undefined)[] {
    if (this.#versions.length === 0) this.#versions = this.keys.map(() => undefined);
    return this.#versions;
  }

  /** Drops the range tombstone once no key needs it, because it retains the old versions of all keys. */
  #releaseRangeTombstone(): void {
    if (this.#bulkDeletedCount === 0) this.#rangeTombstone = undefined;
  }

  #updateTotals(version: Version | undefined, delta: 1 | -1): void {
    if (version === undefined) this.#bulkDeletedCount += delta;
    if (version === undefined || version.version === 0) return;
    this.#liveCount += delta;
    this.#bytes += delta * version.bytes;
    this.#keyBytes += delta * version.key.length;
    if (version.lease !== 0n) this.#leasedCount += delta;
  }
}
