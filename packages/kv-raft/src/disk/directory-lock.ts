// A directory lock that works even between processes that cannot see each other, such as two
// containers that share a volume. The lock is a symlink to the holder's liveness marker, a file
// that shows whether the holder is still running.
//
// To remove a dead holder's lock, a process must first take a second lock, named after that holder.
// So however many processes compete, only one becomes the next holder.
import { readFileSync, readlinkSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { systemErrorCode } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import { inUseError, isLinkUnsupported, takenOverError } from './errors.js';
import type { DiskError } from './errors.js';
import {
  heartbeatIntervalMs,
  describeMarkerOwner,
  parseMarkerPid,
  createLivenessMarker,
  isMarkerAlive,
} from './liveness-marker.js';
import type { LivenessMarker } from './liveness-marker.js';

type DirectoryLockOptions = {
  readonly dir: string;
  readonly pid: number;
  readonly clock: Clock;
  readonly logger: Logger;
  /**
   * Called if another process took over the directory while this one was paused. This process must
   * stop writing.
   */
  readonly onLost?: ((error: DiskError) => void) | undefined;
};

export type DirectoryLock = {
  /**
   * Throws if another process has taken over the lock. This can only happen if this process proves
   * its liveness with heartbeats, so nothing is checked otherwise.
   */
  assertHeld(): void;
  release(): void;
};

/**
 * Locks `options.dir` until `release` is called or the process exits. Rejects with
 * E_DATA_DIR_LOCKED if another process holds the lock.
 */
export async function acquireDirectoryLock(
  prefix: string,
  options: DirectoryLockOptions,
): Promise<DirectoryLock> {
  const marker = await createLivenessMarker(prefix, options);
  const lockPath = join(options.dir, `${prefix}.holder`);
  try {
    await acquire(lockPath, marker.name, options);
  } catch (error) {
    marker.close();
    throw error;
  }
  return monitorLock(lockPath, marker, options);
}

/**
 * Returns a lock that detects when another process takes it over. That can happen if this process
 * pauses and misses its heartbeats. The local clock cannot reveal such a pause, because it also
 * stops while the machine is suspended. So `assertHeld` rereads the lock file on every call.
 */
function monitorLock(
  lockPath: string,
  marker: LivenessMarker,
  options: DirectoryLockOptions,
): DirectoryLock {
  const { dir, clock, onLost } = options;
  let lostError: DiskError | undefined;
  const checkOwnership = (): void => {
    if (lostError !== undefined || isHeldBy(lockPath, marker.name)) return;
    lostError = takenOverError(dir);
    onLost?.(lostError);
  };
  const timer = marker.usesHeartbeat
    ? clock.every(heartbeatIntervalMs, checkOwnership, { background: true })
    : undefined;
  return {
    assertHeld() {
      if (marker.usesHeartbeat) checkOwnership();
      if (lostError !== undefined) throw lostError;
    },
    release() {
      timer?.cancel();
      if (isHeldBy(lockPath, marker.name)) rmSync(lockPath, { force: true });
      marker.close();
    },
  };
}

function isHeldBy(lockPath: string, markerName: string): boolean {
  try {
    return readHolder(lockPath) === markerName;
  } catch {
    // Assume that the lock is still held, because a read error does not show that another process has taken it.
    return true;
  }
}

/**
 * Removes the liveness marker of a dead holder, to free the disk space that the next holder's
 * marker needs. Rejects with E_DATA_DIR_LOCKED if the holder is alive.
 */
export async function removeStaleMarker(
  prefix: string,
  options: DirectoryLockOptions,
): Promise<void> {
  const holder = readHolder(join(options.dir, `${prefix}.holder`));
  if (holder === undefined) return;
  await throwIfAlive(holder, options);
  rmSync(join(options.dir, holder), { force: true });
}

async function throwIfAlive(holder: string, options: DirectoryLockOptions): Promise<void> {
  if (await isMarkerAlive(holder, options)) {
    throw inUseError(options.dir, describeMarkerOwner(holder), parseMarkerPid(holder));
  }
}

async function acquire(
  lockPath: string,
  markerName: string,
  options: DirectoryLockOptions,
): Promise<void> {
  while (!tryCreateLock(lockPath, markerName)) {
    const holder = readHolder(lockPath);
    if (holder === undefined) continue;
    await throwIfAlive(holder, options);
    const takeoverPath = join(options.dir, `${holder}.next`);
    await acquire(takeoverPath, markerName, options);
    try {
      // Start over if another process has taken over the lock in the meantime.
      if (readHolder(lockPath) !== holder) continue;
      rmSync(join(options.dir, holder), { force: true });
      rmSync(lockPath, { force: true });
    } finally {
      rmSync(takeoverPath, { force: true });
    }
  }
}

/**
 * Creates the lock file, or returns false if it already exists. It is a symlink, because a symlink
 * is created atomically with its content and needs no data blocks.
 */
function tryCreateLock(lockPath: string, markerName: string): boolean {
  try {
    symlinkSync(markerName, lockPath);
    return true;
  } catch (error) {
    if (systemErrorCode(error) === 'EEXIST') return false;
    if (!isLinkUnsupported(error)) throw error;
  }
  // Fall back to a regular file if the file system has no symlinks.
  try {
    writeFileSync(lockPath, markerName, { mode: 0o600, flag: 'wx' });
    return true;
  } catch (error) {
    if (systemErrorCode(error) === 'EEXIST') return false;
    throw error;
  }
}

/** Returns the name of the holder's liveness marker, or undefined if the lock file does not exist. */
function readHolder(lockPath: string): string | undefined {
  try {
    return basename(readlinkSync(lockPath));
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return undefined;
    if (systemErrorCode(error) !== 'EINVAL') throw error;
  }
  // The lock is not a symlink, so read it as a regular file. Use a placeholder name if a crash left it empty.
  return basename(readFileSync(lockPath, 'utf8')) || `${basename(lockPath)}.unknown`;
}
