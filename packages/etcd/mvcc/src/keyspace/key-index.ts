// The latest version of each key, stored in sorted chunks for lookups, range scans and counts. A
// deleted key stays in the index with its tombstone until compaction removes it.
import { Chunk } from './chunk.js';
import type { KeyRange } from '../requests/key-range.js';
import { isEmptyRange } from '../requests/key-range.js';
import type { Bytes } from '../requests/requests.js';
import type { Version } from './version.js';

/** The keys of a chunk from slot `start` up to, but not including, slot `end`. */
export type ChunkSlice = {
  readonly chunk: Chunk;
  readonly start: number;
  readonly end: number;
  /** Returns the chunk for modification, after copying it if another index shares it. */
  readonly getWritable: () => Chunk;
};

const chunkKeysMax = 512;

export class KeyIndex {
  /** No chunk is empty. */
  #chunks: Chunk[] = [];
  #owner = {};
  /**
   * The key of the last `#seek`, whose position is in `#chunkIndex` and `#slot`. A write calls
   * `get` and then `set` for the same key, so caching the position saves the second search.
   */
  #lastKey: Bytes | undefined;
  #chunkIndex = 0;
  #slot = 0;

  /** Returns a copy-on-write copy. Later changes to either index do not affect the other. */
  copy(): KeyIndex {
    const copy = new KeyIndex();
    copy.#chunks = [...this.#chunks];
    // Give up ownership, so that both indexes copy a shared chunk before modifying it.
    this.#owner = {};
    return copy;
  }

  get(key: Bytes): Version | undefined {
    return this.#seek(key) ? this.#chunks[this.#chunkIndex]?.versionAt(this.#slot) : undefined;
  }

  /** Stores the latest version of a key. `previous` must be the result of `get` for that key. */
  set(version: Version, previous: Version | undefined): void {
    if (version.key !== this.#lastKey) this.#seek(version.key);
    if (previous === undefined) this.#insert(version);
    else this.#writableChunk(this.#chunkIndex).replace(this.#slot, version);
  }

  /** Removes a deleted key from the index. */
  remove(key: Bytes): void {
    if (!this.#seek(key)) return;
    this.#lastKey = undefined;
    const chunk = this.#writableChunk(this.#chunkIndex);
    chunk.remove(this.#slot);
    if (chunk.keys.length === 0) this.#chunks.splice(this.#chunkIndex, 1);
  }

  /**
   * Calls `visit` with a version of each key in the range, in key order, until it returns false.
   * Call `at(revision)` on that version to get the key's state at `revision`. Keys that were
   * already deleted by then may be skipped.
   */
  walk(range: KeyRange, revision: number, visit: (version: Version) => boolean): void {
    this.forEachChunk(range, ({ chunk, start, end }) => {
      const versions = chunk.versionsAt(revision);
      for (let slot = start; slot < Math.min(end, versions.length); slot += 1) {
        const version = versions[slot];
        if (version !== undefined && !visit(version)) return false;
      }
      return true;
    });
  }

  /** Counts the keys in the range, including deleted ones. */
  size(range: KeyRange): number {
    let size = 0;
    this.forEachChunk(range, ({ start, end }) => {
      size += end - start;
      return true;
    });
    return size;
  }

  /** Counts the live keys in the range. Only the first and last chunks need a scan. */
  count(range: KeyRange): number {
    let count = 0;
    this.forEachChunk(range, ({ chunk, start, end }) => {
      count += chunk.countLive(start, end);
      return true;
    });
    return count;
  }

  /** Calls `visit` for each chunk that overlaps the range, until it returns false. */
  forEachChunk(range: KeyRange, visit: (slice: ChunkSlice) => boolean): void {
    if (isEmptyRange(range)) return;
    const { from, to } = range;
    let chunkIndex = this.#findChunk(from);
    let start = lowerBound(this.#chunks[chunkIndex]?.keys ?? [], from);
    for (
      let chunk = this.#chunks[chunkIndex];
      chunk !== undefined;
      chunk = this.#chunks[chunkIndex]
    ) {
      const { keys } = chunk;
      const end = to === undefined || (keys.at(-1) ?? '') < to ? keys.length : lowerBound(keys, to);
      const visitedIndex = chunkIndex;
      const getWritable = (): Chunk => this.#writableChunk(visitedIndex);
      if (!visit({ chunk, start, end, getWritable }) || end < keys.length) return;
      chunkIndex += 1;
      start = 0;
    }
  }

  /** Seeks to the key, or to where it would be inserted. Returns true if the key exists. */
  #seek(key: Bytes): boolean {
    this.#lastKey = key;
    const lastKeys = this.#chunks.at(-1)?.keys;
    // Fast path for keys that arrive in order, as they do from a snapshot.
    if (lastKeys !== undefined && (lastKeys.at(-1) ?? '') < key) {
      this.#chunkIndex = this.#chunks.length - 1;
      this.#slot = lastKeys.length;
      return false;
    }
    this.#chunkIndex = this.#findChunk(key);
    const keys = this.#chunks[this.#chunkIndex]?.keys ?? [];
    this.#slot = lowerBound(keys, key);
    return keys[this.#slot] === key;
  }

  /** Returns the index of the last chunk that starts at or before `key`, or 0 if there is none. */
  #findChunk(key: Bytes): number {
    let low = 0;
    let high = this.#chunks.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#chunks[middle]?.keys[0] ?? '') <= key) low = middle + 1;
      else high = middle;
    }
    return Math.max(low - 1, 0);
  }

  /** Returns the chunk for modification, copying it first unless this index owns it. */
  #writableChunk(chunkIndex: number): Chunk {
    const chunk = this.#chunks[chunkIndex];
    if (chunk?.owner === this.#owner) return chunk;
    const writable = chunk?.copyFor(this.#owner) ?? new Chunk(this.#owner, [], []);
    this.#chunks[chunkIndex] = writable;
    return writable;
  }

  #insert(version: Version): void {
    const [chunkIndex, slot] = [this.#chunkIndex, this.#slot];
    this.#lastKey = undefined;
    const chunk = this.#writableChunk(chunkIndex);
    chunk.insert(slot, version);
    const { length } = chunk.keys;
    if (length <= chunkKeysMax) return;
    // When appending, split at the end, so that keys inserted in order leave full chunks.
    const moved = chunk.splitAt(slot === length - 1 ? slot : length >>> 1);
    this.#chunks.splice(chunkIndex + 1, 0, moved);
  }
}

/** Returns the first slot whose key is not less than `key`. */
function lowerBound(keys: readonly Bytes[], key: Bytes): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] ?? '') < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
