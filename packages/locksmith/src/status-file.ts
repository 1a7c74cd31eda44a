// The update status of this node, where its programs read and write it.
import { TooLargeError, readLimitedSync, replaceFile, systemErrorCode } from '@corral/kit';
import { LocksmithError } from './errors.js';
import { idleUpdate, readUpdateStatus, updateStatusForm } from './update-status.js';
import type { UpdateStatus } from './update-status.js';

const fileBytesMax = 64 * 1024;

/** Throws LocksmithError E_UPDATE_STATUS for a text that is none, and the errors of the file system. */
export function loadStatus(path: string): UpdateStatus {
  try {
    return readUpdateStatus(readLimitedSync(path, fileBytesMax).toString());
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return idleUpdate;
    if (!(error instanceof TooLargeError)) throw error;
    throw new LocksmithError('E_UPDATE_STATUS', `${path}: ${error.message}`, { cause: error });
  }
}

export function saveStatus(path: string, status: UpdateStatus): void {
  replaceFile(path, updateStatusForm(status));
}
