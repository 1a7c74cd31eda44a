// Reads a unit's log in chunks. Only one chunk and one incomplete line are held in memory, however
// long the log is. Each byte is read once, even if a line grows slowly.
import { LineSplitter } from '@corral/kit';
import type { NodeControl } from '../control/node-control.js';
import { entriesOf } from './journal-entries.js';
import type { Entry } from './journal-entries.js';

type Logs = NodeControl['logs'];

export class JournalReader {
  readonly #logs: Logs;
  readonly #unit: string;
  #splitter = new LineSplitter();
  #next: number;
  /** Set when reading started in the middle of a line, which is then dropped. */
  #isPart = false;
  /** The timestamp of the last entry. */
  #time: number | undefined;

  /** `from` has the same meaning as in `UnitLogs.read`. */
  constructor(logs: Logs, unit: string, from = 0) {
    this.#logs = logs;
    this.#unit = unit;
    this.#next = from;
  }

  /**
   * Yields the entries added since the last read. With `isFinalRead`, an unterminated last line is
   * included. `now` is the fallback for lines without a timestamp.
   */
  async *read(now: number, isLast = false): AsyncGenerator<readonly Entry[], void, undefined> {
    for (;;) {
      const { from, bytes, size } = await this.#logs.read(this.#unit, this.#next);
      if (from !== this.#next) {
        // The log was started afresh, or this is the first read from a negative offset.
        this.#splitter = new LineSplitter();
        this.#isPart = from > 0;
      }
      const piece = Buffer.from(bytes, 'base64');
      this.#next = from + piece.length;
      const isEnd = piece.length === 0 || this.#next >= size;
      const lines = this.#splitter.push(piece).map(({ text }) => text);
      if (isEnd && isLast) lines.push(this.#splitter.rest());
      if (this.#isPart && lines.length > 0) {
        lines.shift();
        this.#isPart = false;
      }
      const entries = entriesOf(this.#unit, lines, { before: this.#time, now });
      this.#time = entries.at(-1)?.time ?? this.#time;
      if (entries.length > 0) yield entries;
      if (isEnd) return;
    }
  }
}

const tailBytes = 64 * 1024;

/**
 * Returns the last `count` entries of a log in order, or all if `count` is infinite, and a reader
 * that continues after them.
 */
export async function lastEntries(
  logs: Logs,
  unit: string,
  {
    count,
    now,
    isLast,
  }: { readonly count: number; readonly now: number; readonly isLast: boolean },
): Promise<{ readonly entries: readonly Entry[]; readonly reader: JournalReader }> {
  const { size } = await logs.read(unit, -1);
  for (let bytes = tailBytes; ; bytes *= 8) {
    const isAll = !Number.isFinite(count) || bytes >= size;
    const reader = new JournalReader(logs, unit, isAll ? 0 : -bytes);
    let seen = 0;
    let entries: Entry[] = [];
    for await (const more of reader.read(now, isLast)) {
      seen += more.length;
      for (const entry of more) entries.push(entry);
      if (entries.length > count) entries = count === 0 ? [] : entries.slice(-count);
    }
    // Require one extra entry, which provides the timestamp for following lines that have none.
    if (isAll || seen > count) return { entries, reader };
  }
}

type Head = {
  readonly rest: AsyncGenerator<readonly Entry[], void, undefined>;
  entries: readonly Entry[];
  at: number;
};

/** Merges several logs in timestamp order, and yields the result in batches. */
export async function* inOrder(
  logs: readonly AsyncGenerator<readonly Entry[], void, undefined>[],
): AsyncGenerator<readonly Entry[], void, undefined> {
  const next = async (rest: Head['rest']): Promise<readonly Head[]> => {
    const { value } = await rest.next();
    return value === undefined ? [] : [{ rest, entries: value, at: 0 }];
  };
  let heads = (await Promise.all(logs.map(next))).flat();
  while (heads.length > 0) {
    const merged: Entry[] = [];
    let first = earliest(heads);
    while (first.at < first.entries.length) {
      merged.push(first.entries[first.at] as Entry);
      first.at += 1;
      if (first.at < first.entries.length) first = earliest(heads);
    }
    yield merged;
    const more = await next(first.rest);
    heads = heads.flatMap((head) => (head === first ? more : [head]));
  }
}

/** Every cursor must have an entry left. */
function earliest(heads: readonly Head[]): Head {
  const timeOf = ({ entries, at }: Head): number => entries[at]?.time ?? Infinity;
  return heads.reduce((first, head) => (timeOf(head) < timeOf(first) ? head : first));
}
