// Checks whether the disk of a directory can take writes, without writing to it.
import { accessSync, constants, existsSync, statSync, statfsSync } from 'node:fs';
import { dirname } from 'node:path';
import { ClusterError, errorMessage, systemErrorCode } from '@corral/kit';
import { diskRemedy } from './disks.js';
import type { DiskProblem } from './status.js';

/** A disk with less free space counts as full, because a request of etcd's default maximum size may not fit. */
const freeBytesMin = 1.5 * 1024 * 1024;

/**
 * Returns the problem of the disk that holds `dir`, or undefined if none is found. `dir` does not have to
 * exist yet.
 */
export function checkDisk(dir: string): DiskProblem['problem'] | undefined {
  try {
    const existingDir = findExistingDir(dir);
    accessSync(existingDir, constants.W_OK);
    const { bavail, bfree, bsize, files, ffree } = statfsSync(existingDir);
    // Count the file system's reserved blocks as free when running as root, because root may use them.
    const freeBytes = (process.getuid?.() === 0 ? bfree : bavail) * bsize;
    // Check for free inodes only if the total is not 0. File systems without a fixed number of inodes report 0.
    return freeBytes < freeBytesMin || (files > 0 && ffree === 0) ? 'full' : undefined;
  } catch (error) {
    const code = systemErrorCode(error);
    return code === 'EROFS' ? 'read-only' : code === 'EIO' ? 'failed' : undefined;
  }
}

export function findMountPoint(dir: string): string {
  let mount = findExistingDir(dir);
  const deviceOf = (path: string) => statSync(path, { throwIfNoEntry: false })?.dev;
  while (mount !== '/' && deviceOf(dirname(mount)) === deviceOf(mount)) mount = dirname(mount);
  return mount;
}

/** Whether a disk problem may be the cause of `error`, because it names no more specific cause. */
export function mayBeDiskError(error: unknown): boolean {
  if (error instanceof ClusterError)
    return ['E_FAILED', 'E_TIMEOUT', 'E_KEEPER_GONE'].includes(error.code);
  return ['ENOSPC', 'EDQUOT', 'EROFS', 'EIO'].includes(systemErrorCode(error) ?? '');
}

/**
 * Returns ClusterError E_DISK_LOW if the disk of the cluster directory `dir` is full and may have
 * caused `error`, and otherwise `error`. On a full disk, no log can record the cause.
 */
export function explainFullDisk(error: unknown, dir: string): unknown {
  if (!mayBeDiskError(error) || checkDisk(dir) !== 'full') return error;
  const disk = { problem: 'full', path: dir, mount: findMountPoint(dir) } as const;
  const message = `the disk with the cluster's directory is full (${disk.mount}): ${errorMessage(error)}`;
  return new ClusterError('E_DISK_LOW', message, { cause: error, remedies: [diskRemedy(disk)] });
}

export function findExistingDir(dir: string): string {
  return existsSync(dir) || dir === dirname(dir) ? dir : findExistingDir(dirname(dir));
}
