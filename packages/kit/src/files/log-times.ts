// Records when the bytes of a log were written, so that lines without a timestamp get a time. Programs write
// to NAME.log directly, because a pipe would slow them down and could lose their last output. The daemon
// therefore samples the log's size and modification time, and keeps the samples in NAME.idx.
import {
  closeSync,
  constants,
  ftruncateSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tryOrUndefined } from '../errors/try-or-undefined.js';
import { RotatedLog, toLogFiles } from './rotated-log.js';

/** States that the bytes before the offset `end` were written by the wall time `time`. */
export type WriteTime = { readonly end: number; readonly time: number };

/** A line of a log. `end` is the offset after its text, and `timestamp` is the time that the text states. */
type LineTiming = { readonly end: number; readonly timestamp: number | undefined };

type LogState = Pick<RotatedLog, 'currentStart' | 'end' | 'modifiedAt'>;

/** The time of bytes that were written while no daemon sampled the log. */
const unknownTime = 0;
/** A sample is stored as two little-endian doubles. */
const sampleBytes = 16;
const samplesMax = 8_192;
/** Thinning out the samples moves the time of a line by about this fraction of the line's age. */
const thinningRatio = 0.01;

/** Samples the log at `path`. Only one process may do so. */
export function recordWriteTime(path: string): void {
  const log = RotatedLog.open(path);
  if (log === undefined) return;
  log.close();
  const samples = addSample(readSamples(path), log);
  if (samples.length > samplesMax) replaceSamples(path, thinOut(samples));
  else writeLastSample(path, samples);
}

/** If a log has never been sampled, records that the times of its current lines are unknown. */
export function recordUnknownWriteTime(path: string): void {
  const log = RotatedLog.open(path);
  if (log === undefined) return;
  log.close();
  if (readSamples(path).length === 0) writeLastSample(path, [{ end: log.end, time: unknownTime }]);
}

/** Returns the write times of all bytes of `log`, or an empty list if the log has never been sampled. */
export function readWriteTimes(path: string, log: LogState): readonly WriteTime[] {
  const samples = readSamples(path);
  const last = samples.at(-1);
  // The daemon may have taken a sample since `log` was opened, which must not be mistaken for a truncation.
  const isCurrent = last === undefined || (last.end >= log.end && last.time >= log.modifiedAt);
  return isCurrent ? samples : addSample(samples, log);
}

/** Returns the write times that `findWriteTime` needs for the lines that end between two offsets. */
export function sliceWriteTimes(
  writeTimes: readonly WriteTime[],
  from: number,
  to: number,
): readonly WriteTime[] {
  return writeTimes.slice(findSampleIndex(writeTimes, from), findSampleIndex(writeTimes, to) + 1);
}

/** Returns the latest time at which the byte before `end` can have been written, if that is known. */
export function findWriteTime(writeTimes: readonly WriteTime[], end: number): number | undefined {
  const time = writeTimes[findSampleIndex(writeTimes, end)]?.time;
  return time === unknownTime ? undefined : time;
}

/**
 * Returns the time of each of a log's consecutive lines. A line without a timestamp gets its write time,
 * limited to the range between the timestamps around it, so that the lines stay in time order. The result is
 * undefined for such a line if it should inherit the last timestamp before it, which for the first lines is
 * `previousTimestamp`.
 */
export function estimateLineTimes(
  lines: readonly LineTiming[],
  writeTimes: readonly WriteTime[],
  previousTimestamp: number | undefined,
): readonly (number | undefined)[] {
  let earliest = previousTimestamp ?? -Infinity;
  let nextIndex = 0;
  return lines.map(({ end, timestamp }, index) => {
    if (timestamp !== undefined) {
      earliest = timestamp;
      return timestamp;
    }
    nextIndex = Math.max(nextIndex, index);
    while (nextIndex < lines.length && lines[nextIndex]?.timestamp === undefined) nextIndex += 1;
    const next = lines[nextIndex]?.timestamp ?? Infinity;
    // The next timestamp is no limit if the program's clock was set back in between.
    const latest = next < earliest ? Infinity : next;
    const time = Math.min(findWriteTime(writeTimes, end) ?? -Infinity, latest);
    return time > earliest ? time : undefined;
  });
}

/** Returns the index of the first sample that covers the byte before `end`, or the number of samples. */
function findSampleIndex(samples: readonly WriteTime[], end: number): number {
  let [low, high] = [0, samples.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((samples[middle]?.end ?? Infinity) < end) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns `samples` with the log's current state as the last sample. */
function addSample(samples: readonly WriteTime[], log: LogState): readonly WriteTime[] {
  const last = samples.at(-1);
  const sample = { end: log.end, time: log.modifiedAt };
  if (last === undefined || last.end < log.end) return [...samples, sample];
  // A program truncates its log with `>/dev/stdout`. All that NAME.log holds afterwards is new, even if it
  // happens to have the same size again.
  if (last.end > log.end) return [...samples.filter(({ end }) => end <= log.currentStart), sample];
  return last.time === unknownTime ? samples : [...samples.slice(0, -1), sample];
}

/** Drops the samples that are close to a later one, compared with their age. */
function thinOut(samples: readonly WriteTime[]): readonly WriteTime[] {
  const now = samples.at(-1)?.time ?? 0;
  const kept: WriteTime[] = [];
  for (const sample of samples.toReversed()) {
    const gap = (kept.at(-1)?.time ?? Infinity) - sample.time;
    if (gap >= (now - sample.time) * thinningRatio) kept.push(sample);
  }
  return kept.slice(0, samplesMax / 2).reverse();
}

/** Treats an unreadable index as empty, because the log is still useful without it. */
function readSamples(path: string): readonly WriteTime[] {
  const data = tryOrUndefined(() => readFileSync(toLogFiles(path).index)) ?? Buffer.alloc(0);
  return Array.from({ length: Math.floor(data.length / sampleBytes) }, (_, i) => ({
    end: data.readDoubleLE(i * sampleBytes),
    time: data.readDoubleLE(i * sampleBytes + 8),
  }));
}

/** Stores `samples`, of which all but the last are already at the start of the index. */
function writeLastSample(path: string, samples: readonly WriteTime[]): void {
  const { O_CREAT, O_NOFOLLOW, O_WRONLY } = constants;
  const fd = openSync(toLogFiles(path).index, O_CREAT | O_NOFOLLOW | O_WRONLY, 0o644);
  try {
    writeSync(fd, encode(samples.slice(-1)), 0, sampleBytes, (samples.length - 1) * sampleBytes);
    ftruncateSync(fd, samples.length * sampleBytes);
  } finally {
    closeSync(fd);
  }
}

function replaceSamples(path: string, samples: readonly WriteTime[]): void {
  const { index, temporary } = toLogFiles(path);
  rmSync(temporary, { force: true });
  try {
    writeFileSync(temporary, encode(samples), { flag: 'wx', mode: 0o644 });
    renameSync(temporary, index);
  } finally {
    rmSync(temporary, { force: true });
  }
}

function encode(samples: readonly WriteTime[]): Buffer {
  const data = Buffer.alloc(samples.length * sampleBytes);
  for (const [i, { end, time }] of samples.entries()) {
    data.writeDoubleLE(end, i * sampleBytes);
    data.writeDoubleLE(time, i * sampleBytes + 8);
  }
  return data;
}
