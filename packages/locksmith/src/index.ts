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

// Deprecated aliases for names that earlier releases exported.
export type {
  /** @deprecated Use `LockResult`. */
  LockResult as Locked,
} from './reboot-lock.js';
export {
  /** @deprecated Use `currentOrNextPeriod`. */
  currentOrNextPeriod as currentOrNext,
} from './windows.js';
export {
  /** @deprecated Use `formatUpdateStatus`. */
  formatUpdateStatus as updateStatusForm,
} from './update-status.js';
export {
  /** @deprecated Use `listLockGroups`. */
  listLockGroups as lockGroups,
} from './lock-groups.js';
export type {
  /** @deprecated Use `LockHolderMetadata`. */
  LockHolderMetadata as HolderNote,
} from './holder-metadata.js';
export {
  /** @deprecated Use `idleUpdateStatus`. */
  idleUpdateStatus as idleUpdate,
  /** @deprecated Use `parseUpdateStatus`. */
  parseUpdateStatus as readUpdateStatus,
} from './update-status.js';
