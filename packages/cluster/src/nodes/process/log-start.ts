// Finds the offset at which to start reading a log file, for its last lines or for the lines since
// a given time. This skips the unwanted lines, so the cost barely depends on the file's size.
import { LineSplitter } from '@corral/kit';
import type { SplitLine } from '@corral/kit';
import { endBytes, pieceBytes } from '../../model/logs/last-lines.js';
import type { LogQuery } from '../access/access.js';
import { timeOf } from '../access/log-lines.js';

export interface LogFile {
  stat(): Promise<{ readonly size: number; readonly ino: number }>;
  read(
    piece: Buffer,
    offset: number,
    length: number,
    position: number,
  ): Promise<{ readonly bytesRead: number }>;
  close(): Promise<void>;
}

/**
 * The offset of a line, and the time of the last timestamp before it. Lines without a timestamp
 * inherit that time.
 */
export type LogStart = { readonly offset: number; readonly time: string };

const start: LogStart = { offset: 0, time: '' };

type Past = Pick<LogQuery, 'since' | 'last'>;
type Last = NonNullable<Past['last']>;

export async function startOf(
  file: LogFile,
  size: number,
  { since, last }: Past,
): Promise<LogStart> {
  const begin = since === undefined ? start : await firstSince(file, size, since);
  if (last === undefined) return begin;
  for (let bytes = endBytes; ; bytes *= 4) {
    const isCut = size - bytes > begin.offset;
    const from = isCut ? { offset: size - bytes, time: '' } : begin;
    const starts = await fittingStarts(file, { from, size, isCut }, last);
    // The last entry is the end of the last complete line, so it does not count as a line.
    const found = starts.at(-1 - last.count) ?? (isCut ? undefined : starts[0]);
    if (found !== undefined) return found;
  }
}

type Range = {
  readonly from: LogStart;
  readonly size: number;
  /** Whether the range starts in the middle of a line. That partial line is skipped. */
  readonly isCut: boolean;
};

/** Returns the start of each matching line, followed by the end of the last complete line. */
async function fittingStarts(
  file: LogFile,
  { from, size, isCut }: Range,
  { fits = () => true }: Last,
): Promise<readonly LogStart[]> {
  const starts: LogStart[] = [];
  let { offset, time } = from;
  let isPart = isCut;
  for await (const { text, bytes } of linesOf(file, offset, size)) {
    const before = time;
    time = timeOf(text) ?? time;
    if (!isPart && text !== '' && fits({ text, time })) starts.push({ offset, time: before });
    isPart = false;
    offset += bytes;
  }
  return isPart ? [] : [...starts, { offset, time }];
}

/**
 * Finds a position before which all lines are older than `since`. Uses binary search, because the
 * lines are in time order.
 */
async function firstSince(file: LogFile, size: number, since: string): Promise<LogStart> {
  let [low, high] = [0, size];
  let before = '';
  while (high - low > endBytes) {
    const middle = Math.floor((low + high) / 2);
    const time = await firstTime(file, middle, Math.min(high, middle + endBytes));
    if (time !== undefined && time < since) [low, before] = [middle, time];
    else high = middle;
  }
  if (low === 0) return start;
  // Skip the partial line. Lines without a timestamp that follow it are no newer than
  // `previousTime`, the next timestamp in the file.
  for await (const { bytes } of linesOf(file, low, size)) {
    return { offset: low + bytes, time: before };
  }
  return { offset: size, time: before };
}

async function firstTime(file: LogFile, from: number, to: number): Promise<string | undefined> {
  let isPart = true;
  for await (const { text } of linesOf(file, from, to)) {
    const time = isPart ? undefined : timeOf(text);
    if (time !== undefined) return time;
    isPart = false;
  }
  return undefined;
}

/** Yields the newline-terminated lines between two offsets. */
async function* linesOf(file: LogFile, from: number, to: number): AsyncGenerator<SplitLine> {
  const splitter = new LineSplitter();
  const piece = Buffer.alloc(Math.min(pieceBytes, to - from));
  for (let at = from; at < to;) {
    const { bytesRead } = await file.read(piece, 0, Math.min(piece.length, to - at), at);
    if (bytesRead === 0) return;
    at += bytesRead;
    yield* splitter.push(piece.subarray(0, bytesRead));
  }
}
