// A chunk of the key index: a few hundred adjacent keys, the latest version of each, and totals
// over the keys that are not deleted.
import type { Bytes } from '../requests/requests.js';
import { Sweep } from './sweep.js';
import { overheadBytes } from './version.js';
import type { Version } from './version.js';

export class Chunk {
  /** Stored apart from the versions, which are scattered in memory, so that a search reads only this array. */
  readonly keys: Bytes[];
  /** The index that may modify this chunk. Any other index must copy it first. */
  readonly owner: object;
  /**
   * An element is undefined if `#rangeTombstone` deleted its key and the key has not been written
   * since. The array is empty if that applies to every key.
   */
  #versions: (Version | undefined)[];
  #sweep: Sweep | undefined;
  /** Number of keys whose latest version is still represented by `#rangeTombstone`. */
  #swept = 0;
  #living = 0;
  #bytes = 0;
  #keyBytes = 0;
  #leased = 0;

  constructor(owner: object, keys: Bytes[], versions: (Version | undefined)[], sweep?: Sweep) {
    this.owner = owner;
    this.keys = keys;
    this.#versions = versions;
    this.#sweep = sweep;
    for (const version of versions) this.#count(version, 1);
    this.#forgetSweep();
  }

  copyFor(owner: object): Chunk {
    const copy = new Chunk(owner, [...this.keys], []);
    copy.#versions = [...this.#versions];
    copy.#sweep = this.#sweep;
    copy.#swept = this.#swept;
    copy.#living = this.#living;
    copy.#bytes = this.#bytes;
    copy.#keyBytes = this.#keyBytes;
    copy.#leased = this.#leased;
    return copy;
  }

  /** Returns the latest version of the key in `slot`, which may be a tombstone. */
  versionAt(place: number): Version | undefined {
    return this.#versions[place] ?? this.#sweep?.versionOf(this.keys[place] ?? '');
  }

  /** Returns the latest version of the key in `slot`, or undefined if the key is deleted. */
  livingAt(place: number): Version | undefined {
    return this.#versions[place]?.living;
  }

  /** Returns, by slot, versions whose history covers `revision`. Keys that were deleted by then may be missing. */
  versionsAt(revision: number): readonly (Version | undefined)[] {
    if (this.#sweep === undefined || revision >= this.#sweep.modRevision) return this.#versions;
    if (this.#versions.length === 0) return this.#sweep.before;
    return this.keys.map((_, place) => this.versionAt(place));
  }

  /** True if some keys are still represented by a range tombstone. */
  get isSwept(): boolean {
    return this.#swept > 0;
  }

  /** Number of keys that are not deleted. */
  get living(): number {
    return this.#living;
  }

  /** Number of live keys that are attached to a lease. */
  get leased(): number {
    return this.#leased;
  }

  /** Counts the live keys in the slots from `start` up to `end`. */
  countIn(start: number, end: number): number {
    if (this.#living === 0) return 0;
    if (this.#living === this.keys.length) return end - start;
    if (end - start === this.keys.length) return this.#living;
    let count = 0;
    for (let place = start; place < end; place += 1) {
      if (this.livingAt(place) !== undefined) count += 1;
    }
    return count;
  }

  replace(place: number, version: Version): void {
    this.#count(this.#versions[place], -1);
    this.#count(version, 1);
    this.#byPlace()[place] = version;
    this.#forgetSweep();
  }

  insert(place: number, version: Version): void {
    const versions = this.#byPlace();
    if (place === this.keys.length) {
      this.keys.push(version.key);
      versions.push(version);
    } else {
      this.keys.splice(place, 0, version.key);
      versions.splice(place, 0, version);
    }
    this.#count(version, 1);
  }

  /** Removes a deleted key from the chunk. */
  remove(place: number): void {
    const [removed] = this.#byPlace().splice(place, 1);
    this.#count(removed, -1);
    this.keys.splice(place, 1);
    this.#forgetSweep();
  }

  /** Moves the keys from `slot` onward into a new chunk. */
  splitAt(place: number): Chunk {
    const moved = this.#byPlace().splice(place);
    for (const version of moved) this.#count(version, -1);
    const chunk = new Chunk(this.owner, this.keys.splice(place), moved, this.#sweep);
    this.#forgetSweep();
    return chunk;
  }

  /**
   * Deletes all keys with one range tombstone. No key may be attached to a lease, and the chunk
   * must not already have a range tombstone.
   */
  sweep(revision: number): {
    readonly sweep: Sweep;
    readonly written: number;
    readonly superseded: number;
  } {
    const sweep = new Sweep(this.#versions as Version[], this.#living, revision);
    const written = this.#keyBytes + this.#living * overheadBytes;
    const superseded = this.#bytes + written;
    this.#sweep = sweep;
    this.#versions = [];
    this.#swept = this.keys.length;
    this.#living = 0;
    this.#bytes = 0;
    this.#keyBytes = 0;
    return { sweep, written, superseded };
  }

  /** Returns `#versions` with one element per key, ready to be modified. */
  #byPlace(): (Version | undefined)[] {
    if (this.#versions.length === 0) this.#versions = this.keys.map(() => undefined);
    return this.#versions;
  }

  /** Drops the range tombstone once no key needs it, because it retains the old versions of all keys. */
  #forgetSweep(): void {
    if (this.#swept === 0) this.#sweep = undefined;
  }

  #count(version: Version | undefined, by: 1 | -1): void {
    if (version === undefined) this.#swept += by;
    if (version === undefined || version.version === 0) return;
    this.#living += by;
    this.#bytes += by * version.bytes;
    this.#keyBytes += by * version.key.length;
    if (version.lease !== 0n) this.#leased += by;
  }
}
