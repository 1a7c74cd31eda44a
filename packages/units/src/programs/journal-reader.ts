// Reads the log of a unit piece by piece. Held are one piece and a line that has no end yet, however long the log is,
// and each byte is read once, also when a line grows slowly.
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
  /** The first line of what is read is a part of one. */
  #isPart = false;
  /** That of the last entry. */
  #time: number | undefined;

  /** `from` as in `UnitLogs.read`. */
  constructor(logs: Logs, unit: string, from = 0) {
    this.#logs = logs;
    this.#unit = unit;
    this.#next = from;
  }

  /** What has come since the last time; with `isFinalRead` also a line without an end. `now` is for lines without a time. */
  async *read(now: number, isLast = false): AsyncGenerator<readonly Entry[], void, undefined> {
    for (;;) {
      const { from, bytes, size } = await this.#logs.read(this.#unit, this.#next);
      if (from !== this.#next) {
        // The log was begun anew, or this is the first look at its end.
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
 * The last entries of a log, in their order, and all of them where `count` is infinite. The reader goes on behind
 * them.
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
    // One more tells the time of those that have none.
    if (isAll || seen > count) return { entries, reader };
  }
}

type Head = {
  readonly rest: AsyncGenerator<readonly Entry[], void, undefined>;
  entries: readonly Entry[];
  at: number;
};

/** Several logs as one in the order of time, in pieces. */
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

/** Each of them has an entry left. */
function earliest(heads: readonly Head[]): Head {
  const timeOf = ({ entries, at }: Head): number => entries[at]?.time ?? Infinity;
  return heads.reduce((first, head) => (timeOf(head) < timeOf(first) ? head : first));
}
