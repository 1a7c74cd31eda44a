// Reads and writes this node's update status file.
import { TooLargeError, readLimitedSync, replaceFile, systemErrorCode } from '@corral/kit';
import { LocksmithError } from './errors.js';
import { idleUpdateStatus, parseUpdateStatus, formatUpdateStatus } from './update-status.js';
import type { UpdateStatus } from './update-status.js';

const fileBytesMax = 64 * 1024;

/**
 * Reads the status file. A missing file means idle. Throws LocksmithError (E_UPDATE_STATUS) if the
 * content is invalid, and passes other file system errors through.
 */
export function loadStatus(path: string): UpdateStatus {
  try {
    return parseUpdateStatus(readLimitedSync(path, fileBytesMax).toString());
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return idleUpdateStatus;
    if (!(error instanceof TooLargeError)) throw error;
    throw new LocksmithError('E_UPDATE_STATUS', `${path}: ${error.message}`, { cause: error });
  }
}

export function saveStatus(path: string, status: UpdateStatus): void {
  replaceFile(path, formatUpdateStatus(status));
}
