// Prints logs chunk by chunk, interleaved with cluster events. Only the requested tail is kept in
// memory, never a whole log.
import { mergeByTime } from '@corral/cluster';
import type { LogLine, UnitLogs } from '@corral/cluster';
import type { EventLine } from './log-events.js';

type OutputLine = LogLine | EventLine;
type Print = (line: OutputLine) => void;

type LogSource = {
  readonly logs: Pick<UnitLogs, 'next' | 'remainder'>;
  readonly matches: (line: LogLine) => boolean;
};

type BacklogOptions = LogSource & {
  /** The cluster events to print between the log lines, sorted by time. */
  readonly events: readonly EventLine[];
  /** The number of most recent lines to print. May be `Infinity`. */
  readonly tail: number;
  /** If true, an unterminated last line is held back, because it may still grow. */
  readonly isFollowing: boolean;
};

export async function printBacklog(
  { logs, matches, events, tail, isFollowing }: BacklogOptions,
  print: Print,
): Promise<{ readonly isEmpty: boolean; readonly isTruncated: boolean }> {
  let isEmpty = true;
  let buffered: OutputLine[] = [];
  const add = (lines: readonly OutputLine[]): void => {
    for (const line of lines) {
      if (tail === Infinity) print(line);
      else buffered.push(line);
    }
    // Trim the buffer only occasionally, because trimming copies the remaining lines.
    if (buffered.length > 2 * (tail + 1)) buffered = buffered.slice(-tail - 1);
  };
  for await (const chunk of readChunks({ logs, matches }, events)) {
    isEmpty &&= chunk.logLineCount === 0;
    add(chunk.merged);
  }
  const partialLines = isFollowing ? [] : logs.remainder().filter(matches);
  add(partialLines);
  for (const line of buffered.slice(Math.max(0, buffered.length - tail))) print(line);
  return { isEmpty: isEmpty && partialLines.length === 0, isTruncated: buffered.length > tail };
}

export async function printNewLines(
  source: LogSource,
  events: readonly EventLine[],
  print: Print,
): Promise<void> {
  for await (const { merged } of readChunks(source, events)) {
    for (const line of merged) print(line);
  }
}

async function* readChunks(
  { logs, matches }: LogSource,
  events: readonly EventLine[],
): AsyncGenerator<{ readonly merged: readonly OutputLine[]; readonly logLineCount: number }> {
  let pendingEvents = events;
  for (;;) {
    const chunk = await logs.next();
    const last = chunk.at(-1);
    if (last === undefined) break;
    const dueEvents = pendingEvents.filter(({ time }) => time < last.time);
    pendingEvents = pendingEvents.slice(dueEvents.length);
    const lines = chunk.filter(matches);
    yield { merged: mergeByTime<OutputLine>([lines, dueEvents]), logLineCount: lines.length };
  }
  yield { merged: pendingEvents, logLineCount: 0 };
}
