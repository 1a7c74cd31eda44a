// Opens a log for reading in a process other than the daemon, which may rotate the log at any time.
import { RotatedLog, readWriteTimes, systemClock } from '@corral/kit';
import type { WriteTime } from '@corral/kit';

export interface LogFile extends Pick<RotatedLog, 'start' | 'currentStart' | 'end' | 'inode'> {
  /**
   * Reads from the log into `buffer`. Returns the number of bytes read, or 0 if a rotation has moved the data
   * since the log was opened.
   */
  read(buffer: Buffer, length: number, offset: number): Promise<number>;
  /** Returns when the log's bytes were written. The index is read only on the first call. */
  getWriteTimes(): readonly WriteTime[];
  close(): void;
}

const rotationPollMs = 5;

/** Opens a log, after waiting for any rotation in progress. Returns undefined if the log does not exist. */
export async function openLogFile(path: string): Promise<LogFile | undefined> {
  for (;;) {
    const log = RotatedLog.open(path);
    if (log === undefined) return undefined;
    if (!log.isStale(systemClock.wallTime())) return toLogFile(path, log);
    log.close();
    await systemClock.sleep(rotationPollMs);
  }
}

function toLogFile(path: string, log: RotatedLog): LogFile {
  const { start, currentStart, end, inode } = log;
  // Cache the last read. The end of a log is read twice, first to find where the requested lines start, and a
  // log that grows quickly is often rotated between the two reads.
  let lastRead = { offset: 0, data: Buffer.alloc(0) };
  let writeTimes: readonly WriteTime[] | undefined;
  return {
    start,
    currentStart,
    end,
    inode,
    async read(buffer, length, offset) {
      const skip = offset - lastRead.offset;
      if (skip >= 0 && skip + length <= lastRead.data.length)
        return lastRead.data.copy(buffer, 0, skip, skip + length);
      const count = await log.read(buffer, length, offset);
      if (offset >= currentStart && log.isStale(systemClock.wallTime())) return 0;
      lastRead = { offset, data: Buffer.from(buffer.subarray(0, count)) };
      return count;
    },
    getWriteTimes: () => (writeTimes ??= readWriteTimes(path, log)),
    close: () => log.close(),
  };
}
