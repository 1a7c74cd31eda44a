// Represents the deletion of a run of adjacent keys. Individual tombstones are created lazily, so
// the deletion itself takes no time per key.
import type { Bytes } from '../requests/requests.js';
import { createTombstone } from './version.js';
import type { Version } from './version.js';

export class RangeTombstone {
  readonly modRevision: number;
  readonly count: number;
  readonly #tombstones: Version[] = [];
  /**
   * One version per key, in key order. These are the versions from before the deletion, until
   * `#materialize` replaces the live ones with their tombstones.
   */
  #versions: readonly Version[];
  /** Tombstones that `versionOf` created before `#materialize` ran, keyed by slot. */
  readonly #createdOnDemand = new Map<number, Version>();
  #isMaterialized = false;

  constructor(previousVersions: readonly Version[], count: number, revision: number) {
    this.#versions = previousVersions;
    this.count = count;
    this.modRevision = revision;
  }

  /** Returns the latest version of one key, without creating tombstones for the other keys. */
  versionOf(key: Bytes): Version | undefined {
    let slot = 0;
    let end = this.#versions.length;
    while (slot < end) {
      const middle = (slot + end) >>> 1;
      if ((this.#versions[middle]?.key ?? '') < key) slot = middle + 1;
      else end = middle;
    }
    const version = this.#versions[slot];
    if (version?.live === undefined) return version;
    const deletion = this.#tombstoneFor(version, slot);
    this.#createdOnDemand.set(slot, deletion);
    return deletion;
  }

  /**
   * One version per key, for reads at a revision before the deletion. Call `at` on a version to get
   * the key's state at that revision.
   */
  get versions(): readonly Version[] {
    return this.#versions;
  }

  /** Returns the tombstone at position `slot` in key order. The first call creates all tombstones. */
  at(slot: number): Version | undefined {
    this.#materialize();
    return this.#tombstones[slot];
  }

  #materialize(): void {
    if (this.#isMaterialized) return;
    this.#isMaterialized = true;
    this.#versions = this.#versions.map((version, slot) => {
      if (version.live === undefined) return version;
      const deletion = this.#tombstoneFor(version, slot);
      this.#tombstones.push(deletion);
      return deletion;
    });
    this.#createdOnDemand.clear();
  }

  #tombstoneFor(version: Version, slot: number): Version {
    return (
      this.#createdOnDemand.get(slot) ?? createTombstone(version.key, this.modRevision, version)
    );
  }
}
