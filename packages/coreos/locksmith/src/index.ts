// The public API of the locksmith package.
export { listLockGroups } from './lock-groups.js';
export { RebootLock } from './reboot-lock.js';
export type { LockStatus, LockResult, RebootLockOptions } from './reboot-lock.js';
export type { LockHolderMetadata } from './holder-metadata.js';
export { currentOrNextPeriod, parseWindow } from './windows.js';
export type { Period, RebootWindow } from './windows.js';
export {
  idleUpdateStatus,
  parseUpdateStatus,
  updateOperations,
  updateStatusFile,
  formatUpdateStatus,
} from './update-status.js';
export type { UpdateStatus } from './update-status.js';
export { LocksmithError } from './errors.js';
export type { LocksmithErrorCode } from './errors.js';
