// The exports for Corral's other packages.
export { listLockGroups } from './lock-groups.js';
export { RebootLock } from './reboot-lock.js';
export type { LockStatus, LockResult, RebootLockOptions } from './reboot-lock.js';
export { currentOrNextPeriod, parseWindow } from './windows.js';
export {
  idleUpdateStatus,
  parseUpdateStatus,
  updateStatusFile,
  formatUpdateStatus,
} from './update-status.js';
export type { UpdateStatus } from './update-status.js';
export { LocksmithError } from './errors.js';
