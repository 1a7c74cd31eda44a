// Reads the logs of a node's units, which are stored as NAME.log files in one directory.
import { closeSync, fstatSync, openSync, readSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { systemErrorCode } from '@corral/kit';
import { checkUnitName, isUnitName } from '../files/unit-name.js';

export interface UnitLogs {
  names(): Promise<readonly string[]>;
  /**
   * Reads up to 256 KiB starting at byte offset `from`. A negative `from` counts from the end. If
   * the file is shorter than `from`, the log has been reset, so reading starts at the beginning.
   */
  read(unit: string, from: number): Promise<LogChunk>;
}

type LogChunk = {
  /** The chunk's byte offset in the file. */
  readonly from: number;
  /** The data in base64, because a chunk may start or end in the middle of a character. */
  readonly bytes: string;
  /** The size of the whole file. */
  readonly size: number;
};

const chunkBytesMax = 256 * 1024;

export function openUnitLogs(dir: string): UnitLogs {
  return {
    names: () =>
      new Promise((resolve) => {
        const names = readdirSync(dir).map((file) => file.replace(/\.log$/, ''));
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
  let file: number;
  try {
    file = openSync(path, 'r');
  } catch (error) {
    if (systemErrorCode(error) !== 'ENOENT') throw error;
    return { from: 0, bytes: '', size: 0 };
  }
  try {
    const { size } = fstatSync(file);
    const from =
      requestedOffset < 0
        ? Math.max(0, size + requestedOffset)
        : requestedOffset > size
          ? 0
          : requestedOffset;
    const buffer = Buffer.alloc(Math.min(chunkBytesMax, size - from));
    const count = readSync(file, buffer, 0, buffer.length, from);
    return { from, bytes: buffer.toString('base64', 0, count), size };
  } finally {
    closeSync(file);
  }
}
