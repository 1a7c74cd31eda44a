// Reads a unit's log in chunks. Only one chunk and one incomplete line are held in memory, however
// long the log is. Each byte is read once, even if a line grows slowly.
import { LineSplitter, formatDropNotice } from '@corral/kit';
import type { NodeControl } from '../control/node-control.js';
import { parseEntries } from './journal-entries.js';
import type { JournalEntry, RawLine } from './journal-entries.js';

type Logs = NodeControl['logs'];

export class JournalReader {
  readonly #logs: Logs;
  readonly #unit: string;
  readonly #splitter = new LineSplitter();
  #offset: number;
  /** The offset at which the line in `#splitter` starts. */
  #lineStart = 0;
  /** Set when reading started in the middle of a line, which is then dropped. */
  #isFirstLinePartial = false;
  #lastTime: number | undefined;

  /** Starts reading at byte offset `from`. A negative offset counts from the end of the log. */
  constructor(logs: Logs, unit: string, from = 0) {
    this.#logs = logs;
    this.#unit = unit;
    this.#offset = from;
  }

  /**
   * Yields the entries added since the last read. With `isFinalRead`, an unterminated last line is
   * included. `now` is the fallback for lines without a timestamp.
   */
  async *read(
    now: number,
    isFinalRead = false,
  ): AsyncGenerator<readonly JournalEntry[], void, undefined> {
    for (;;) {
      const {
        from,
        bytes,
        size,
        writeTimes = [],
      } = await this.#logs.read(this.#unit, this.#offset);
      const gapLines = from === this.#offset ? [] : this.#skipTo(from);
      const chunk = Buffer.from(bytes, 'base64');
      this.#offset = from + chunk.length;
      const isEnd = chunk.length === 0 || this.#offset >= size;
      const lines = this.#splitter.push(chunk).map((line): RawLine => {
        this.#lineStart += line.bytes;
        return { text: line.text, end: this.#lineStart - 1 };
      });
      if (isEnd && isFinalRead) lines.push({ text: this.#splitter.rest(), end: this.#offset });
      if (this.#isFirstLinePartial && lines.length > 0) {
        lines.shift();
        this.#isFirstLinePartial = false;
      }
      const times = { previousTime: this.#lastTime, writeTimes, now };
      const entries = parseEntries(this.#unit, [...gapLines, ...lines], times);
      this.#lastTime = entries.at(-1)?.time ?? this.#lastTime;
      if (entries.length > 0) yield entries;
      if (isEnd) return;
    }
  }

  /**
   * Prepares for a chunk that does not continue the previous one, because the offset was negative,
   * the log was reset, or lines were dropped. Returns the lines that report the latter.
   */
  #skipTo(from: number): readonly RawLine[] {
    this.#lineStart = from;
    const partialLine = this.#splitter.rest();
    const isFromEnd = this.#offset < 0;
    this.#isFirstLinePartial = isFromEnd && from > 0;
    if (isFromEnd || from < this.#offset) return [];
    return [partialLine, formatDropNotice(from - this.#offset)].map((text) => ({
      text,
      end: from,
    }));
  }
}

const tailBytes = 64 * 1024;

/**
 * Returns the last `count` entries of a log, oldest first, and a reader for the entries that
 * follow. `count` may be Infinity.
 */
export async function readLastEntries(
  logs: Logs,
  unit: string,
  {
    count,
    now,
    isFinalRead,
  }: { readonly count: number; readonly now: number; readonly isFinalRead: boolean },
): Promise<{ readonly entries: readonly JournalEntry[]; readonly reader: JournalReader }> {
  const { size } = await logs.read(unit, -1);
  for (let bytes = tailBytes; ; bytes *= 8) {
    const readsWholeLog = !Number.isFinite(count) || bytes >= size;
    const reader = new JournalReader(logs, unit, readsWholeLog ? 0 : -bytes);
    let readCount = 0;
    let entries: JournalEntry[] = [];
    for await (const batch of reader.read(now, isFinalRead)) {
      readCount += batch.length;
      for (const entry of batch) entries.push(entry);
      if (entries.length > count) entries = count === 0 ? [] : entries.slice(-count);
    }
    // Read more than `count` entries, because the oldest entry returned may inherit its timestamp
    // from an earlier line.
    if (readsWholeLog || readCount > count) return { entries, reader };
  }
}

type Cursor = {
  readonly batches: AsyncGenerator<readonly JournalEntry[], void, undefined>;
  entries: readonly JournalEntry[];
  index: number;
};

export async function* mergeByTime(
  logs: readonly AsyncGenerator<readonly JournalEntry[], void, undefined>[],
): AsyncGenerator<readonly JournalEntry[], void, undefined> {
  const readBatch = async (batches: Cursor['batches']): Promise<readonly Cursor[]> => {
    const { value } = await batches.next();
    return value === undefined ? [] : [{ batches, entries: value, index: 0 }];
  };
  let cursors = (await Promise.all(logs.map(readBatch))).flat();
  while (cursors.length > 0) {
    const merged: JournalEntry[] = [];
    let first = earliest(cursors);
    while (first.index < first.entries.length) {
      merged.push(first.entries[first.index] as JournalEntry);
      first.index += 1;
      if (first.index < first.entries.length) first = earliest(cursors);
    }
    yield merged;
    const refilled = await readBatch(first.batches);
    cursors = cursors.flatMap((cursor) => (cursor === first ? refilled : [cursor]));
  }
}

/** Returns the cursor whose next entry is the oldest. Every cursor must have an entry left. */
function earliest(cursors: readonly Cursor[]): Cursor {
  const nextTime = ({ entries, index }: Cursor): number => entries[index]?.time ?? Infinity;
  return cursors.reduce((first, cursor) => (nextTime(cursor) < nextTime(first) ? cursor : first));
}
