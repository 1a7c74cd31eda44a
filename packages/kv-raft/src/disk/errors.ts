// Data directory errors. `DiskError` reports corruption or misuse, and is thrown at startup.
// `StorageFailure` reports a failing disk, and terminates the process immediately.
import { CodedError, errorMessage, systemErrorCode } from '@corral/kit';

type DiskErrorCode =
  /** Another process uses the directory. */
  | 'E_DATA_DIR_LOCKED'
  /** The directory cannot be read or written. The message includes the path and errno. */
  | 'E_DATA_DIR_ACCESS'
  /** The files belong to another member or cluster. */
  | 'E_WAL_FOREIGN'
  /** The log was written in a newer format. */
  | 'E_WAL_VERSION'
  /** The log has a gap, is corrupt before its tail or has lost its end, so acknowledged entries may be lost. */
  | 'E_WAL_DAMAGED'
  /** The log does not start at the first entry, and no valid snapshot covers the earlier ones. */
  | 'E_SNAPSHOT_MISSING';

export class DiskError extends CodedError<DiskErrorCode> {}

/**
 * Recovery advice for a member whose files are unusable. Completes a sentence that starts with
 * "Remove this member".
 */
export const replaceMemberAdvice =
  'from the cluster, delete its data directory, and add it again. Copy the directory ' +
  'first: it may contain data that no other member has. If no other member is left, restore ' +
  'a backup, or copy what is readable with "etcd2 backup --salvage --data-dir DIR --backup-dir ' +
  'NEW", and start once on NEW with --force-new-cluster';

export function accessError(action: string, path: string, error: unknown): DiskError {
  return new DiskError(
    'E_DATA_DIR_ACCESS',
    `cannot ${action} data directory ${path}: ${errorMessage(error)}`,
    { cause: error, details: { path } },
  );
}

export function inUseError(dir: string, holderName: string, pid: number): DiskError {
  return new DiskError(
    'E_DATA_DIR_LOCKED',
    `the data directory ${dir} is in use by ${holderName}. Stop that process first, or use a ` +
      'different data directory for this member',
    { details: { folder: dir, pid } },
  );
}

export function takenOverError(dir: string): DiskError {
  return new DiskError(
    'E_DATA_DIR_LOCKED',
    `this process no longer holds the lock on the data directory ${dir}: it was ` +
      'unresponsive for so long that another process took over the directory. Exiting, so ' +
      'that only one process writes there',
    { details: { folder: dir } },
  );
}

/** Whether `error` means that the disk is full or the owner's quota is exceeded. */
export function isOutOfSpace(error: unknown): boolean {
  return ['ENOSPC', 'EDQUOT', 'E_NO_SPACE'].includes(systemErrorCode(error) ?? '');
}

/** Whether `error` means that the file system does not support this kind of link. */
export function isLinkUnsupported(error: unknown): boolean {
  return ['EPERM', 'ENOTSUP', 'ENOSYS'].includes(systemErrorCode(error) ?? '');
}

/**
 * A write or sync failed, so the state on disk is unknown. Retrying is unsafe, because a second
 * sync may report success for lost data. The process exits instead, and recovers from disk at its
 * next start.
 */
export class StorageFailure extends CodedError<'E_STORAGE_FAILED'> {}

/** There is not enough disk space for a snapshot. No data was lost. */
export class NoSpaceError extends CodedError<'E_NO_SPACE'> {}
