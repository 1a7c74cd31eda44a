// One version of a key, linked to the previous version. Responses and events return it directly as
// the key-value pair. It is immutable, except that compaction cuts the link.
import type { Bytes, KeyValue } from '../requests/requests.js';

export class Version implements KeyValue {
  readonly key: Bytes;
  readonly createRevision: number;
  readonly modRevision: number;
  /** 0 marks a tombstone, which records that the key was deleted. */
  readonly version: number;
  readonly value: Bytes;
  readonly lease: bigint;
  /**
   * The key's previous version. It is a `#private` field so that comparing or printing a key-value
   * pair does not traverse the history.
   */
  #previous: Version | undefined;

  constructor(kv: KeyValue, previous: Version | undefined) {
    // Share one key string among all versions.
    this.key = previous?.key ?? kv.key;
    this.createRevision = kv.createRevision;
    this.modRevision = kv.modRevision;
    this.version = kv.version;
    this.value = kv.value;
    this.lease = kv.lease;
    this.#previous = previous;
  }

  get previous(): Version | undefined {
    return this.#previous;
  }

  /** Approximate memory use, which is the same on every member. */
  get bytes(): number {
    return this.key.length + this.value.length + overheadBytes;
  }

  /**
   * Returns the key's version at `revision`, or undefined if the key did not exist then. `revision`
   * must not be compacted.
   */
  at(revision: number): Version | undefined {
    let version: Version | undefined = this.#previous;
    if (this.modRevision <= revision) return this.live;
    while (version !== undefined && version.modRevision > revision) version = version.#previous;
    return version?.live;
  }

  /** This version, or undefined if it is a tombstone. */
  get live(): Version | undefined {
    return this.version === 0 ? undefined : this;
  }

  forgetPrevious(): void {
    this.#previous = undefined;
  }
}

/** Memory overhead of a version, excluding its key and value. */
export const overheadBytes = 128;

/** Creates the version that marks a key as deleted. `previous` must be the key's latest version. */
export function createTombstone(
  key: Bytes,
  modRevision: number,
  previous: Version | undefined,
): Version {
  return new Version(
    { key, createRevision: 0, modRevision, version: 0, value: '', lease: 0n },
    previous,
  );
}
