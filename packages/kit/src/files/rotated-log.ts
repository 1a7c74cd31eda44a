// Rotates and reads a log file that programs append to. They keep the file open, so rotation copies
// the newest lines of NAME.log to NAME.old, and truncates NAME.log. The first line of NAME.old states
// how many bytes were dropped. Offsets count every byte ever logged, so rotation does not change them.
import {
  closeSync,
  fstatSync,
  ftruncateSync,
  openSync,
  read,
  readSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { promisify } from 'node:util';
import { systemErrorCode } from '../errors/errors.js';
import { findHole } from './log-hole.js';
import type { Hole } from './log-hole.js';

const readAsync = promisify(read);
const noticePattern = /^-- (\d+) bytes were dropped here to limit the size of this log --\n/;
const noticeBytesMax = 128;
/** A rotation takes milliseconds. An older NAME.tmp is left from a process that was killed. */
const rotationMaxMs = 5_000;

export function formatDropNotice(bytes: number): string {
  return `-- ${bytes} bytes were dropped here to limit the size of this log --`;
}

/**
 * Returns the files of the log at `path`. `index` holds the write times (see log-times.ts). `temporary` exists
 * only while `old` or `index` is being replaced.
 */
export function toLogFiles(
  path: string,
): Record<'current' | 'old' | 'index' | 'temporary', string> {
  // Replace `.log` with suffixes of the same length, because the log of a unit with a long name may already
  // have the longest possible file name.
  const stem = path.replace(/\.log$/, '');
  return { current: path, old: `${stem}.old`, index: `${stem}.idx`, temporary: `${stem}.tmp` };
}

type OldFile = {
  readonly fd: number;
  readonly inode: number;
  readonly noticeBytes: number;
  /** The offsets of its lines in the log. */
  readonly start: number;
  readonly end: number;
};

/** Presents the two files of a log as one, without any hole in NAME.log. */
export class RotatedLog {
  /** The offset of the oldest byte that is left. */
  readonly start: number;
  /** The offset at which NAME.log starts. */
  readonly currentStart: number;
  /** The offset after the newest byte, at the time of `open`. */
  readonly end: number;
  /** Changes if the log is replaced, but not if it is rotated. */
  readonly inode: number;
  /** The wall time of the last change, at the time of `open`. */
  readonly modifiedAt: number;
  readonly #path: string;
  readonly #fd: number;
  readonly #old: OldFile | undefined;
  readonly #hole: Hole;

  /** Returns undefined if the log does not exist. */
  static open(path: string): RotatedLog | undefined {
    const fd = openIfExists(path);
    if (fd === undefined) return undefined;
    try {
      return new RotatedLog(path, fd, openOldFile(toLogFiles(path).old));
    } catch (error) {
      closeSync(fd);
      throw error;
    }
  }

  private constructor(path: string, fd: number, old: OldFile | undefined) {
    const stats = fstatSync(fd);
    this.#path = path;
    this.#fd = fd;
    this.#old = old;
    this.#hole = findHole(fd, stats);
    this.start = old?.start ?? 0;
    this.currentStart = old?.end ?? 0;
    this.end = this.currentStart + stats.size - this.#hole.bytes;
    this.inode = stats.ino;
    this.modifiedAt = Math.floor(stats.mtimeMs);
  }

  /** Returns `end` plus what has been appended since `open`. */
  measureEnd(): number {
    return this.currentStart + fstatSync(this.#fd).size - this.#hole.bytes;
  }

  /** Reads up to `length` bytes at `offset`, which must not be before `start`. Returns their number. */
  readSync(buffer: Buffer, length: number, offset: number): number {
    const { fd, position, lengthMax = length } = this.#locate(offset);
    return readSync(fd, buffer, 0, Math.min(length, lengthMax), position);
  }

  async read(buffer: Buffer, length: number, offset: number): Promise<number> {
    const { fd, position, lengthMax = length } = this.#locate(offset);
    return (await readAsync(fd, buffer, 0, Math.min(length, lengthMax), position)).bytesRead;
  }

  /**
   * Whether another process is rotating the log, or has done so since `open`. `end` and any data
   * that was just read from NAME.log may then be wrong, and the log must be opened again.
   */
  isStale(wallTime: number): boolean {
    const { old, temporary } = toLogFiles(this.#path);
    // Check `temporary` before `old`. A rotation ends by renaming `temporary` to `old`, so the opposite order
    // could miss a rotation that ends between the two checks.
    const startedAt = statSync(temporary, { throwIfNoEntry: false })?.mtimeMs;
    if (startedAt !== undefined && Math.abs(wallTime - startedAt) < rotationMaxMs) return true;
    return statSync(old, { throwIfNoEntry: false })?.ino !== this.#old?.inode;
  }

  close(): void {
    closeSync(this.#fd);
    if (this.#old !== undefined) closeSync(this.#old.fd);
  }

  #locate(offset: number): {
    readonly fd: number;
    readonly position: number;
    readonly lengthMax?: number;
  } {
    const old = this.#old;
    if (old !== undefined && offset < old.end)
      return { fd: old.fd, position: old.noticeBytes + offset - old.start };
    const position = offset - this.currentStart;
    return position < this.#hole.start
      ? { fd: this.#fd, position, lengthMax: this.#hole.start - position }
      : { fd: this.#fd, position: position + this.#hole.bytes };
  }
}

/**
 * Drops all but about the newest `keepBytes` of a log. Only one process may rotate a log. It blocks
 * meanwhile, so that its own reads and writes never see a rotation in progress.
 */
export function rotateLog(path: string, keepBytes: number): void {
  const { old, temporary } = toLogFiles(path);
  const log = RotatedLog.open(path);
  if (log === undefined) return;
  const fds: number[] = [];
  try {
    const currentFd = openSync(path, 'r+');
    fds.push(currentFd);
    // Remove any leftover temporary file, because it could be a symbolic link, which must not be followed.
    rmSync(temporary, { force: true });
    const temporaryFd = openSync(temporary, 'wx', fstatSync(currentFd).mode);
    fds.push(temporaryFd);
    const { start, data } = takeNewest(log, currentFd, keepBytes);
    // Delete the old file before the rename. Renaming over an existing file makes ext4 flush the new file to
    // disk at once, which delays etcd's syncs.
    rmSync(old, { force: true });
    // Write only after `takeNewest` has truncated the log, because that frees space on a full disk.
    writeFileSync(temporaryFd, `${formatDropNotice(start)}\n`);
    writeFileSync(temporaryFd, data);
    renameSync(temporary, old);
  } finally {
    log.close();
    for (const fd of fds) closeSync(fd);
    rmSync(temporary, { force: true });
  }
}

/** Reads the end of the log, and truncates NAME.log. */
function takeNewest(
  log: RotatedLog,
  currentFd: number,
  keepBytes: number,
): { readonly start: number; readonly data: Buffer } {
  const start = findLineStart(log, Math.max(log.start, log.end - keepBytes), keepBytes);
  // Allocate twice `keepBytes`, to leave room for what programs append while the log is being read.
  const buffer = Buffer.allocUnsafe(2 * keepBytes);
  let length = 0;
  // A write between the last read and the truncation is lost, so do nothing else in between.
  for (let count = -1; count !== 0; length += count)
    count = log.readSync(buffer.subarray(length), buffer.length - length, start + length);
  // If the buffer filled up, drop the whole log. The newest bytes may not have fit, and keeping only the older
  // ones would leave a gap in the log.
  const kept =
    length < buffer.length
      ? { start, data: buffer.subarray(0, length) }
      : { start: log.measureEnd(), data: Buffer.alloc(0) };
  ftruncateSync(currentFd, 0);
  return kept;
}

/** Returns the first start of a line from `offset` on, or `offset` if that would drop much of `keepBytes`. */
function findLineStart(log: RotatedLog, offset: number, keepBytes: number): number {
  if (offset === log.start) return offset;
  const buffer = Buffer.alloc(Math.ceil(keepBytes / 8));
  const count = log.readSync(buffer, buffer.length, offset - 1);
  return offset + Math.max(0, buffer.subarray(0, count).indexOf('\n'));
}

function openOldFile(path: string): OldFile | undefined {
  const fd = openIfExists(path);
  if (fd === undefined) return undefined;
  try {
    const { size, ino } = fstatSync(fd);
    const head = Buffer.alloc(noticeBytesMax);
    readSync(fd, head, 0, head.length, 0);
    const [notice = '', dropped = '0'] = noticePattern.exec(head.toString('latin1')) ?? [];
    const start = Number(dropped);
    return { fd, inode: ino, noticeBytes: notice.length, start, end: start + size - notice.length };
  } catch (error) {
    closeSync(fd);
    throw error;
  }
}

function openIfExists(path: string): number | undefined {
  try {
    return openSync(path, 'r');
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}
