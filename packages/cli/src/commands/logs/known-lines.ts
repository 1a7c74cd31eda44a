// Prints logs chunk by chunk, interleaved with cluster events. Only the requested tail is kept in
// memory, never a whole log.
import { mergeByTime } from '@corral/cluster';
import type { LogLine, UnitLogs } from '@corral/cluster';
import type { EventLine } from './log-events.js';

type AnyLine = LogLine | EventLine;
type Print = (line: AnyLine) => void;

export type Wanted = {
  readonly logs: Pick<UnitLogs, 'next' | 'remainder'>;
  readonly fits: (line: LogLine) => boolean;
};

export type Known = Wanted & {
  /** Sorted by time. */
  readonly events: readonly EventLine[];
  /** The number of most recent lines to print. May be `Infinity`. */
  readonly tail: number;
  /** If true, an unterminated last line is held back, because it may still grow. */
  readonly isFollowed: boolean;
};

export async function showKnown(
  { logs, fits, events, tail, isFollowed }: Known,
  print: Print,
): Promise<{ readonly isNothing: boolean; readonly isCut: boolean }> {
  let isNothing = true;
  let held: AnyLine[] = [];
  const add = (lines: readonly AnyLine[]): void => {
    for (const line of lines) {
      if (tail === Infinity) print(line);
      else held.push(line);
    }
    // Trim the buffer only occasionally, because trimming copies the remaining lines.
    if (held.length > 2 * (tail + 1)) held = held.slice(-tail - 1);
  };
  for await (const piece of piecesOf({ logs, fits }, events)) {
    isNothing &&= piece.lines === 0;
    add(piece.merged);
  }
  const rest = isFollowed ? [] : logs.remainder().filter(fits);
  add(rest);
  for (const line of held.slice(Math.max(0, held.length - tail))) print(line);
  return { isNothing: isNothing && rest.length === 0, isCut: held.length > tail };
}

/** Prints the lines that were logged since the previous call. */
export async function showNews(
  wanted: Wanted,
  events: readonly EventLine[],
  print: Print,
): Promise<void> {
  for await (const { merged } of piecesOf(wanted, events)) {
    for (const line of merged) print(line);
  }
}

async function* piecesOf(
  { logs, fits }: Wanted,
  events: readonly EventLine[],
): AsyncGenerator<{ readonly merged: readonly AnyLine[]; readonly lines: number }> {
  let left = events;
  for (;;) {
    const piece = await logs.next();
    const last = piece.at(-1);
    if (last === undefined) break;
    const due = left.filter(({ time }) => time < last.time);
    left = left.slice(due.length);
    const lines = piece.filter(fits);
    yield { merged: mergeByTime<AnyLine>([lines, due]), lines: lines.length };
  }
  yield { merged: left, lines: 0 };
}
