// Implements journalctl(1) for a node's units, showing the output of the units and the supervisor.
import type { Clock } from '@corral/kit';
import type { NodeControl } from '../../control/node-control.js';
import { formatEntry, outputFormats } from '../journal-entries.js';
import type { JournalEntry, OutputFormat } from '../journal-entries.js';
import { JournalReader, mergeByTime, readLastEntries } from '../journal-reader.js';
import { UsageError, expandNames, parseCommandLine, runReportingErrors } from '../program.js';
import type { ProgramContext } from '../program.js';

const followIntervalMs = 200;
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

/** Runs journalctl and returns its exit code. With --follow, it runs until `signal` is aborted. */
export function runJournalctl(
  args: readonly string[],
  context: ProgramContext,
  signal: AbortSignal,
): Promise<number> {
  return runReportingErrors('journalctl', context, async () => {
    const { values, positionals } = parseCommandLine(args, options);
    if (positionals.length > 0)
      throw new UsageError(`matching by field is not supported: ${positionals[0]}`);
    const format = parseFormat(values.output);
    const count = parseLineCount(values.lines ?? (values.follow === true ? '10' : 'all'));
    const { control, clock, hostname, stdout } = context;
    const loggedUnits = await control.logs.names();
    const units =
      values.unit === undefined ? loggedUnits : [...new Set(expandNames(values.unit, loggedUnits))];
    const isFollowing = values.follow === true;
    const logs = new MultiUnitReader(control.logs, clock, !isFollowing);
    const print = (entries: readonly JournalEntry[]): void =>
      stdout(entries.map((entry) => `${formatEntry(entry, format, hostname)}\n`).join(''));
    let isEmpty = true;
    if (count === Infinity && values.reverse !== true) {
      for await (const entries of logs.readNew(units)) {
        isEmpty = false;
        print(entries);
      }
    } else {
      const { entries, hasAny } = await logs.readLast(units, count);
      isEmpty = !hasAny;
      print(values.reverse === true ? [...entries].reverse() : entries);
    }
    if (!isFollowing) {
      if (isEmpty && values.quiet !== true) stdout('-- No entries --\n');
      return 0;
    }
    while (!signal.aborted) {
      await clock.sleep(followIntervalMs, { signal }).catch(() => undefined);
      const followed = values.unit === undefined ? await control.logs.names() : units;
      for await (const entries of logs.readNew(followed)) print(entries);
    }
    return 0;
  });
}

class MultiUnitReader {
  readonly #logs: NodeControl['logs'];
  readonly #clock: Clock;
  /** If set, nothing will be read later, so an unterminated last line is included. */
  readonly #isFinalRead: boolean;
  readonly #readers = new Map<string, JournalReader>();

  constructor(logs: NodeControl['logs'], clock: Clock, isFinalRead: boolean) {
    this.#logs = logs;
    this.#clock = clock;
    this.#isFinalRead = isFinalRead;
  }

  readNew(units: readonly string[]): AsyncGenerator<readonly JournalEntry[], void, undefined> {
    const now = this.#clock.wallTime();
    const readers = units.map((unit) => {
      const reader = this.#readers.get(unit) ?? new JournalReader(this.#logs, unit);
      this.#readers.set(unit, reader);
      return reader.read(now, this.#isFinalRead);
    });
    return mergeByTime(readers);
  }

  async readLast(
    units: readonly string[],
    count: number,
  ): Promise<{ readonly entries: readonly JournalEntry[]; readonly hasAny: boolean }> {
    const readOptions = { count, now: this.#clock.wallTime(), isFinalRead: this.#isFinalRead };
    const allEntries: { readonly entry: JournalEntry; readonly sortTime: number }[] = [];
    for (const unit of units) {
      const { entries, reader } = await readLastEntries(this.#logs, unit, readOptions);
      this.#readers.set(unit, reader);
      // Keep the order of each log, even where a line's estimated time is after that of the next line.
      let sortTime = -Infinity;
      for (const entry of entries) {
        sortTime = Math.max(sortTime, entry.time);
        allEntries.push({ entry, sortTime });
      }
    }
    const sorted = allEntries.sort((a, b) => a.sortTime - b.sortTime).map(({ entry }) => entry);
    return { entries: count === 0 ? [] : sorted.slice(-count), hasAny: allEntries.length > 0 };
  }
}

function parseFormat(text = 'short'): OutputFormat {
  const match = outputFormats.find((format) => format === text);
  if (match !== undefined) return match;
  throw new Error(
    `Unknown output format '${text}'. This journalctl supports ${outputFormats.join(', ')}.`,
  );
}

function parseLineCount(text: string): number {
  if (text === 'all') return Infinity;
  if (/^\d+$/.test(text)) return Number(text);
  throw new Error(`Failed to parse lines '${text}'`);
}
