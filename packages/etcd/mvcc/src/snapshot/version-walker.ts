// Incrementally visits every version that is still readable, while writes continue. Nothing has to
// be copied: versions are immutable, newer ones are recognized by their revision, and the caller
// holds back compaction. There are two phases:
//
// 1. Walk the index for the keys that have not changed since the compacted revision.
// 2. Walk the log from that revision on. Before a key's first change, visit the version that it
//    replaced.
//
// Each version is therefore visited once, after all older versions of its key.
import type { Keyspace } from '../keyspace/keyspace.js';
import type { Bytes } from '../requests/requests.js';
import type { Version } from '../keyspace/version.js';

export class VersionWalker {
  readonly revision: number;
  readonly compactRevision: number;
  readonly #keyspace: Keyspace;
  /** The key at which the walk of the index resumes, or undefined once that phase has finished. */
  #nextKey: Bytes | undefined = '';
  #position: number;
  readonly #end: number;

  constructor(keyspace: Keyspace, revision: number) {
    this.revision = revision;
    this.compactRevision = keyspace.compactRevision;
    this.#keyspace = keyspace;
    // Skip the walk of the index if nothing has been compacted, because the log then contains every version.
    if (this.compactRevision <= 1) this.#nextKey = undefined;
    this.#position = keyspace.log.find(this.compactRevision);
    this.#end = keyspace.log.find(revision + 1);
  }

  /**
   * Continues the walk until `visit` returns false. Returns true if there is more to visit. For a
   * key that the index phase skips, `visit` is called without a version, so that the caller can
   * still count the work.
   */
  resume(visit: (version?: Version) => boolean): boolean {
    return this.#walkIndex(visit) || this.#walkLog(visit);
  }

  #walkIndex(visit: (version?: Version) => boolean): boolean {
    if (this.#nextKey === undefined) return false;
    const from = this.#nextKey;
    this.#nextKey = undefined;
    this.#keyspace.index.walk({ from, to: undefined }, this.revision, (latest) => {
      const version = latest.at(this.revision);
      const isInLog = version !== undefined && version.modRevision >= this.compactRevision;
      const shouldContinue = visit(isInLog ? undefined : version);
      if (!shouldContinue) this.#nextKey = `${latest.key}\0`;
      return shouldContinue;
    });
    return this.#hasMoreKeys();
  }

  #hasMoreKeys(): boolean {
    return this.#nextKey !== undefined;
  }

  #walkLog(visit: (version?: Version) => boolean): boolean {
    let shouldContinue = true;
    for (; shouldContinue && this.#position < this.#end; this.#position += 1) {
      const version = this.#keyspace.log.at(this.#position);
      if (version === undefined) continue;
      const base = this.#baseVersion(version);
      if (base !== undefined) visit(base);
      shouldContinue = visit(version);
    }
    return this.#position < this.#end;
  }

  /**
   * Returns the version of the key that was current at the compacted revision, if `version` is the
   * first change after it. Otherwise returns undefined.
   */
  #baseVersion(version: Version): Version | undefined {
    if (version.modRevision <= this.compactRevision) return undefined;
    const base = version.previous?.live;
    return base !== undefined && base.modRevision < this.compactRevision ? base : undefined;
  }
}
