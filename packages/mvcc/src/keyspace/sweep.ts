// Represents the deletion of a run of adjacent keys. Individual tombstones are created lazily, so
// the deletion itself takes no time per key.
import type { Bytes } from '../requests/requests.js';
import { tombstone } from './version.js';
import type { Version } from './version.js';

export class Sweep {
  readonly modRevision: number;
  /** Number of keys deleted. */
  readonly count: number;
  readonly #tombstones: Version[] = [];
  /**
   * The latest version of each key, in key order. Until `#materialize` runs, these are the versions
   * from before the deletion.
   */
  #versions: readonly Version[];
  /** Tombstones that `versionOf` created ahead of the others, keyed by slot. */
  readonly #early = new Map<number, Version>();
  #isMade = false;

  constructor(before: readonly Version[], count: number, revision: number) {
    this.#versions = before;
    this.count = count;
    this.modRevision = revision;
  }

  /** Returns the latest version of one key, without creating tombstones for the other keys. */
  versionOf(key: Bytes): Version | undefined {
    let place = 0;
    let end = this.#versions.length;
    while (place < end) {
      const middle = (place + end) >>> 1;
      if ((this.#versions[middle]?.key ?? '') < key) place = middle + 1;
      else end = middle;
    }
    const version = this.#versions[place];
    if (version?.living === undefined) return version;
    const deletion = this.#deletionOf(version, place);
    this.#early.set(place, deletion);
    return deletion;
  }

  /** Versions whose history covers the revisions before the deletion. */
  get before(): readonly Version[] {
    return this.#versions;
  }

  /** Returns the tombstone at `slot`, in key order. */
  at(place: number): Version | undefined {
    this.#make();
    return this.#tombstones[place];
  }

  #make(): void {
    if (this.#isMade) return;
    this.#isMade = true;
    this.#versions = this.#versions.map((version, place) => {
      if (version.living === undefined) return version;
      const deletion = this.#deletionOf(version, place);
      this.#tombstones.push(deletion);
      return deletion;
    });
    this.#early.clear();
  }

  #deletionOf(version: Version, place: number): Version {
    return this.#early.get(place) ?? tombstone(version.key, this.modRevision, version);
  }
}
