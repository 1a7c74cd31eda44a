// The newest version of each key, in sorted chunks: to find one, to walk through ranges and to count them. A
// deleted key stays, with its tombstone, until compaction removes it.
import { Chunk } from './chunk.js';
import type { KeyRange } from '../requests/key-range.js';
import { isEmptyRange } from '../requests/key-range.js';
import type { Bytes } from '../requests/requests.js';
import type { Version } from './version.js';

/** The keys from one place of a chunk to before another. */
export type ChunkPart = {
  readonly chunk: Chunk;
  readonly start: number;
  readonly end: number;
  /** The chunk to change, which may be a copy. */
  readonly own: () => Chunk;
};

const chunkKeysMax = 512;

export class KeyIndex {
  /** None is empty. */
  #chunks: Chunk[] = [];
  #owner = {};
  /** The last search and where it ended: who changes a key has looked for it just before. */
  #sought: Bytes | undefined;
  #at = 0;
  #place = 0;

  /** Another index with this content. Changes of the one are not seen in the other. */
  copy(): KeyIndex {
    const copy = new KeyIndex();
    copy.#chunks = [...this.#chunks];
    // Neither owns what both have.
    this.#owner = {};
    return copy;
  }

  get(key: Bytes): Version | undefined {
    return this.#find(key) ? this.#chunks[this.#at]?.versionAt(this.#place) : undefined;
  }

  /** `previous` is what `get` gives for the key. */
  set(version: Version, before: Version | undefined): void {
    if (version.key !== this.#sought) this.#find(version.key);
    if (before === undefined) this.#insert(version);
    else this.#own(this.#at).replace(this.#place, version);
  }

  /** Takes out a deleted key. */
  remove(key: Bytes): void {
    if (!this.#find(key)) return;
    this.#sought = undefined;
    const chunk = this.#own(this.#at);
    chunk.remove(this.#place);
    if (chunk.keys.length === 0) this.#chunks.splice(this.#at, 1);
  }

  /**
   * Calls `visit` for each key in order with a version that knows what the key was at a revision, until it gives false.
   * Keys that had been deleted by then can be left out.
   */
  walk(range: KeyRange, revision: number, visit: (version: Version) => boolean): void {
    this.eachChunk(range, ({ chunk, start, end }) => {
      const versions = chunk.versionsAt(revision);
      for (let place = start; place < Math.min(end, versions.length); place += 1) {
        const version = versions[place];
        if (version !== undefined && !visit(version)) return false;
      }
      return true;
    });
  }

  /** How many keys a walk through the range meets. */
  size(range: KeyRange): number {
    let size = 0;
    this.eachChunk(range, ({ start, end }) => {
      size += end - start;
      return true;
    });
    return size;
  }

  /** How many keys of the range are not deleted, looking at single keys only at its ends. */
  count(range: KeyRange): number {
    let count = 0;
    this.eachChunk(range, ({ chunk, start, end }) => {
      count += chunk.countIn(start, end);
      return true;
    });
    return count;
  }

  /** Calls `visit` with each chunk that has keys of the range until it gives false. */
  eachChunk(range: KeyRange, visit: (part: ChunkPart) => boolean): void {
    if (isEmptyRange(range)) return;
    const { from, to } = range;
    let at = this.#chunkOf(from);
    let start = placeOf(this.#chunks[at]?.keys ?? [], from);
    for (let chunk = this.#chunks[at]; chunk !== undefined; chunk = this.#chunks[at]) {
      const { keys } = chunk;
      const end = to === undefined || (keys.at(-1) ?? '') < to ? keys.length : placeOf(keys, to);
      const place = at;
      const own = (): Chunk => this.#own(place);
      if (!visit({ chunk, start, end, own }) || end < keys.length) return;
      at += 1;
      start = 0;
    }
  }

  /** Goes to the place of a key, or to where it would be; gives whether it is there. */
  #find(key: Bytes): boolean {
    this.#sought = key;
    const last = this.#chunks.at(-1)?.keys;
    // A snapshot brings keys in order.
    if (last !== undefined && (last.at(-1) ?? '') < key) {
      this.#at = this.#chunks.length - 1;
      this.#place = last.length;
      return false;
    }
    this.#at = this.#chunkOf(key);
    const keys = this.#chunks[this.#at]?.keys ?? [];
    this.#place = placeOf(keys, key);
    return keys[this.#place] === key;
  }

  /** The last chunk that begins at or before the key, else the first one. */
  #chunkOf(key: Bytes): number {
    let low = 0;
    let high = this.#chunks.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#chunks[middle]?.keys[0] ?? '') <= key) low = middle + 1;
      else high = middle;
    }
    return Math.max(low - 1, 0);
  }

  /** The chunk, which may be changed. */
  #own(at: number): Chunk {
    const chunk = this.#chunks[at];
    if (chunk?.owner === this.#owner) return chunk;
    const own = chunk?.copyFor(this.#owner) ?? new Chunk(this.#owner, [], []);
    this.#chunks[at] = own;
    return own;
  }

  #insert(version: Version): void {
    const [at, place] = [this.#at, this.#place];
    this.#sought = undefined;
    const chunk = this.#own(at);
    chunk.insert(place, version);
    const { length } = chunk.keys;
    if (length <= chunkKeysMax) return;
    // Keys that come in order fill their chunks.
    const moved = chunk.splitAt(place === length - 1 ? place : length >>> 1);
    this.#chunks.splice(at + 1, 0, moved);
  }
}

/** The first place whose key is not below this one. */
function placeOf(keys: readonly Bytes[], key: Bytes): number {
  let low = 0;
  let high = keys.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((keys[middle] ?? '') < key) low = middle + 1;
    else high = middle;
  }
  return low;
}
