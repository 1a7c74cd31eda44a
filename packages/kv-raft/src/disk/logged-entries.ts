// Holds the entries of a replayed log as the encoded blocks in which they were written. A starting
// member needs only the last few thousand of several hundred thousand entries, so only those are
// decoded.
import type { Entry } from '@corral/raft';
import { decodeEntries, placeOf, rememberBlock } from './entry-codec.js';

type Run = { readonly firstIndex: number; count: number; readonly block: Buffer };

export class LoggedEntries {
  /** The index before the first entry. */
  #base: number;
  #last: number;
  #runs: Run[] = [];

  constructor(baseIndex: number) {
    this.#base = baseIndex;
    this.#last = baseIndex;
  }

  get baseIndex(): number {
    return this.#base;
  }

  get lastIndex(): number {
    return this.#last;
  }

  /** Discards all entries because a snapshot at `index` replaced the log. */
  restart(index: number): void {
    this.#base = index;
    this.#last = index;
    this.#runs = [];
  }

  /** Appends a block, replacing any entries from its first index on. Throws if that would leave a gap. */
  add(block: Buffer): void {
    const { firstIndex, count } = placeOf(block);
    if (firstIndex > this.#last + 1) {
      throw new Error(`entry ${firstIndex} does not follow ${this.#last}`);
    }
    for (let run = this.#runs.at(-1); run !== undefined; run = this.#runs.at(-1)) {
      run.count = firstIndex - run.firstIndex;
      if (run.count > 0) break;
      this.#runs.pop();
    }
    this.#runs.push({ firstIndex, count, block });
    // A conflicting append may reach below the oldest remaining segment. A snapshot covers that range.
    this.#last = Math.max(this.#base, firstIndex + count - 1);
  }

  /** Returns all entries after `index`, preceded by as many earlier entries as fit within both limits. */
  after(index: number, { entriesMax, bytesMax } = { entriesMax: 0, bytesMax: 0 }): Entry[] {
    const first = Math.max(index - entriesMax, this.#base) + 1;
    const needed: Run[] = [];
    let bytesBefore = 0;
    for (const run of this.#runs.toReversed()) {
      if (run.firstIndex + run.count <= first) break;
      if (run.firstIndex + run.count <= index + 1) bytesBefore += run.block.length;
      if (bytesBefore > bytesMax) break;
      needed.push(run);
    }
    const ownBlock = withoutWaste(needed.map(({ block }) => block));
    return needed.reverse().flatMap(({ firstIndex, count, block }) => {
      const own = ownBlock(block);
      const entries = decodeEntries(own);
      rememberBlock(entries, own);
      return entries.slice(Math.max(0, first - firstIndex), count);
    });
  }
}

/**
 * A Buffer view keeps its entire segment in memory. The returned function copies a block out of its
 * segment if `blocks` use less than half of that segment.
 */
function withoutWaste(blocks: readonly Buffer[]): (block: Buffer) => Buffer {
  const used = new Map<ArrayBufferLike, number>();
  for (const { buffer, length } of blocks) used.set(buffer, (used.get(buffer) ?? 0) + length);
  return (block) =>
    2 * (used.get(block.buffer) ?? 0) < block.buffer.byteLength ? Buffer.from(block) : block;
}
