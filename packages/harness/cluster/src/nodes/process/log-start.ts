// Finds the offset at which to start reading a log file, when only its last lines or the lines
// since a given time are wanted. Earlier lines are not read, so the cost barely depends on the
// file's size.
import { LineSplitter } from '@corral/kit';
import type { SplitLine } from '@corral/kit';
import { initialTailBytes, chunkBytes } from '../../model/logs/last-lines.js';
import type { LogQuery } from '../access/access.js';
import { parseLogTime } from '../access/log-lines.js';

export interface LogFile {
  stat(): Promise<{ readonly size: number; readonly ino: number }>;
  read(
    buffer: Buffer,
    offset: number,
    length: number,
    position: number,
  ): Promise<{ readonly bytesRead: number }>;
  close(): Promise<void>;
}

/**
 * A position at which to start reading. `offset` is the start of a line. `time` is the last
 * timestamp before it, which lines without their own timestamp inherit.
 */
export type LogStart = { readonly offset: number; readonly time: string };

const fileStart: LogStart = { offset: 0, time: '' };

type HistoryOptions = Pick<LogQuery, 'since' | 'last'>;
type Tail = NonNullable<HistoryOptions['last']>;

export async function findLogStart(
  file: LogFile,
  size: number,
  { since, last }: HistoryOptions,
): Promise<LogStart> {
  const earliest = since === undefined ? fileStart : await seekToTime(file, size, since);
  if (last === undefined) return earliest;
  for (let windowBytes = initialTailBytes; ; windowBytes *= 4) {
    const startsMidLine = size - windowBytes > earliest.offset;
    const from = startsMidLine ? { offset: size - windowBytes, time: '' } : earliest;
    const starts = await findMatchingLineStarts(file, { from, size, startsMidLine }, last);
    // The last element of `starts` does not count, because it marks the end of the last complete line.
    const tailStart = starts.at(-1 - last.count) ?? (startsMidLine ? undefined : starts[0]);
    if (tailStart !== undefined) return tailStart;
  }
}

type ScanRange = {
  readonly from: LogStart;
  readonly size: number;
  /** Whether the range starts in the middle of a line. That partial line is skipped. */
  readonly startsMidLine: boolean;
};

/** Returns the start of each matching line, followed by the end of the last complete line. */
async function findMatchingLineStarts(
  file: LogFile,
  { from, size, startsMidLine }: ScanRange,
  { fits: matches = () => true }: Tail,
): Promise<readonly LogStart[]> {
  const starts: LogStart[] = [];
  let { offset, time } = from;
  let isPartialLine = startsMidLine;
  for await (const { text, bytes } of readLines(file, offset, size)) {
    const previousTime = time;
    time = parseLogTime(text) ?? time;
    if (!isPartialLine && text !== '' && matches({ text, time }))
      starts.push({ offset, time: previousTime });
    isPartialLine = false;
    offset += bytes;
  }
  return isPartialLine ? [] : [...starts, { offset, time }];
}

/**
 * Finds a position before which all lines are older than `since`. The binary search relies on the
 * lines being in time order.
 */
async function seekToTime(file: LogFile, size: number, since: string): Promise<LogStart> {
  let [low, high] = [0, size];
  let previousTime = '';
  while (high - low > initialTailBytes) {
    const middle = Math.floor((low + high) / 2);
    const time = await findFirstTimestamp(file, middle, Math.min(high, middle + initialTailBytes));
    if (time !== undefined && time < since) [low, previousTime] = [middle, time];
    else high = middle;
  }
  if (low === 0) return fileStart;
  // Skip the partial line at `low`. Any following lines without a timestamp get `previousTime`,
  // which is the next timestamp in the file and thus an upper bound.
  for await (const { bytes } of readLines(file, low, size)) {
    return { offset: low + bytes, time: previousTime };
  }
  return { offset: size, time: previousTime };
}

async function findFirstTimestamp(
  file: LogFile,
  from: number,
  to: number,
): Promise<string | undefined> {
  let isPartialLine = true;
  for await (const { text } of readLines(file, from, to)) {
    const time = isPartialLine ? undefined : parseLogTime(text);
    if (time !== undefined) return time;
    isPartialLine = false;
  }
  return undefined;
}

/** Yields the newline-terminated lines between two offsets. */
async function* readLines(file: LogFile, from: number, to: number): AsyncGenerator<SplitLine> {
  const splitter = new LineSplitter();
  const buffer = Buffer.alloc(Math.min(chunkBytes, to - from));
  for (let position = from; position < to;) {
    const { bytesRead } = await file.read(
      buffer,
      0,
      Math.min(buffer.length, to - position),
      position,
    );
    if (bytesRead === 0) return;
    position += bytesRead;
    yield* splitter.push(buffer.subarray(0, bytesRead));
  }
}
