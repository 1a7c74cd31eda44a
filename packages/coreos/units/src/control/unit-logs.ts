// Reads the logs of a node's units, which are stored as NAME.log files in one directory.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { RotatedLog, readWriteTimes, sliceWriteTimes } from '@corral/kit';
import type { WriteTime } from '@corral/kit';
import { checkUnitName, isUnitName } from '../files/unit-name.js';

export interface UnitLogs {
  names(): Promise<readonly string[]>;
  /**
   * Reads up to 256 KiB starting at byte offset `from`. A negative `from` counts from the end. If
   * the log ends before `from`, it has been reset, so reading starts at its new beginning. If a
   * rotation has dropped the data at `from`, reading starts at the oldest data that is left.
   */
  read(unit: string, from: number): Promise<LogChunk>;
}

type LogChunk = {
  /** The chunk's byte offset in the log. */
  readonly from: number;
  /** The data in base64, because a chunk may start or end in the middle of a character. */
  readonly bytes: string;
  /** The size of the whole log, including what was dropped. */
  readonly size: number;
  /** When the chunk's bytes were written. The daemon of an earlier release omits this field. */
  readonly writeTimes?: readonly WriteTime[];
};

const chunkBytesMax = 256 * 1024;

export function openUnitLogs(dir: string): UnitLogs {
  return {
    names: () =>
      new Promise((resolve) => {
        const logs = readdirSync(dir).filter((file) => file.endsWith('.log'));
        const names = logs.map((file) => file.replace(/\.log$/, ''));
        resolve(names.filter(isUnitName).sort());
      }),
    read: (unit, from) =>
      new Promise((resolve) => {
        checkUnitName(unit);
        resolve(readChunk(join(dir, `${unit}.log`), from));
      }),
  };
}

function readChunk(path: string, requestedOffset: number): LogChunk {
  const log = RotatedLog.open(path);
  if (log === undefined) return { from: 0, bytes: '', size: 0 };
  try {
    const offset = requestedOffset < 0 ? log.end + requestedOffset : requestedOffset;
    const from = offset > log.end ? log.currentStart : Math.max(log.start, offset);
    const buffer = Buffer.alloc(Math.min(chunkBytesMax, log.end - from));
    const count = log.readSync(buffer, buffer.length, from);
    const writeTimes = sliceWriteTimes(readWriteTimes(path, log), from, from + count);
    return { from, bytes: buffer.toString('base64', 0, count), size: log.end, writeTimes };
  } finally {
    log.close();
  }
}
