// The public API of the locksmith package.
export { lockGroups } from './lock-groups.js';
export { RebootLock } from './reboot-lock.js';
export type { LockStatus, Locked, RebootLockOptions } from './reboot-lock.js';
export type { HolderNote } from './holder-notes.js';
export { currentOrNext, parseWindow } from './windows.js';
export type { Period, RebootWindow } from './windows.js';
export {
  idleUpdate,
  readUpdateStatus,
  updateOperations,
  updateStatusFile,
  updateStatusForm,
} from './update-status.js';
export type { UpdateStatus } from './update-status.js';
export { LocksmithError } from './errors.js';
export type { LocksmithErrorCode } from './errors.js';
