// Finds the offset at which to start reading a log file, when only its last lines or the lines
// since a given time are wanted. Earlier lines are not read, so the cost barely depends on the
// file's size.
import { LineSplitter, findWriteTime } from '@corral/kit';
import type { SplitLine } from '@corral/kit';
import { initialTailBytes, chunkBytes } from '../../model/logs/last-lines.js';
import type { LogQuery } from '../access/access.js';
import { parseLogTime } from '../access/log-lines.js';
import type { LogFile } from './log-file.js';

/**
 * A position at which to start reading. `offset` is the start of a line. `time` is the last
 * timestamp before it, which is the earliest time that a line without a timestamp can get.
 */
type LogStart = { readonly offset: number; readonly time: string };

/**
 * The very beginning of a log. If rotation has dropped old lines, this offset is before the file's `start`,
 * which makes the reader report the dropped data.
 */
const logStart: LogStart = { offset: 0, time: '' };

type HistoryOptions = Pick<LogQuery, 'since' | 'last'>;
type Tail = NonNullable<HistoryOptions['last']>;

export async function findLogStart(
  file: LogFile,
  { since, last }: HistoryOptions,
): Promise<LogStart> {
  const earliest = since === undefined ? logStart : await seekToTime(file, since);
  if (last === undefined) return earliest;
  const oldest = { ...earliest, offset: Math.max(earliest.offset, file.start) };
  for (let windowBytes = initialTailBytes; ; windowBytes *= 4) {
    const startsMidLine = file.end - windowBytes > oldest.offset;
    const from = startsMidLine ? { offset: file.end - windowBytes, time: '' } : oldest;
    const starts = await findMatchingLineStarts(file, { from, startsMidLine }, last);
    // The last element of `starts` does not count, because it marks the end of the last complete line.
    const tailStart = starts.at(-1 - last.count);
    if (tailStart !== undefined) return tailStart;
    if (!startsMidLine) return earliest.offset < file.start ? earliest : (starts[0] ?? earliest);
  }
}

type ScanRange = {
  readonly from: LogStart;
  /** Whether the range starts in the middle of a line. That partial line is skipped. */
  readonly startsMidLine: boolean;
};

/** Returns the start of each matching line, followed by the end of the last complete line. */
async function findMatchingLineStarts(
  file: LogFile,
  { from, startsMidLine }: ScanRange,
  { fits: matches = () => true }: Tail,
): Promise<readonly LogStart[]> {
  const starts: LogStart[] = [];
  let { offset, time } = from;
  let isPartialLine = startsMidLine;
  for await (const { text, bytes } of readLines(file, offset, file.end)) {
    const previousTime = time;
    const timestamp = parseLogTime(text);
    time = timestamp ?? time;
    // Unlike `estimateLineTimes`, this ignores the next timestamp. That can only make a line seem newer, so
    // no line that the caller wants is skipped.
    const writeTime =
      timestamp === undefined ? findWriteTime(file.getWriteTimes(), offset + bytes - 1) : undefined;
    const isNewer = writeTime !== undefined && !(writeTime <= Date.parse(time));
    const lineTime = isNewer ? new Date(writeTime).toISOString() : time;
    if (!isPartialLine && text !== '' && matches({ text, time: lineTime }))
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
async function seekToTime(file: LogFile, since: string): Promise<LogStart> {
  let [low, high] = [file.start, file.end];
  let previousTime = '';
  while (high - low > initialTailBytes) {
    const middle = Math.floor((low + high) / 2);
    const time = await findFirstTimestamp(file, middle, Math.min(high, middle + initialTailBytes));
    if (time !== undefined && time < since) [low, previousTime] = [middle, time];
    else high = middle;
  }
  if (low === file.start) return logStart;
  // Skip the partial line at `low`. Any following lines without a timestamp get at least `previousTime`,
  // which is the next timestamp in the file and thus older than `since`.
  for await (const { bytes } of readLines(file, low, file.end)) {
    return { offset: low + bytes, time: previousTime };
  }
  return { offset: file.end, time: previousTime };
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
    const bytesRead = await file.read(buffer, Math.min(buffer.length, to - position), position);
    if (bytesRead === 0) return;
    position += bytesRead;
    yield* splitter.push(buffer.subarray(0, bytesRead));
  }
}
