// All versions in write order, for watchers, compaction and snapshots. Positions count from the
// first version ever written, and stay valid when the oldest blocks are dropped.
import type { RangeTombstone } from './range-tombstone.js';
import type { Version } from './version.js';

/**
 * A segment of the log that begins at position `start`. It holds either individual versions or one
 * range tombstone.
 */
type Block = {
  readonly start: number;
  readonly versions: Version[];
  readonly rangeTombstone: RangeTombstone | undefined;
  /**
   * A running total of the bytes that compaction can free, with one element per version. A block
   * with a range tombstone has a single element.
   */
  readonly superseded: number[];
};

const blockLength = 1024;

export class RevisionLog {
  #blocks: Block[] = [];
  #end = 0;
  #supersededBytes = 0;
  /** The last block accessed, because positions are mostly read sequentially. */
  #cachedBlock: Block | undefined;

  /** Returns a copy. Later additions to either log do not affect the other. */
  copy(): RevisionLog {
    const copy = new RevisionLog();
    copy.#blocks = this.#blocks.slice(0, -1);
    const last = this.#blocks.at(-1);
    if (last !== undefined) {
      const { versions, superseded } = last;
      copy.#blocks.push({ ...last, versions: [...versions], superseded: [...superseded] });
    }
    copy.#end = this.#end;
    copy.#supersededBytes = this.#supersededBytes;
    return copy;
  }

  get start(): number {
    return this.#blocks[0]?.start ?? this.#end;
  }

  /** The position after the last version. */
  get end(): number {
    return this.#end;
  }

  /**
   * Appends a version. `superseded` is the number of bytes that can be freed once this version's
   * revision is compacted.
   */
  push(version: Version, superseded: number): void {
    let block = this.#blocks.at(-1);
    if (
      block?.rangeTombstone !== undefined ||
      (block?.versions.length ?? blockLength) >= blockLength
    ) {
      block = this.#startBlock(undefined);
    }
    this.#supersededBytes += superseded;
    block?.versions.push(version);
    block?.superseded.push(this.#supersededBytes);
    this.#end += 1;
  }

  pushRangeTombstone(rangeTombstone: RangeTombstone, superseded: number): void {
    this.#supersededBytes += superseded;
    this.#startBlock(rangeTombstone).superseded.push(this.#supersededBytes);
    this.#end += rangeTombstone.count;
  }

  at(position: number): Version | undefined {
    const block = this.#findBlock(position);
    return block?.rangeTombstone === undefined
      ? block?.versions[position - block.start]
      : block.rangeTombstone.at(position - block.start);
  }

  /**
   * Returns how many bytes are freed by compacting all versions before `position`. `position` must
   * be the start of a revision.
   */
  supersededBefore(position: number): number {
    const block = this.#findBlock(position - 1);
    if (block === undefined) return 0;
    return (
      block.superseded[block.rangeTombstone === undefined ? position - 1 - block.start : 0] ?? 0
    );
  }

  /** Returns the first position whose version has this revision or a later one. */
  find(revision: number): number {
    let low = this.start;
    let high = this.#end;
    while (low < high) {
      const middle = Math.floor((low + high) / 2);
      if (this.#revisionAt(middle) < revision) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Drops the blocks that end before `position`. */
  dropBefore(position: number): void {
    this.#cachedBlock = undefined;
    this.#blocks.splice(0, Math.max(this.#findBlockIndex(position), 0));
  }

  #startBlock(rangeTombstone: RangeTombstone | undefined): Block {
    const block = { start: this.#end, versions: [], rangeTombstone, superseded: [] };
    this.#blocks.push(block);
    return block;
  }

  #revisionAt(position: number): number {
    const block = this.#findBlock(position);
    return (block?.rangeTombstone ?? block?.versions[position - block.start])?.modRevision ?? 0;
  }

  #findBlock(position: number): Block | undefined {
    const cached = this.#cachedBlock;
    if (cached !== undefined && position >= cached.start && position < blockEnd(cached))
      return cached;
    this.#cachedBlock = this.#blocks[this.#findBlockIndex(position)];
    return this.#cachedBlock;
  }

  /** Returns the index of the last block that starts at or before `position`, or -1 if that block was dropped. */
  #findBlockIndex(position: number): number {
    let low = 0;
    let high = this.#blocks.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#blocks[middle]?.start ?? 0) <= position) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }
}

function blockEnd({ start, versions, rangeTombstone }: Block): number {
  return start + (rangeTombstone?.count ?? versions.length);
}
