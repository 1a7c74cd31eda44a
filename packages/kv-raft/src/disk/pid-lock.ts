// A PID-based lock on a data directory. It only works between processes that can see each other.
// `DirectoryLock` covers the other cases, but older Corral versions check only this lock.
//
// The lock file holds the holder's PID, its start time and the machine's boot ID, and is created
// atomically with link(2). Taking over a dead holder's lock requires a second link, so that two
// processes cannot both succeed.
import { constants, copyFileSync, linkSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  identifyProcess,
  isAlive as isPidAlive,
  isRunning,
  systemErrorCode,
  tryOrUndefined,
  tryUnlessExhausted,
} from '@corral/kit';
import { inUseError, isLinkUnsupported, isOutOfSpace } from './errors.js';
import type { DiskError } from './errors.js';

export const lockName = '.corral-lock';

type LockHolder = {
  readonly pid: number;
  readonly startTime: string | undefined;
  readonly bootId: string;
};

/** Acquires the lock, or throws DiskError (E_DATA_DIR_LOCKED) naming the holder. */
export function createPidLock(dir: string, pid: number): { release(): void } {
  const path = join(dir, lockName);
  const tempPath = join(dir, `${lockName}.${pid}`);
  const guardPath = join(dir, `${lockName}.takeover`);
  const self = describeProcess(pid);
  rmSync(tempPath, { force: true });
  try {
    writeFileSync(tempPath, JSON.stringify(self), { mode: 0o600, flag: 'wx' });
    if (tryLink(tempPath, path)) return lockHandle(path, self);
    if (!tryLink(tempPath, guardPath)) {
      throwIfHeld(dir, guardPath);
      rmSync(guardPath, { force: true });
      if (!tryLink(tempPath, guardPath)) throw lockedError(dir, readHolder(guardPath));
    }
    try {
      throwIfHeld(dir, path);
      rmSync(path, { force: true });
      if (!tryLink(tempPath, path)) throw lockedError(dir, readHolder(path));
    } finally {
      rmSync(guardPath, { force: true });
    }
    return lockHandle(path, self);
  } catch (error) {
    if (!isOutOfSpace(error)) throw error;
    // A member must be able to start on a full disk. It then runs without a lock file, but still
    // fails if a live process holds the lock.
    throwIfHeld(dir, path);
    return lockHandle(path, self);
  } finally {
    rmSync(tempPath, { force: true });
  }
}

function lockHandle(path: string, self: LockHolder): { release(): void } {
  return {
    release() {
      // Compare all fields, because a process in another container may have the same PID.
      const holder = tryOrUndefined(() => readHolder(path));
      if (JSON.stringify(holder) === JSON.stringify(self)) rmSync(path, { force: true });
    },
  };
}

/** Links `from` to `to`. Returns false if `to` already exists. */
function tryLink(from: string, to: string): boolean {
  try {
    linkOrCopy(from, to);
    return true;
  } catch (error) {
    if (systemErrorCode(error) === 'EEXIST') return false;
    throw error;
  }
}

function linkOrCopy(from: string, to: string): void {
  try {
    linkSync(from, to);
  } catch (error) {
    if (!isLinkUnsupported(error)) throw error;
    // Without hard links, copying is the best fallback, although the file appears before its
    // content is complete.
    copyFileSync(from, to, constants.COPYFILE_EXCL);
  }
}

function throwIfHeld(dir: string, path: string): void {
  const holder = readHolder(path);
  if (holder !== undefined && isAlive(holder)) throw lockedError(dir, holder);
}

/** Returns undefined if the file is missing or damaged. Other errors are thrown, because the holder may be alive. */
function readHolder(path: string): LockHolder | undefined {
  try {
    return JSON.parse(readFileSync(path, 'utf8')) as LockHolder;
  } catch (error) {
    if (error instanceof SyntaxError || systemErrorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

function describeProcess(pid: number): LockHolder {
  return { pid, startTime: String(identifyProcess(pid).startTime), bootId: readBootId() };
}

/** Whether the holder is still running. The start time and boot ID guard against PID reuse. */
function isAlive(holder: LockHolder): boolean {
  if (holder.bootId !== readBootId()) return false;
  const { pid, startTime } = holder;
  return isPidAlive(pid) && isRunning({ pid, startTime: Number(startTime) });
}

/** Empty on systems other than Linux, whose start times do not restart with each boot. */
function readBootId(): string {
  return (
    tryUnlessExhausted(() => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()) ?? ''
  );
}

function lockedError(dir: string, holder: LockHolder | undefined): DiskError {
  const holderName = holder === undefined ? 'another process' : `process ${holder.pid}`;
  return inUseError(dir, holderName, holder?.pid);
}
