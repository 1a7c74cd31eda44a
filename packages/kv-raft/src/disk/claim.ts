// Ensures that only one process uses a directory, even if the processes cannot see each other, such
// as two containers that share a volume. A claim is a symlink that points to its holder's liveness
// marker. A dead holder's claim may only be removed while holding a second claim, named after that
// holder, so exactly one of any number of competing processes becomes the next holder.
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

export type ClaimOptions = {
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

export type Claim = {
  /**
   * Throws if the claim was lost. The claim file is only checked if liveness relies on heartbeats,
   * since otherwise the claim cannot be lost.
   */
  confirm(): void;
  release(): void;
};

/**
 * Claims `options.dir` until `release` is called or the process exits. Rejects with
 * E_DATA_DIR_LOCKED if another process holds it.
 */
export async function claimDirectory(prefix: string, options: ClaimOptions): Promise<Claim> {
  const marker = await createLivenessMarker(prefix, options);
  const claimPath = join(options.dir, `${prefix}.holder`);
  try {
    await acquire(claimPath, marker.name, options);
  } catch (error) {
    marker.close();
    throw error;
  }
  return monitorClaim(claimPath, marker, options);
}

/**
 * A process whose liveness relies on heartbeats is considered dead if it pauses for too long, and
 * detects that here. It cannot use its clock to notice the pause, because the clock stops too when
 * the machine is suspended. So `confirm` checks the claim on every call.
 */
function monitorClaim(claimPath: string, marker: LivenessMarker, options: ClaimOptions): Claim {
  const { dir, clock, onLost } = options;
  let lostError: DiskError | undefined;
  const checkClaim = (): void => {
    if (lostError !== undefined || isHeldBy(claimPath, marker.name)) return;
    lostError = takenOverError(dir);
    onLost?.(lostError);
  };
  const timer = marker.usesHeartbeat
    ? clock.every(heartbeatIntervalMs, checkClaim, { background: true })
    : undefined;
  return {
    confirm() {
      if (marker.usesHeartbeat) checkClaim();
      if (lostError !== undefined) throw lostError;
    },
    release() {
      timer?.cancel();
      if (isHeldBy(claimPath, marker.name)) rmSync(claimPath, { force: true });
      marker.close();
    },
  };
}

function isHeldBy(claimPath: string, markerName: string): boolean {
  try {
    return readHolder(claimPath) === markerName;
  } catch {
    // A read error does not mean that another process holds the claim.
    return true;
  }
}

/**
 * Removes the liveness marker of a dead holder, to free the disk space that the next holder's
 * marker needs. Rejects with E_DATA_DIR_LOCKED if the holder is alive.
 */
export async function removeStaleMarker(prefix: string, options: ClaimOptions): Promise<void> {
  const holder = readHolder(join(options.dir, `${prefix}.holder`));
  if (holder === undefined) return;
  await throwIfAlive(holder, options);
  rmSync(join(options.dir, holder), { force: true });
}

async function throwIfAlive(holder: string, options: ClaimOptions): Promise<void> {
  if (await isMarkerAlive(holder, options)) {
    throw inUseError(options.dir, describeMarkerOwner(holder), parseMarkerPid(holder));
  }
}

async function acquire(
  claimPath: string,
  markerName: string,
  options: ClaimOptions,
): Promise<void> {
  while (!tryCreateClaim(claimPath, markerName)) {
    const holder = readHolder(claimPath);
    if (holder === undefined) continue;
    await throwIfAlive(holder, options);
    const takeoverPath = join(options.dir, `${holder}.next`);
    await acquire(takeoverPath, markerName, options);
    try {
      // Another process may have taken over the claim first.
      if (readHolder(claimPath) !== holder) continue;
      rmSync(join(options.dir, holder), { force: true });
      rmSync(claimPath, { force: true });
    } finally {
      rmSync(takeoverPath, { force: true });
    }
  }
}

/**
 * Returns false if the claim already exists. A symlink is used because it is created atomically
 * with its content and needs no data blocks.
 */
function tryCreateClaim(claimPath: string, markerName: string): boolean {
  try {
    symlinkSync(markerName, claimPath);
    return true;
  } catch (error) {
    if (systemErrorCode(error) === 'EEXIST') return false;
    if (!isLinkUnsupported(error)) throw error;
  }
  // Fall back to a regular file if the file system has no symlinks.
  try {
    writeFileSync(claimPath, markerName, { mode: 0o600, flag: 'wx' });
    return true;
  } catch (error) {
    if (systemErrorCode(error) === 'EEXIST') return false;
    throw error;
  }
}

/** Returns the name of the holder's liveness marker, or undefined if there is no claim. */
function readHolder(claimPath: string): string | undefined {
  try {
    return basename(readlinkSync(claimPath));
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return undefined;
    if (systemErrorCode(error) !== 'EINVAL') throw error;
  }
  // The claim is a regular file, which a crash may have left empty.
  return basename(readFileSync(claimPath, 'utf8')) || `${basename(claimPath)}.unknown`;
}
