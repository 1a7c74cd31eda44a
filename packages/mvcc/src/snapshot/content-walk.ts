// Incrementally visits every version that is visible at some revision from the compacted one to the
// current one, while writes continue. Nothing is copied: versions are immutable, newer ones are
// recognized by their revision, and later compactions are held back during the walk. There are two
// phases:
//
//   1. The index, for keys that have not changed since the compacted revision.
//   2. The log from that revision on. A key's first change is preceded by its earlier version.
//
// Each version is therefore visited once, after all older versions of its key.
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Bytes } from '../requests/requests.js';
import type { Version } from '../keyspace/version.js';

export class ContentWalk {
  readonly revision: number;
  readonly compactRevision: number;
  readonly #keyspace: Keyspace;
  /** Undefined once the index phase has finished. */
  #nextKey: Bytes | undefined = '';
  #place: number;
  readonly #end: number;

  constructor(keyspace: Keyspace, revision: number) {
    this.revision = revision;
    this.compactRevision = keyspace.compactRevision;
    this.#keyspace = keyspace;
    // Before the first compaction, the log contains every version.
    if (this.compactRevision <= 1) this.#nextKey = undefined;
    this.#place = keyspace.log.find(this.compactRevision);
    this.#end = keyspace.log.find(revision + 1);
  }

  /**
   * Continues the walk until `visit` returns false. `visit` is called without a version for keys
   * that the index phase skips. Returns false when the walk is complete.
   */
  continue(visit: (version?: Version) => boolean): boolean {
    return this.#walkIndex(visit) || this.#walkLog(visit);
  }

  #walkIndex(visit: (version?: Version) => boolean): boolean {
    if (this.#nextKey === undefined) return false;
    const from = this.#nextKey;
    this.#nextKey = undefined;
    this.#keyspace.index.walk({ from, to: undefined }, this.revision, (known) => {
      const version = known.at(this.revision);
      const isInLog = version !== undefined && version.modRevision >= this.compactRevision;
      const goOn = visit(isInLog ? undefined : version);
      if (!goOn) this.#nextKey = `${known.key}\0`;
      return goOn;
    });
    return this.#hasKeys();
  }

  #hasKeys(): boolean {
    return this.#nextKey !== undefined;
  }

  #walkLog(visit: (version?: Version) => boolean): boolean {
    let goOn = true;
    for (; goOn && this.#place < this.#end; this.#place += 1) {
      const version = this.#keyspace.log.at(this.#place);
      if (version === undefined) continue;
      const before = this.#before(version);
      if (before !== undefined) visit(before);
      goOn = visit(version);
    }
    return this.#place < this.#end;
  }

  /**
   * If `version` is its key's first change after the compacted revision, returns the older version
   * that is visible at that revision.
   */
  #before(version: Version): Version | undefined {
    if (version.modRevision <= this.compactRevision) return undefined;
    const before = version.previous?.living;
    return before !== undefined && before.modRevision < this.compactRevision ? before : undefined;
  }
}
