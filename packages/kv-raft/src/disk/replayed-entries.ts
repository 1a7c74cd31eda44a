// Holds the entries of a replayed log as the encoded blocks in which they were written. A starting
// member needs only the last few thousand of several hundred thousand entries, so only those are
// decoded.
import type { Entry } from '@corral/raft';
import { decodeEntries, readBlockRange, cacheBlock } from './entry-codec.js';

type Run = { readonly firstIndex: number; count: number; readonly block: Buffer };

export class ReplayedEntries {
  /** The index before the first entry. */
  #baseIndex: number;
  #lastIndex: number;
  #runs: Run[] = [];

  constructor(baseIndex: number) {
    this.#baseIndex = baseIndex;
    this.#lastIndex = baseIndex;
  }

  get baseIndex(): number {
    return this.#baseIndex;
  }

  get lastIndex(): number {
    return this.#lastIndex;
  }

  /** Discards all entries because a snapshot at `index` replaced the log. */
  reset(index: number): void {
    this.#baseIndex = index;
    this.#lastIndex = index;
    this.#runs = [];
  }

  /** Appends a block, replacing any entries from its first index on. Throws if that would leave a gap. */
  add(block: Buffer): void {
    const { firstIndex, count } = readBlockRange(block);
    if (firstIndex > this.#lastIndex + 1) {
      throw new Error(`entry ${firstIndex} does not follow ${this.#lastIndex}`);
    }
    for (let run = this.#runs.at(-1); run !== undefined; run = this.#runs.at(-1)) {
      run.count = firstIndex - run.firstIndex;
      if (run.count > 0) break;
      this.#runs.pop();
    }
    this.#runs.push({ firstIndex, count, block });
    // `lastIndex` never drops below `baseIndex`. A block that overwrites conflicting entries may
    // end before `baseIndex`, but a snapshot covers the entries up to there.
    this.#lastIndex = Math.max(this.#baseIndex, firstIndex + count - 1);
  }

  /**
   * Returns all entries after `index`. The result also starts with some of the entries up to
   * `index`, as many as `entriesMax` and `bytesMax` allow.
   */
  after(index: number, { entriesMax, bytesMax } = { entriesMax: 0, bytesMax: 0 }): Entry[] {
    const firstWanted = Math.max(index - entriesMax, this.#baseIndex) + 1;
    const neededRuns: Run[] = [];
    let bytesBefore = 0;
    for (const run of this.#runs.toReversed()) {
      if (run.firstIndex + run.count <= firstWanted) break;
      if (run.firstIndex + run.count <= index + 1) bytesBefore += run.block.length;
      if (bytesBefore > bytesMax) break;
      neededRuns.push(run);
    }
    const copyIfSparse = createBlockCopier(neededRuns.map(({ block }) => block));
    return neededRuns.reverse().flatMap(({ firstIndex, count, block }) => {
      const ownBlock = copyIfSparse(block);
      const entries = decodeEntries(ownBlock);
      cacheBlock(entries, ownBlock);
      return entries.slice(Math.max(0, firstWanted - firstIndex), count);
    });
  }
}

/**
 * Returns a function that copies a block if necessary. Each block is a view into its segment's
 * buffer, so a few small blocks could keep a whole segment in memory. A block is therefore copied
 * if `blocks` together use less than half of its buffer.
 */
function createBlockCopier(blocks: readonly Buffer[]): (block: Buffer) => Buffer {
  const usedBytes = new Map<ArrayBufferLike, number>();
  for (const { buffer, length } of blocks)
    usedBytes.set(buffer, (usedBytes.get(buffer) ?? 0) + length);
  return (block) =>
    2 * (usedBytes.get(block.buffer) ?? 0) < block.buffer.byteLength ? Buffer.from(block) : block;
}
