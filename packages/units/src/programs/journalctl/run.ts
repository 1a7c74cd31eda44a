// Implements journalctl(1) for a node's units, showing the output of the units and the supervisor.
import type { Clock } from '@corral/kit';
import type { NodeControl } from '../../control/node-control.js';
import { formatEntry, formats } from '../journal-entries.js';
import type { Entry, Format } from '../journal-entries.js';
import { JournalReader, inOrder, lastEntries } from '../journal-reader.js';
import { UsageError, expandNames, parseWords, runProgramOf } from '../program.js';
import type { Surroundings } from '../program.js';

const followMs = 200;
const boolean = { type: 'boolean' } as const;

const options = {
  unit: { type: 'string', short: 'u', multiple: true },
  lines: { type: 'string', short: 'n' },
  follow: { ...boolean, short: 'f' },
  output: { type: 'string', short: 'o' },
  reverse: { ...boolean, short: 'r' },
  quiet: { ...boolean, short: 'q' },
  // Accepted but ignored. There is no pager or catalog, and lines are never truncated.
  'no-pager': boolean,
  'pager-end': { ...boolean, short: 'e' },
  catalog: { ...boolean, short: 'x' },
  full: { ...boolean, short: 'l' },
  all: { ...boolean, short: 'a' },
} as const;

/** Returns the exit code. With --follow, runs until `signal` is aborted. */
export function runJournalctl(
  words: readonly string[],
  surroundings: Surroundings,
  signal: AbortSignal,
): Promise<number> {
  return runProgramOf('journalctl', surroundings, async () => {
    const { values, positionals } = parseWords(words, options);
    if (positionals.length > 0)
      throw new UsageError(`matching by field is not supported: ${positionals[0]}`);
    const format = formatOf(values.output);
    const count = countOf(values.lines ?? (values.follow === true ? '10' : 'all'));
    const { control, clock, hostname, stdout } = surroundings;
    const known = await control.logs.names();
    const units = values.unit === undefined ? known : [...new Set(expandNames(values.unit, known))];
    const isFollowing = values.follow === true;
    const logs = new Logs(control.logs, clock, !isFollowing);
    const print = (entries: readonly Entry[]): void =>
      stdout(entries.map((entry) => `${formatEntry(entry, format, hostname)}\n`).join(''));
    let isEmpty = true;
    if (count === Infinity && values.reverse !== true) {
      for await (const entries of logs.more(units)) {
        isEmpty = false;
        print(entries);
      }
    } else {
      const { entries, hasAny } = await logs.last(units, count);
      isEmpty = !hasAny;
      print(values.reverse === true ? [...entries].reverse() : entries);
    }
    if (!isFollowing) {
      if (isEmpty && values.quiet !== true) stdout('-- No entries --\n');
      return 0;
    }
    while (!signal.aborted) {
      await clock.sleep(followMs, { signal }).catch(() => undefined);
      const followed = values.unit === undefined ? await control.logs.names() : units;
      for await (const entries of logs.more(followed)) print(entries);
    }
    return 0;
  });
}

/** Reads the logs of several units, and remembers the position in each. */
class Logs {
  readonly #logs: NodeControl['logs'];
  readonly #clock: Clock;
  /** If set, nothing will be read later, so an unterminated last line is included. */
  readonly #isLast: boolean;
  readonly #readers = new Map<string, JournalReader>();

  constructor(logs: NodeControl['logs'], clock: Clock, isLast: boolean) {
    this.#logs = logs;
    this.#clock = clock;
    this.#isLast = isLast;
  }

  /** Yields the entries that have not been read yet. */
  more(units: readonly string[]): AsyncGenerator<readonly Entry[], void, undefined> {
    const now = this.#clock.wallTime();
    const readers = units.map((unit) => {
      const reader = this.#readers.get(unit) ?? new JournalReader(this.#logs, unit);
      this.#readers.set(unit, reader);
      return reader.read(now, this.#isLast);
    });
    return inOrder(readers);
  }

  /** Returns the last `count` entries across all the units. */
  async last(
    units: readonly string[],
    count: number,
  ): Promise<{ readonly entries: readonly Entry[]; readonly hasAny: boolean }> {
    const how = { count, now: this.#clock.wallTime(), isLast: this.#isLast };
    let found: readonly Entry[] = [];
    for (const unit of units) {
      const { entries, reader } = await lastEntries(this.#logs, unit, how);
      this.#readers.set(unit, reader);
      found = found.concat(entries);
    }
    const sorted = [...found].sort((a, b) => a.time - b.time);
    return { entries: count === 0 ? [] : sorted.slice(-count), hasAny: found.length > 0 };
  }
}

function formatOf(word = 'short'): Format {
  const found = formats.find((format) => format === word);
  if (found !== undefined) return found;
  throw new Error(
    `Unknown output format '${word}'. This journalctl supports ${formats.join(', ')}.`,
  );
}

function countOf(word: string): number {
  if (word === 'all') return Infinity;
  if (/^\d+$/.test(word)) return Number(word);
  throw new Error(`Failed to parse lines '${word}'`);
}
