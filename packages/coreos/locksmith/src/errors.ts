// Errors thrown by the locksmith package.
import { CodedError } from '@corral/kit';

type LocksmithErrorCode =
  /**
   * The lock's value in etcd is invalid or inconsistent, so clients must not modify it. The message
   * says how to repair it.
   */
  | 'E_LOCK_VALUE'
  /** Every attempt to update the lock lost a race with another client. */
  | 'E_LOCK_RACES'
  /** The group name would resolve to another group's lock. */
  | 'E_LOCK_GROUP'
  /** The reboot window settings are invalid. The message names the invalid part. */
  | 'E_REBOOT_WINDOW'
  | 'E_STRATEGY'
  /** Another locksmithd already coordinates this machine's reboots. */
  | 'E_COORDINATOR'
  /** The update status cannot be parsed. The message names the line. */
  | 'E_UPDATE_STATUS';

export class LocksmithError extends CodedError<LocksmithErrorCode> {}
