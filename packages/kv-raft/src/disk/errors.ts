// What can be wrong with a data directory. Damage and misuse are told apart from a failing disk:
// the first are found at start, the second ends the process at once.
import { CodedError, errorMessage, systemErrorCode } from '@corral/kit';

export type DiskErrorCode =
  /** Another process uses the directory. */
  | 'E_DATA_DIR_LOCKED'
  /** It cannot be read or written (path and errno in the text). */
  | 'E_DATA_DIR_ACCESS'
  /** Files of another member or cluster. */
  | 'E_WAL_FOREIGN'
  /** Written by a newer format. */
  | 'E_WAL_VERSION'
  /** Damage before the tail, or a hole: acknowledged entries may be gone. */
  | 'E_WAL_DAMAGED'
  /** No valid snapshot though the log does not start at its beginning. */
  | 'E_SNAPSHOT_MISSING';

export class DiskError extends CodedError<DiskErrorCode> {}

/** The way out for a member whose files cannot be used, behind a subject such as "Remove this member". */
export const beginAnew =
  'from the cluster, delete its data directory, and add it again. Copy the directory ' +
  'first: it may contain data that no other member has';

export function accessError(what: string, path: string, error: unknown): DiskError {
  return new DiskError(
    'E_DATA_DIR_ACCESS',
    `cannot ${what} data directory ${path}: ${errorMessage(error)}`,
    { cause: error, details: { path } },
  );
}

export function inUseError(folder: string, who: string, pid: number | undefined): DiskError {
  return new DiskError(
    'E_DATA_DIR_LOCKED',
    `the data directory ${folder} is in use by ${who}. Stop that process first, or use a ` +
      'different data directory for this member',
    { details: { folder, pid } },
  );
}

export function takenOverError(folder: string): DiskError {
  return new DiskError(
    'E_DATA_DIR_LOCKED',
    `this process no longer holds the lock on the data directory ${folder}: it was ` +
      'unresponsive for so long that another process took over the directory. Exiting, so ' +
      'that only one process writes there',
    { details: { folder } },
  );
}

/** There is no room on the disk, or the owner of the files may use no more of it. */
export function lacksSpace(error: unknown): boolean {
  return ['ENOSPC', 'EDQUOT', 'E_NO_SPACE'].includes(systemErrorCode(error) ?? '');
}

/** The file system has no links of this kind. */
export function lacksLinks(error: unknown): boolean {
  return ['EPERM', 'ENOTSUP', 'ENOSYS'].includes(systemErrorCode(error) ?? '');
}

/**
 * A write or sync failed. What is on the disk is unknown from here on (a second sync may claim
 * success for data that is gone), so nothing is tried again: the process ends and starts from disk.
 */
export class StorageFailure extends CodedError<'E_STORAGE_FAILED'> {}

/** There is no space left for a snapshot; nothing was lost. */
export class NoSpaceError extends CodedError<'E_NO_SPACE'> {}
