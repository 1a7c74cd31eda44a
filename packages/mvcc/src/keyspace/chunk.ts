// Some hundred neighbouring keys with the newest version of each, and sums over those that are not deleted.
import type { Bytes } from '../requests/requests.js';
import { Sweep } from './sweep.js';
import { overheadBytes } from './version.js';
import type { Version } from './version.js';

export class Chunk {
  /** Beside the versions, which lie anywhere in memory: a search reads these alone. */
  readonly keys: Bytes[];
  /** The index that may change it; others copy it first. */
  readonly owner: object;
  /** Undefined where the sweep deleted a key that nobody has written since; none at all where that is so for each. */
  #versions: (Version | undefined)[];
  #sweep: Sweep | undefined;
  /** How many keys are as it left them. */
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

  /** The newest version of a key. */
  versionAt(place: number): Version | undefined {
    return this.#versions[place] ?? this.#sweep?.versionOf(this.keys[place] ?? '');
  }

  /** The same where the key is not deleted. */
  livingAt(place: number): Version | undefined {
    return this.#versions[place]?.living;
  }

  /** By place, versions that know what the keys were at a revision; those that were deleted by then can be missing. */
  versionsAt(revision: number): readonly (Version | undefined)[] {
    if (this.#sweep === undefined || revision >= this.#sweep.modRevision) return this.#versions;
    if (this.#versions.length === 0) return this.#sweep.before;
    return this.keys.map((_, place) => this.versionAt(place));
  }

  /** Some keys are as a sweep left them. */
  get isSwept(): boolean {
    return this.#swept > 0;
  }

  /** How many keys are not deleted. */
  get living(): number {
    return this.#living;
  }

  /** How many of them hang on a lease. */
  get leased(): number {
    return this.#leased;
  }

  /** How many keys between two places are not deleted. */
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

  /** Takes out a deleted key. */
  remove(place: number): void {
    const [removed] = this.#byPlace().splice(place, 1);
    this.#count(removed, -1);
    this.keys.splice(place, 1);
    this.#forgetSweep();
  }

  /** Moves what comes from a place on to a new chunk. */
  splitAt(place: number): Chunk {
    const moved = this.#byPlace().splice(place);
    for (const version of moved) this.#count(version, -1);
    const chunk = new Chunk(this.owner, this.keys.splice(place), moved, this.#sweep);
    this.#forgetSweep();
    return chunk;
  }

  /**
   * Deletes all keys, of which none hangs on a lease, or is as another sweep left it. `writtenBytes` and `supersededBytes` are
   * bytes.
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

  /** To be changed. */
  #byPlace(): (Version | undefined)[] {
    if (this.#versions.length === 0) this.#versions = this.keys.map(() => undefined);
    return this.#versions;
  }

  /** It holds what all of them were before. */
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
