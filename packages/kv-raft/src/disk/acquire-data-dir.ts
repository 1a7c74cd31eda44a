// Gives one process at a time exclusive use of a data directory and its WAL directory.
import { readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isRunning, makeDirs, systemErrorCode } from '@corral/kit';
import { acquireDirectoryLock, removeStaleMarker } from './directory-lock.js';
import type { DirectoryLock } from './directory-lock.js';
import { inspectDataDir, lockName, spacePollIntervalMs } from './data-dir.js';
import type { DataDirOptions } from './data-dir.js';
import { realDiskFs } from './disk-fs.js';
import { DiskError, accessError, inUseError, isOutOfSpace } from './errors.js';
import { readBootId } from './liveness-marker.js';
import { ReserveFile } from './reserve.js';

type LockLostCallback = (error: DiskError) => void;
type PidFile = { readonly pid: number; readonly startTime?: string; readonly bootId: string };

/**
 * Creates the data directory (mode 0700) and locks it, along with a separate WAL directory if there
 * is one. Rejects with DiskError. `onLost` is called if another process takes over the lock.
 */
export async function acquireDataDirLock(
  options: DataDirOptions,
  onLost?: LockLostCallback,
): Promise<DirectoryLock> {
  const { dataDir, clock, logger } = options;
  for (let hasWarned = false; ; hasWarned = true) {
    try {
      return await lockDirs(options, onLost);
    } catch (error) {
      // On a full disk, an existing member waits for space. Creating a new member or a backup fails
      // instead.
      const isFull = error instanceof DiskError && isOutOfSpace(error.cause);
      if (!isFull || inspectDataDir(dataDir).content !== 'member') throw error;
    }
    if (await freeSpaceForLocks(options)) continue;
    if (!hasWarned)
      logger.warn('disk is full: the member will start when space is available', { dataDir });
    await clock.sleep(spacePollIntervalMs);
  }
}

/**
 * Tries to free disk space for the lock files, which are tiny but need an inode each. It deletes
 * the reserve file, and the liveness marker of a dead lock holder. Returns false if there was no
 * reserve file.
 */
async function freeSpaceForLocks(options: DataDirOptions): Promise<boolean> {
  const { dataDir, walDir = dataDir, fs = realDiskFs } = options;
  for (const dir of new Set([dataDir, walDir])) {
    await removeStaleMarker(lockName, { ...options, dir });
  }
  return new ReserveFile(fs, join(dataDir, 'member'), 0).release();
}

async function lockDirs(
  options: DataDirOptions,
  onLost?: LockLostCallback,
): Promise<DirectoryLock> {
  const { dataDir, walDir = dataDir } = options;
  const locks: DirectoryLock[] = [];
  const release = (): void => {
    for (const lock of locks.toReversed()) lock.release();
  };
  let dir = dataDir;
  try {
    const dirsByInode = new Map([dataDir, walDir].map((path) => [ensureDir(path), path]));
    // Check this first too, because a takeover would delete the marker of an older holder that is paused.
    rejectOlderHolder(dataDir);
    for (dir of dirsByInode.values())
      locks.push(await acquireDirectoryLock(lockName, { ...options, dir, onLost }));
    dir = dataDir;
    rejectOlderHolder(dataDir);
    rmSync(join(dataDir, lockName), { force: true });
    warnIfAccessible(options);
  } catch (error) {
    release();
    if (error instanceof DiskError) throw error;
    throw accessError('write to', dir, error);
  }
  const assertHeld = (): void => {
    for (const lock of locks) lock.assertHeld();
  };
  return { assertHeld, release };
}

/** Creates the directory and returns its device and inode numbers, which identify it regardless of the path. */
function ensureDir(dir: string): string {
  try {
    makeDirs(dir, 0o700);
    const { dev, ino } = statSync(dir);
    return `${dev}:${ino}`;
  } catch (error) {
    throw accessError('create', dir, error);
  }
}

/** Throws E_DATA_DIR_LOCKED if the process still runs that an older release has recorded in its PID file. */
function rejectOlderHolder(dataDir: string): void {
  const holder = readPidFile(join(dataDir, lockName));
  if (holder?.bootId !== readBootId()) return;
  const { pid, startTime } = holder;
  if (isRunning({ pid, startTime: Number(startTime) }))
    throw inUseError(dataDir, `process ${pid}`, pid);
}

/** Returns undefined if the file is missing or damaged. Other errors are thrown, because the holder may be alive. */
function readPidFile(path: string): PidFile | undefined {
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as PidFile;
  } catch (error) {
    if (error instanceof SyntaxError || systemErrorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

function warnIfAccessible({ dataDir, logger }: DataDirOptions): void {
  const { mode } = statSync(dataDir);
  if ((mode & 0o077) === 0) return;
  logger.warn('the data directory is accessible to other users; mode 0700 is recommended', {
    dataDir,
    mode: (mode & 0o777).toString(8),
  });
}
